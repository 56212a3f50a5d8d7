package framing

import (
	"cmp"
	"time"
)

const (
	steadyRequests = 8
	steadyGap      = Patience / 2
)

// A Pace reports whether a connection's requests come one at a time and in quick succession. Only then does it pay to
// leave a Relay: concurrent requests would wait for each other, and slow or rare ones would each set its timer.
// One goroutine at a time may use it. The zero value is ready.
type Pace struct {
	Gap time.Duration // replaces steadyGap in tests, which must not depend on the machine's speed

	run  int // requests in a row that were alone and quick, up to steadyRequests
	last time.Time
}

// Note counts a request. alone means that no other is under way.
func (p *Pace) Note(alone bool) {
	if !alone {
		p.run = 0
		return
	}
	now := time.Now()
	if now.Sub(p.last) < cmp.Or(p.Gap, steadyGap) {
		p.run = min(p.run+1, steadyRequests)
	} else {
		p.run = 0
	}
	p.last = now
}

// Steady reports whether the last requests were all alone and quick.
func (p *Pace) Steady() bool { return p.run == steadyRequests }
