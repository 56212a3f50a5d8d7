package framing

import (
	"math/rand/v2"
	"sync"
	"testing"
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
