package cluster

import (
	"context"
	"io"
	"sync"
	"sync/atomic"

	"example.com/ledger/stream"
)

// spaceEvery is how often a node looks at its disk, in beats of tend.
const spaceEvery = 8

// spaces are the bytes that nodes may still write, as far as this one knows.
type spaces struct {
	mu      sync.Mutex
	free    map[uint64]int64
	applied appliedBy   // which nodes say along with their space
	told    told        // what the leader knows of this node
	full    atomic.Bool // this node leads, has less than the reserve, and nobody else has more
}

type told struct {
	term uint64
	free int64
}

// news reports whether a leader is to hear what is free here: it is another one, or a good part of
// that has gone or come, or what is left is little.
func (t told) news(term uint64, free, reserve int64) bool {
	return t.term != term || free < 2*reserve || max(free-t.free, t.free-free) > t.free/64
}

func (s *spaces) set(node uint64, free int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.free == nil {
		s.free = make(map[uint64]int64)
	}
	s.free[node] = free
}

// get returns -1 for a node that is not known.
func (s *spaces) get(node uint64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if free, ok := s.free[node]; ok {
		return free
	}
	return -1
}

// low reports whether a node has less than the reserve, as far as is known.
func (n *Node) low(node uint64) bool {
	free := n.spaces.get(node)
	return free >= 0 && free < n.o.ReserveBytes
}

// room returns stream.ErrNoSpace while what is left of the disks is for the log, and for what makes
// room: retention and removal go through it.
func (n *Node) room() error {
	if n.spaces.full.Load() {
		return stream.ErrNoSpace
	}
	return nil
}

// watchSpace lets the leader know what is free here. A leader that runs out lets a node lead that has
// more; if there is none it takes no appends until there is room.
func (e *engine) watchSpace() {
	n := e.n
	free, err := n.fsys.Free(n.root)
	if err != nil {
		n.o.Logger.Warn("the free space isn't known", "err", err)
		return
	}
	was := n.low(n.id.Node)
	n.spaces.set(n.id.Node, free)
	low := n.low(n.id.Node)
	if low != was {
		n.o.Logger.Warn("free space", "low", low, "bytes", free, "reserve", n.o.ReserveBytes)
	}
	l := n.Leader()
	if !l.Here {
		n.spaces.full.Store(false)
		if l.Node != 0 && n.spaces.told.news(l.Term, free, n.o.ReserveBytes) {
			ctx, cancel := context.WithTimeout(e.ctx, 4*n.o.ElectionTimeout)
			defer cancel()
			if n.call(ctx, l.Node, question{Op: opSpace, Free: free, Applied: new(e.seen.index())}, io.Discard) == nil {
				n.spaces.told = told{l.Term, free}
			}
		}
		return
	}
	if low {
		if to := e.successor(0, nil); to != 0 && n.spaces.get(to) >= n.o.ReserveBytes {
			if done, _ := n.handOver(e.ctx, e, to); done {
				return
			}
		}
	}
	n.spaces.full.Store(low)
}
