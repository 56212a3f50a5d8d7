package cluster

import (
	"context"
	"sync"

	"example.com/ledger/stream"
)

// A role is who leads, and whether a node that does is ready: all entries of earlier terms are
// applied.
type role struct {
	Leadership
	ready   bool
	handing bool // it hands over, or has, and nobody is known to lead yet
}

// roles tells of changes of the leadership.
type roles struct {
	mu      sync.Mutex
	now     role
	changed chan struct{}
	told    chan struct{} // holds one: there is something to tell
}

func (r *roles) start(ctx context.Context, done *sync.WaitGroup, tell func(Leadership)) {
	r.changed, r.told = make(chan struct{}), make(chan struct{}, 1)
	if tell == nil {
		return
	}
	done.Go(func() {
		var last Leadership
		for {
			select {
			case <-ctx.Done():
				return
			case <-r.told:
			}
			if now, _ := r.get(); now.Leadership != last {
				last = now.Leadership
				tell(last)
			}
		}
	})
}

func (r *roles) set(now role) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now == r.now {
		return
	}
	r.now = now
	close(r.changed)
	r.changed = make(chan struct{})
	signal(r.told)
}

func (r *roles) get() (role, chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.now, r.changed
}

// while returns a context that also ends when holds is false for the role. A goroutine watches until it ends.
func (r *roles) while(ctx context.Context, holds func(role) bool) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for now, changed := r.get(); holds(now); now, changed = r.get() {
			select {
			case <-changed:
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx, cancel
}

// whileLeading returns a context that also ends when this node does not lead in that term.
func (r *roles) whileLeading(ctx context.Context, term uint64) (context.Context, context.CancelFunc) {
	return r.while(ctx, func(now role) bool { return now.Here && now.Term == term })
}

// Leader returns who leads, as far as this node knows. It may be out of date.
func (n *Node) Leader() Leadership {
	now, _ := n.roles.get()
	return now.Leadership
}

// led returns the role when somebody is known to lead, or nobody hands over: a planned handover
// takes some milliseconds, and whoever asks meanwhile isn't sent away.
func (n *Node) led(ctx context.Context) role {
	for {
		now, changed := n.roles.get()
		if now.Here || !now.handing {
			return now
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return now
		case <-n.ctx.Done():
			return now
		}
	}
}

// leaderError is ErrNotLeader with what is known.
func (n *Node) leaderError() error {
	l := n.Leader()
	if l.Here { // not any more, or another term
		return &LeaderError{}
	}
	return &LeaderError{Node: l.Node, Address: l.Address, Service: l.Service}
}

// A Lead is this node's leadership in one term. What is appended through it is appended in that
// term or not at all: who keeps a state besides the streams, such as an order book, makes it
// from the streams when it gets a Lead, and throws it away when Done is closed.
type Lead struct {
	n    *Node
	term uint64
	done <-chan struct{}
}

// Lead waits until this node leads, and all that earlier leaders' terms have is applied here:
// the streams are complete then, and grow by this term's appends only.
func (n *Node) Lead(ctx context.Context) (*Lead, error) {
	for {
		now, changed := n.roles.get()
		if now.Here && now.ready {
			term, _ := n.roles.whileLeading(n.ctx, now.Term) // it is released when the term ends
			return &Lead{n: n, term: now.Term, done: term.Done()}, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-n.ctx.Done():
			_, err := n.current(ctx)
			return nil, err
		}
	}
}

// Term returns the term, which grows with each election.
func (l *Lead) Term() uint64 { return l.term }

// Done is closed when this node doesn't lead any more, as far as it knows. Another one may
// have begun to lead a little earlier.
func (l *Lead) Done() <-chan struct{} { return l.done }

// Append is Node.Append in this term only.
func (l *Lead) Append(ctx context.Context, name string, recs []byte) (first, end stream.Seq, err error) {
	return l.n.append(ctx, name, recs, AppendOptions{}, l.term)
}

// AppendWith is Node.AppendWith in this term only.
func (l *Lead) AppendWith(ctx context.Context, name string, recs []byte,
	o AppendOptions) (first, end stream.Seq, err error) {
	return l.n.append(ctx, name, recs, o, l.term)
}

// ID returns this node's ID in its cluster.
func (n *Node) ID() uint64 { return n.id.Node }
