package client

import (
	"strings"
	"testing"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestConsumeWithoutLocks(t *testing.T) {
	f := newFixture(t, 0, false)
	must(f.client.live(f.ctx)).welcome.ConsumerLocks = false
	f.fill(0, 1)
	other := must(f.Consumer(f.ctx, "c"))
	defer other.Unlock()
	steps := 0
	for _, err := range f.Consume(f.ctx, "c", store.ConsumeOptions{}) {
		wantError(t, err, nil)
		steps++
		if steps == 3 {
			wantError(t, other.Lock(f.ctx), stream.ErrConsumerBusy)
			break
		}
		if steps == 2 {
			f.disconnect() // the next connection has locks
		}
		f.fill(steps, steps+1)
	}
	if len(f.notes) != 1 || !strings.Contains(f.notes[0], "c is not locked") {
		t.Errorf("notes: %q", f.notes)
	}
}

func TestConsumerConfirmsRecentLockWithoutRequest(t *testing.T) {
	f := newFixture(t, 0, false)
	c := must(f.Consumer(f.ctx, "c"))
	defer c.Unlock()
	l := must(f.client.live(f.ctx))
	for range 200 {
		wantError(t, c.Lock(f.ctx), nil)
	}
	l.mu.Lock()
	requests := l.last
	l.mu.Unlock()
	if requests >= 200 {
		t.Errorf("%d requests for 200 confirmations", requests)
	}
	f.disconnect()
	_, _, err := c.Position(f.ctx)
	wantError(t, err, stream.ErrConsumerBusy)
	wantError(t, c.Lock(f.ctx), stream.ErrConsumerBusy)
}
