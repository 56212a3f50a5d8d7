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
