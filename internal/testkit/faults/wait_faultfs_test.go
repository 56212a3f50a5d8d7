//go:build faultfs && linux

package faults

import (
	"sync"
	"time"
)

// A campaign may be stopped for a while, with all its processes, so that others can measure. Time
// in which this process stood still counts for nothing that waits here.

// awake returns the time since last, as far as this process can have run in it.
func awake(last time.Time) time.Duration { return min(time.Since(last), 5*time.Second) }

// eventually tries until do returns nil, or for so long that something must be wrong.
func (g *group) eventually(what string, do func() error) {
	g.t.Helper()
	last := time.Now()
	for waited := time.Duration(0); ; time.Sleep(50 * time.Millisecond) {
		err := do()
		if err == nil {
			return
		}
		waited += awake(last)
		last = time.Now()
		if waited > patience/2 {
			g.t.Fatalf("seed %d: %s: not for %v: %v", *seed, what, waited, err)
		}
	}
}

// unless calls late after a while, unless done is called before.
func unless(after time.Duration, late func()) (done func()) {
	over := make(chan struct{})
	go func() {
		for last := time.Now(); after > 0; {
			select {
			case <-over:
				return
			case <-time.After(time.Second):
			}
			after -= awake(last)
			last = time.Now()
		}
		late()
	}()
	return sync.OnceFunc(func() { close(over) })
}
