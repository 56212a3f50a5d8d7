package framing

import (
	"sync"
	"time"
)

// Patience is how long a connection may be left unread before a Relay acts. It acts within twice that time.
const Patience = time.Millisecond

// A Relay passes the right to read a connection between goroutines, so that the one that needs a frame can read it
// and none has to be woken. Waking a thread costs about as much as a round trip on loopback. A Relay starts out taken.
//
// A goroutine that stops reading leaves the Relay. If none has returned within Patience, a timer lets another read. So
// a stalled disk delays pings and cancellations only once, and an idle client still notices a closed connection. The
// timer runs periodically while requests arrive, because a timer for each request would cost what the Relay saves.
type Relay struct {
	relieve func()

	mu    sync.Mutex
	free  bool
	left  uint64 // calls of Leave
	seen  uint64 // left when the timer was set
	armed bool
	timer *time.Timer

	patience time.Duration
}

// NewRelay returns a Relay that calls relieve to have another goroutine read. That goroutine has the right then.
// relieve runs under the Relay's lock, so it must not wait.
func NewRelay(relieve func()) *Relay { return &Relay{relieve: relieve, patience: Patience} }

// SetPatience replaces Patience in tests, which must not depend on the machine's speed.
func (r *Relay) SetPatience(d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.patience = d
	if r.armed {
		r.timer.Reset(d)
	}
}

// Leave gives up the right to read. Unless a goroutine takes it soon, the Relay calls relieve.
func (r *Relay) Leave() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.free = true
	r.left++
	if r.armed {
		return // setting a timer can wake a thread, which is the cost to avoid
	}
	r.armed, r.seen = true, r.left
	if r.timer == nil {
		r.timer = time.AfterFunc(r.patience, r.check)
	} else {
		r.timer.Reset(r.patience)
	}
}

// Take reports whether the right to read was free. If so, the caller has it now.
func (r *Relay) Take() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	free := r.free
	r.free = false
	return free
}

// Relieve calls relieve at once, unless a goroutine has the right to read.
func (r *Relay) Relieve() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.relieveLocked()
}

func (r *Relay) relieveLocked() {
	if r.free {
		r.free = false
		r.relieve()
	}
}

// check runs periodically for as long as the right changes hands, so an idle connection has no timer.
func (r *Relay) check() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen != r.left {
		r.seen = r.left
		r.timer.Reset(r.patience)
		return
	}
	r.armed = false
	r.relieveLocked()
}
