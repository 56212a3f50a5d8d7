package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/host"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// replicateTimeout is how long an append waits for a majority until its fate is called unknown.
const replicateTimeout = 10 * time.Second

// A nodeWriter is the host.Writer of a cluster's stream. An append returns when a majority has the records on
// disk and this node's readers see them, so nothing is left to sync or acknowledge.
type nodeWriter struct {
	clustered
	h *Handle
}

func (n clustered) writer(h *Handle) host.Writer { return nodeWriter{n, h} }

func (nodeWriter) Acknowledge(end stream.Seq) (stream.Seq, error) { return end, nil }

func (nodeWriter) Sync() error { return nil }

func (w nodeWriter) batch(rows []byte, o stream.AppendOptions) cluster.Batch {
	return cluster.Batch{Records: rows, Producer: o.Producer, Number: o.Number,
		At: o.At, NewProducer: o.NewProducer, Stream: w.h.entry.id, Schema: w.h.Schema()}
}

func appendedOf(x cluster.Result) (a store.Appended) {
	if x.Err == nil {
		a.First, a.End, a.Repeated = x.First, x.End, x.Again
	}
	return a
}

func (w nodeWriter) Append(ctx context.Context, rows []byte, o stream.AppendOptions) (store.Appended, error) {
	if w.h.assumed {
		return store.Appended{}, fmt.Errorf(
			"%w: %s has several versions, so raw records must name theirs: call useSchema",
			stream.ErrSchemaChanged, w.h.Name())
	}
	x := w.node.AppendAll(ctx, w.h.Name(), []cluster.Batch{w.batch(rows, o)}, 0)[0]
	return appendedOf(x), fromCluster(x.Err)
}

func (w nodeWriter) AppendChain(ctx context.Context, s host.Session, chain []host.Batch) {
	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()
	if w.appendGroup(ctx, s, chain) {
		return
	}
	batches := make([]cluster.Batch, len(chain))
	for i := range chain {
		batches[i] = w.chained(s, &chain[i])
	}
	broken := false
	results := w.node.AppendAll(ctx, w.h.Name(), batches, chain[0].Term)
	for i, x := range results {
		chain[i].Appended, chain[i].Err = appendedOf(x), appendError(x.Err, broken)
		broken = chain[i].Err != nil
	}
}

func (w nodeWriter) chained(s host.Session, b *host.Batch) cluster.Batch {
	batch := w.batch(b.Rows, b.Options)
	batch.Count = b.Count
	if b.Options.Number > 0 && s != nil {
		batch.Session = s.(*nodeSession).Session
	}
	return batch
}

// appendGroup appends a chain of small batches with one command. If it reports false, nothing has happened.
//
// A chain is never divided for this: its parts would have to wait for each other, in case one is refused.
func (w nodeWriter) appendGroup(ctx context.Context, s host.Session, chain []host.Batch) bool {
	if len(chain) < 2 || host.Combinable(chain, w.h.Schema().Width()) < len(chain) {
		return false
	}
	all := host.Combine(chain)
	defer all.Release()
	batch := w.chained(s, &chain[0])
	batch.Records = all.Rows
	x, remembered := w.node.AppendGroup(ctx, w.h.Name(), batch, all.Counts, chain[0].Term)
	if errors.Is(x.Err, errors.ErrUnsupported) {
		return false
	}
	chain[0].Remembered = remembered
	next := x.First
	for i := range chain {
		b := &chain[i]
		if x.Err != nil {
			b.Err = appendError(x.Err, i > 0)
			continue
		}
		b.Appended.First = next
		next += stream.Seq(b.Count)
		b.Appended.End = next
	}
	return true
}

// appendError is the answer to a batch for which the cluster has err. In a chain that is broken none
// is called appended; one that may be there must not be called untouched either: the client would
// take it back, and give its number to another one.
func appendError(err error, broken bool) error {
	unknown := errors.Is(err, cluster.ErrUnknown)
	switch {
	case broken && (err == nil || unknown):
		return fmt.Errorf("%w: an earlier batch failed", wire.ErrFateUnknown)
	case broken:
		return wire.ErrAborted
	case !unknown && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)):
		return &wire.LeaderError{} // the node takes over a checkpoint: another one leads
	}
	return fromCluster(err)
}

