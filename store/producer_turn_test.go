package store

import (
	"context"
	"runtime"
	"sync"
	"testing"
)

// A lost wake-up would leave a goroutine waiting, and a shared turn would lose a count.
func TestTurnIsExclusiveAndReachesEveryWaiter(t *testing.T) {
	turn := turn{next: make(chan struct{}, 1)}
	ended, end := context.WithCancel(t.Context())
	end()
	const goroutines, rounds = 6, 3000
	count := 0
	var all sync.WaitGroup
	for range goroutines {
		all.Go(func() {
			for i := range rounds {
				if turn.take(ended) == nil { // others leave the line in between
					turn.give()
				}
				if err := turn.take(t.Context()); err != nil {
					t.Error(err)
					return
				}
				before := count
				if i%7 == 0 {
					runtime.Gosched()
				}
				count = before + 1
				turn.give()
			}
		})
	}
	all.Wait()
	if count != goroutines*rounds {
		t.Errorf("counted %d, want %d", count, goroutines*rounds)
	}
}
