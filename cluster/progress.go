package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/internal/base/wait"
)

// progress is an index that grows, and those who wait for it.
type progress struct {
	mu      sync.Mutex
	at      uint64
	waiting map[chan struct{}]uint64
}

func (p *progress) to(index uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.at = max(p.at, index)
	for c, want := range p.waiting {
		if want <= p.at {
			close(c)
			delete(p.waiting, c)
		}
	}
}

func (p *progress) index() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.at
}

// wait waits until the index is reached.
func (p *progress) wait(ctx context.Context, index uint64) error {
	p.mu.Lock()
	if index <= p.at {
		p.mu.Unlock()
		return nil
	}
	if p.waiting == nil {
		p.waiting = make(map[chan struct{}]uint64)
	}
	c := make(chan struct{})
	p.waiting[c] = index
	p.mu.Unlock()
	select {
	case <-c:
		return nil
	case <-ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.waiting, c)
	return ctx.Err()
}

// reads are questions for the index that is committed. Their ids are never used twice, not by
// an earlier process either: raft tells questions apart by them.
type reads struct {
	mu      sync.Mutex
	last    uint64
	waiting map[uint64]chan core.Read
}

func (r *reads) ask() (id uint64, answer chan core.Read) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.waiting == nil {
		r.waiting, r.last = make(map[uint64]chan core.Read), rand.Uint64()
	}
	r.last++
	answer = make(chan core.Read, 1)
	r.waiting[r.last] = answer
	return r.last, answer
}

func (r *reads) answer(all []core.Read) {
	if len(all) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, x := range all {
		if c := r.waiting[x.ID]; c != nil {
			c <- x
			delete(r.waiting, x.ID)
		}
	}
}

func (r *reads) forget(id uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.waiting, id)
}

// Barrier returns when this node's streams have all that was acknowledged, at any node, before
// it was called. It asks a majority, and costs about as much as an append. It waits as long as
// there is no leader, until ctx ends.
func (n *Node) Barrier(ctx context.Context) error {
	for {
		e, err := n.current(ctx)
		if err != nil {
			return err
		}
		began := time.Now()
		if index, ok := e.readIndex(ctx); ok {
			err := e.unlessStalled(ctx, func(ctx context.Context) error { return e.await(ctx, index) })
			if err == nil {
				n.age.complete(began)
				return nil
			}
			if errors.Is(err, errStalled) && !n.Leader().Here { // a leader may be confirming what it has done
				return err
			}
		}
		select { // raft drops questions silently: this one is asked again
		case <-ctx.Done():
			return ctx.Err()
		case <-n.ctx.Done():
		case <-time.After(n.o.ElectionTimeout / ticksPerElection):
		}
	}
}

// await waits until an entry is applied. The engine may end before.
func (e *engine) await(ctx context.Context, index uint64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(e.ctx, cancel)()
	return e.seen.wait(ctx, index)
}

func (e *engine) readIndex(ctx context.Context) (uint64, bool) {
	id, answer := e.reads.ask()
	defer e.reads.forget(id)
	e.step(core.Input{Reads: []uint64{id}}, false)
	late := time.NewTimer(e.n.o.ElectionTimeout)
	defer late.Stop()
	select {
	case r := <-answer:
		return r.Index, r.Err == nil
	case <-late.C:
	case <-ctx.Done():
	case <-e.ctx.Done():
	}
	return 0, false
}

const (
	// stallCheck is how often a client's request that waits for the applier looks at it.
	stallCheck = time.Second
	// stallTime is when a follower that has applied nothing meanwhile counts as stalled.
	stallTime = 5 * time.Second
)

// errStalled ends a client's request at a node that does not apply the log. Another node may serve it.
var errStalled = fmt.Errorf("%w: it has stopped applying the log", ErrStale)

// caughtUp is Barrier, which a client's request does not wait for without end.
func (n *Node) caughtUp(ctx context.Context) error {
	if !wait.IsForClient(ctx) {
		return n.Barrier(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*stallTime)
	defer cancel()
	return n.Fresh(ctx, 0)
}

// unlessStalled calls f, which waits for the applier. For a client's request it gives up if the applier is stalled.
func (e *engine) unlessStalled(ctx context.Context, f func(context.Context) error) error {
	if !wait.IsForClient(ctx) {
		return f(ctx)
	}
	applied, moved := e.seen.index(), time.Now()
	for {
		brief, cancel := context.WithTimeout(ctx, stallCheck)
		err := f(brief)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
		switch now := e.seen.index(); {
		case now != applied:
			applied, moved = now, time.Now()
		case e.applier.noSpace.Load():
			return fmt.Errorf("%w, because the disk of node %d is full", errStalled, e.n.id.Node)
		case time.Since(moved) >= stallTime && !e.n.Leader().Here: // a busy leader has no better node to offer
			return fmt.Errorf("%w: node %d is still at entry %d", errStalled, e.n.id.Node, now)
		}
	}
}
