package client

import (
	"context"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/wire"
)

// When appends get no response for suspectAfter, the client asks another node for the leader, at growing
// intervals. It leaves its node only when a successor is known, so a slow leader loses no clients.
const (
	suspectAfter = 200 * time.Millisecond
	probeFirst   = 20 * time.Millisecond
	probeMax     = time.Second
)

// A watchdog notices that a link's appends get no response.
type watchdog struct {
	mu       sync.Mutex
	pending  map[uint64]struct{} // requests that are appends
	progress time.Time           // when the first was sent, or the last was answered
	armed    bool                // check is scheduled or running
}

// expect notes that an append was sent.
func (l *link) expect(request uint64) {
	if len(l.client.endpoints) == 1 {
		return
	}
	w := &l.watchdog
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pending == nil {
		w.pending = make(map[uint64]struct{})
	}
	if w.pending[request] = struct{}{}; len(w.pending) == 1 {
		w.progress = time.Now()
	}
	if !w.armed {
		w.armed = true
		time.AfterFunc(suspectAfter, l.check)
	}
}

// answered notes that a request is complete.
func (w *watchdog) answered(request uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, ok := w.pending[request]; ok {
		delete(w.pending, request)
		w.progress = time.Now()
	}
}

// stalled returns how long appends have waited without any response.
func (w *watchdog) stalled() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.pending) == 0 {
		return 0
	}
	return time.Since(w.progress)
}

// check looks for a new leader while appends are stalled, and schedules itself again while any are pending.
func (l *link) check() {
	w := &l.watchdog
	others := slices.DeleteFunc(slices.Clone(l.client.endpoints),
		func(e endpoint) bool { return e.address == l.at.address })
	for try := 0; len(others) > 0 && w.stalled() >= suspectAfter && !l.broken(); try++ {
		l.probe(others[try%len(others)])
		if pause(l.ctx, try/len(others)) != nil {
			return
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.armed = len(w.pending) > 0 && len(others) > 0 && !l.broken(); w.armed {
		time.AfterFunc(suspectAfter-time.Since(w.progress), l.check)
	}
}

// probe polls one node until appends continue, the link is left, or the node cannot help.
func (l *link) probe(at endpoint) {
	c := l.client
	other, err := c.connectTo(l.ctx, at)
	if err != nil {
		return
	}
	defer other.fail(context.Canceled)
	began := time.Now()
	for l.watchdog.stalled() >= suspectAfter && time.Since(began) < c.o.DeadTimeout {
		now, err := other.identity(l.ctx)
		if err != nil || now == nil {
			return
		}
		if now.Leader != 0 && l.node.Node != 0 && now.Leader != l.node.Node && now.Term >= l.node.Term {
			successor := &wire.LeaderError{}
			if i := slices.IndexFunc(now.Members, func(m protocol.Member) bool { return m.ID == now.Leader }); i >= 0 {
				successor.Service = now.Members[i].Service
			}
			c.leave(l, successor)
			return
		}
		if wait.Sleep(l.ctx, min(max(probeFirst, l.watchdog.stalled()/20), probeMax)) != nil {
			return
		}
	}
}
