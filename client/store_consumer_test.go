package client

import (
	"testing"

	"example.com/ledger/stream"
)

func TestConsumerConfirmsRecentLockWithoutRequest(t *testing.T) {
	f := newFixture(t, 0)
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
