//go:build !portable

package bell

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Two goroutines take turns without a timeout to rescue them, so one lost ring would stop both.
func TestNoRingIsLost(t *testing.T) {
	const turns = 20_000
	var b Bell
	var turn atomic.Int64
	var players sync.WaitGroup
	for player := range int64(2) {
		players.Go(func() {
			for mine := player; mine < turns; mine += 2 {
				for ticket := b.Register(); turn.Load() != mine; ticket = b.Register() {
					if err := b.Sleep(ticket, time.Hour); err != nil {
						t.Error(err)
					}
				}
				turn.Add(1)
				if b.Awaited() {
					b.Ring()
				}
			}
		})
	}
	players.Wait()
	if got := turn.Load(); got != turns {
		t.Errorf("%d turns, want %d", got, turns)
	}
}

// A second sleeper registers after the ring. The first one's ticket must not become valid again.
func TestOldTicketDoesNotSleep(t *testing.T) {
	for _, word := range []uint32{0, 1, 1<<32 - 2, 1<<32 - 1} {
		b := Bell{word: word}
		first := b.Register()
		b.Ring()
		if b.Awaited() {
			t.Errorf("from %#x: a ring left the registration", word)
		}
		if second := b.Register(); second == first {
			t.Fatalf("from %#x: both tickets are %#x", word, first)
		}
		if err := b.Sleep(first, time.Hour); err != nil {
			t.Error(err)
		}
	}
}
