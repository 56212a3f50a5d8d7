package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"example.com/ledger/stream"
)

// Snapshot takes a snapshot of what a stream has on this node: committed records, maybe not the
// newest ones, and those in its bucket. See Barrier. Close it. It reads in the newest version of the
// schema; for another, see Pinned.WithSchema. Errors: stream.ErrNotFound.
func (n *Node) Snapshot(ctx context.Context, name string) (*stream.Snapshot, error) {
	return n.Pin(name, [16]byte{}).Snapshot(ctx)
}

// Snapshot is Node.Snapshot for this stream only.
func (p Pinned) Snapshot(ctx context.Context) (*stream.Snapshot, error) {
	_, st, err := p.n.open(ctx, p.name)
	if err == nil {
		err = p.check(st.Info().ID)
	}
	if err != nil {
		return nil, err
	}
	return st.SnapshotWith(p.readOptions(st))
}

func (n *Node) open(ctx context.Context, name string) (*engine, *stream.Stream, error) {
	for {
		e, err := n.current(ctx)
		if err != nil {
			return nil, nil, err
		}
		l := e.catalog.find(name)
		if l == nil {
			return nil, nil, missing(name, e.catalog.lookup(name) != nil)
		}
		if err := e.health.diverged(l.number); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", name, err)
		}
		if st := e.store.Stream(l.number); st != nil {
			return e, st, nil
		} // else the engine has just ended, or the stream was removed
	}
}

// Tail yields a stream's records from number from on, those that this node has and then new ones
// as they arrive, until ctx ends or the loop is left: see stream.Tail. It goes on over a change
// of the leader, and while the node takes over files of another one. If the stream is removed,
// the tail ends with stream.ErrNotFound or stream.ErrStreamChanged.
func (n *Node) Tail(ctx context.Context, name string, from stream.Seq) iter.Seq2[stream.Batch, error] {
	return n.Pin(name, [16]byte{}).Tail(ctx, from)
}

// Tail is Node.Tail for this stream only.
func (p Pinned) Tail(ctx context.Context, from stream.Seq) iter.Seq2[stream.Batch, error] {
	return func(yield func(stream.Batch, error) bool) {
		for goOn := true; goOn; {
			_, st, err := p.n.open(ctx, p.name)
			if err == nil {
				p.id, p.schema = cmp.Or(p.id, st.Info().ID), cmp.Or(p.schema, st.Schema())
				err = p.check(st.Info().ID)
			}
			if err != nil {
				yield(stream.Batch{}, err)
				return
			}
			from, goOn = p.tail(ctx, st, from, yield)
		}
	}
}

// tail yields what one engine has. It returns where the next one goes on, and whether it does.
func (p Pinned) tail(ctx context.Context, st *stream.Stream, from stream.Seq,
	yield func(stream.Batch, error) bool) (next stream.Seq, goOn bool) {
	for b, err := range st.TailWith(ctx, from, p.readOptions(st)) {
		if errors.Is(err, stream.ErrClosed) {
			return from, true
		}
		if err == nil {
			if err := p.n.Serves(p.name); err != nil {
				yield(stream.Batch{}, err)
				return from, false // whoever goes on would miss these records
			}
		}
		if !yield(b, err) {
			return from, false
		}
		if dropped, ok := errors.AsType[*stream.DroppedError](err); ok {
			from = max(from, dropped.To)
		} else if err == nil {
			from = b.End()
		}
	}
	return from, false
}

// readyStaleness is the most staleness of a node that is ready: one missed round of keepAge.
const readyStaleness = 2 * ageEvery

// ElectionTimeout returns Options.ElectionTimeout, or its default.
func (n *Node) ElectionTimeout() time.Duration { return n.o.ElectionTimeout }

// Ready returns nil if the node is a good place to read: a quorum has confirmed its state in the last
// two seconds, and it serves all streams. It waits for a confirmation until ctx ends.
// Errors: ErrStale, ErrDiverged, ErrClosed.
func (n *Node) Ready(ctx context.Context) error {
	switch s := n.Status(); {
	case s.Err != nil:
		return fmt.Errorf("%w: %w", ErrClosed, s.Err)
	case len(s.Diverged) > 0:
		return ErrDiverged
	case s.TakingOver || !s.Healthy:
		return fmt.Errorf("%w: it is catching up", ErrStale)
	}
	return n.Fresh(ctx, readyStaleness)
}

// ConfirmLeader returns nil if this node is the leader, and a quorum has confirmed that too recently
// for another node to have been elected. It waits for a confirmation until ctx ends.
// Errors: ErrNotLeader, ErrStale, ErrClosed.
func (n *Node) ConfirmLeader(ctx context.Context) error {
	before := n.Leader()
	if !before.Here {
		return n.leaderError()
	}
	if err := n.Fresh(ctx, n.o.ElectionTimeout/2); err != nil {
		return err
	}
	if now, _ := n.roles.get(); now.Leadership != before || !now.ready {
		return n.leaderError()
	}
	return nil
}

// CatchingUp reports whether the node knows that it is behind: it is fetching a checkpoint, or it has a
// leader and has not been up to date for two seconds. A node without a leader cannot know.
func (n *Node) CatchingUp() bool {
	s := n.Status()
	return s.TakingOver || !s.Healthy || s.Leadership.Node != 0 && s.Staleness > readyStaleness
}