// askLeader is throughLeader for a producer's request, which another node may be able to answer.
func (w nodeWriter) askLeader(ctx context.Context, f func(context.Context) error) error {
	err := w.throughLeader(ctx, f)
	if errors.Is(err, context.DeadlineExceeded) {
		return &wire.LeaderError{}
	}
	return fromCluster(err)
}

func (w nodeWriter) NewestBatch(ctx context.Context, id stream.ProducerID) (newest stream.ProducerInfo, err error) {
	err = w.askLeader(ctx, func(ctx context.Context) (err error) {
		newest, err = w.node.Producer(ctx, w.h.Name(), id)
		return err
	})
	return newest, err
}

func (w nodeWriter) Term() (uint64, error) { return w.leaderTerm() }

// Settle asks for a batch number, which waits for all that is in the log of any node.
func (w nodeWriter) Settle(ctx context.Context) error {
	_, err := w.NewestBatch(ctx, stream.ProducerID{})
	return err
}

func (w nodeWriter) DeclareKeys(ctx context.Context, window savedkeys.Window) error {
	return w.askLeader(ctx, func(ctx context.Context) error {
		return w.node.DeclareKeys(ctx, w.h.Name(), window)
	})
}

func (w nodeWriter) View() host.WrittenView { return w.h.View }

func (w nodeWriter) OpenSession(ctx context.Context, o host.SessionOptions) (host.Session, error) {
	s := &nodeSession{w: w, o: o}
	err := w.askLeader(ctx, func(ctx context.Context) (err error) {
		s.Session, err = w.pinned(w.h).OpenSession(ctx, cluster.SessionOptions{
			Producer: o.Producer, Instance: o.Instance, Takeover: o.Takeover, New: o.New, Active: o.Active})
		return err
	})
	if err != nil {
		return nil, err
	}
	return s, nil
}

// A nodeSession is the host.Session of a nodeWriter.
type nodeSession struct {
	*cluster.Session
	w nodeWriter
	o host.SessionOptions
}

func (s *nodeSession) Newest(ctx context.Context) (uint64, error) {
	switch {
	case s.o.Rival == nil:
		return s.Session.Newest(), nil
	case s.o.New:
		return 0, nil
	}
	// Below format level 5, the rival's last batch may have been logged after the session opened.
	batch, err := s.w.NewestBatch(ctx, s.o.Producer)
	return batch.Newest, err
}

func (w nodeWriter) Maintain(ctx context.Context, principal string, f func(host.Maintainer) error) error {
	limited, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()
	return fromCluster(f(replicatedStream{limited, ctx, w.node, w.h, principal}))
}

const (
	// leaderTimeout bounds how long a request waits for the leader, on a node that is not the leader.
	leaderTimeout = 2 * time.Second
	// leaderCheck is how often a request that has waited longer checks that this node is still the leader.
	leaderCheck = 20 * time.Millisecond
)

// throughLeader runs f, which needs a response from the cluster's leader. If f is ended for taking too
// long, the error is context.DeadlineExceeded unless f reports something more specific.
//
// A follower gives up after leaderTimeout, so that the client tries another node. A leader that is merely
// busy has no better node to offer, and one without a quorum steps down, so it waits as long as an append.
func (n clustered) throughLeader(ctx context.Context, f func(context.Context) error) error {
	ctx, stop := context.WithTimeout(ctx, replicateTimeout)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watch := time.AfterFunc(n.r.leaderTimeout, func() {
		for ctx.Err() == nil && n.node.Leader().Here {
			time.Sleep(leaderCheck)
		}
		cancel(context.DeadlineExceeded)
	})
	defer watch.Stop()
	err := f(ctx)
	if errors.Is(err, context.Canceled) && errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}
