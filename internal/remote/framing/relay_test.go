package framing

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Whatever the goroutines do, one at most has the right to read, and a right that is left comes back.
func TestRelayKeepsOneReader(t *testing.T) {
	relieved := make(chan struct{}, 1)
	r := NewRelay(func() {
		select {
		case relieved <- struct{}{}:
		default:
			t.Error("relieved twice")
		}
	})
	var reading sync.Mutex
	read := func() {
		if !reading.TryLock() {
			t.Error("two readers")
			return
		}
		reading.Unlock()
		r.Leave()
	}
	if r.Take() {
		t.Fatal("a new relay is free")
	}
	for round := range uint64(50) {
		r.Leave()
		var callers sync.WaitGroup
		for k := range uint64(3) {
			callers.Go(func() {
				random := rand.New(rand.NewPCG(round, k))
				for range 200 {
					if random.IntN(10) == 0 {
						r.Relieve()
					}
					select {
					case <-relieved:
						read()
					default:
					}
					if r.Take() {
						read()
					}
				}
			})
		}
		callers.Wait()
		select {
		case <-relieved:
		case <-time.After(time.Minute):
			t.Fatal("the connection stays unread")
		}
	}
}

func TestRelayRelievesWithinTwiceItsPatience(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var relieved atomic.Int64
		r := NewRelay(func() { relieved.Add(1) })
		for turns := range int64(10) {
			for range turns {
				r.Leave()
				time.Sleep(Patience - 1)
				if !r.Take() {
					t.Fatal("relieved too early")
				}
			}
			r.Leave()
			time.Sleep(2 * Patience)
			synctest.Wait()
			if relieved.Load() != turns+1 || r.Take() {
				t.Fatalf("not relieved after %d turns", turns)
			}
			if r.timer.Stop() {
				t.Fatal("an idle relay has a timer")
			}
		}
	})
}
