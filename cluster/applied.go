package cluster

import (
	"context"
	"io"
	"sync"
)

// appliedBy is how far the other nodes have applied the log, as they have told this one in a term that it led.
type appliedBy struct {
	mu sync.Mutex
	of map[uint64]appliedAt
}

type appliedAt struct{ term, index uint64 }

// set notes what a node has said. If it has not said it, as index is nil, an earlier value would only mislead.
func (a *appliedBy) set(node, term uint64, index *uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if index == nil {
		delete(a.of, node)
		return
	}
	if a.of == nil {
		a.of = make(map[uint64]appliedAt)
	}
	a.of[node] = appliedAt{term, *index}
}

// get returns nil for a node that has said nothing in this term.
func (a *appliedBy) get(node, term uint64) *uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	if at, ok := a.of[node]; ok && at.term == term {
		return &at.index
	}
	return nil
}

// tellApplied lets the leader know how far this node has applied the log, if that is news.
func (e *engine) tellApplied(told *appliedAt) {
	n := e.n
	l := n.Leader()
	now := appliedAt{l.Term, e.seen.index()}
	if l.Here || l.Node == 0 || now == *told {
		return
	}
	ctx, cancel := context.WithTimeout(e.ctx, 4*n.o.ElectionTimeout)
	defer cancel()
	q := question{Op: opSpace, Free: n.spaces.get(n.id.Node), Applied: &now.index} // which every leader accepts
	if n.call(ctx, l.Node, q, io.Discard) == nil {
		*told = now
	}
}
