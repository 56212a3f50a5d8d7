package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/disk"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// fromCluster turns the errors of package cluster into those that cross the wire.
func fromCluster(err error) error {
	var leader *cluster.LeaderError
	switch {
	case errors.As(err, &leader):
		return &wire.LeaderError{Service: leader.Service}
	case errors.Is(err, cluster.ErrNotLeader):
		return &wire.LeaderError{}
	case errors.Is(err, cluster.ErrStale):
		return fmt.Errorf("%w: %w", wire.ErrStale, err)
	case errors.Is(err, cluster.ErrDiverged):
		return fmt.Errorf("%w: %w", wire.ErrDiverged, err)
	case errors.Is(err, cluster.ErrUnknown):
		return fmt.Errorf("%w: %w", wire.ErrFateUnknown, err)
	case errors.Is(err, cluster.ErrLevel):
		return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	case errors.Is(err, cluster.ErrBusy):
		return disk.Sentinel(err.Error(), errors.Join(stream.ErrBusy, err)) // the text of ErrBusy blames sealing
	case errors.Is(err, cluster.ErrClosed):
		return fmt.Errorf("%w: %w", wire.ErrShutdown, err)
	}
	return err
}

// Fresh returns nil when the handle's server has all that was acknowledged longer ago than most, which
// it waits for some time. Only a cluster's node may lack any: the error is wire.ErrStale.
func (h *Handle) Fresh(ctx context.Context, most time.Duration) error {
	if h.registry.o.Node == nil && h.replicated() {
		return fmt.Errorf("%w: this server does not run the cluster node", wire.ErrStale)
	}
	return h.registry.fresh(ctx, most)
}

func (r *Registry) fresh(ctx context.Context, most time.Duration) error {
	node := r.o.Node
	if node == nil {
		return nil
	}
	return fromCluster(r.throughLeader(ctx, func(ctx context.Context) error { return node.Fresh(ctx, most) }))
}

// Staleness returns how old at most what is read here is, if the server is a cluster's node and knows.
func (h *Handle) Staleness() (age time.Duration, ok bool) { return h.registry.Staleness() }

// Staleness is Handle.Staleness, which is the same for all streams.
func (r *Registry) Staleness() (age time.Duration, ok bool) {
	if node := r.o.Node; node != nil {
		age = node.Staleness()
		return age, age < math.MaxInt64
	}
	return 0, false
}

// fresh waits until the node has what the reads of a handle may not lack.
func (o *opened) fresh(ctx context.Context) error {
	if !o.bounded {
		return nil
	}
	return o.with(ctx, func(h *Handle) error { return h.Fresh(ctx, o.stale) })
}

// replicated reports whether the stream is a cluster's. Of one that is appended to here it needs no lock.
func (h *Handle) replicated() bool {
	r, reads := h.View.(*stream.Reader)
	return reads && r.Info().Durability == stream.Replicated
}

// Cursors returns how far the stream is. All that a cluster's node shows is on the disks of a majority,
// whatever is on its own.
func (h *Handle) Cursors() stream.Cursors {
	now := h.View.Cursors()
	if h.replicated() {
		now.Durable = now.Published
	}
	return now
}

// Stats returns the stream's figures, with what Cursors says of a cluster's, and its consumers as they are now.
func (h *Handle) Stats() (stream.Stats, error) {
	if node := h.registry.o.Node; node != nil {
		node.WriteConsumers()
	}
	s, err := h.View.Stats()
	if h.replicated() {
		s.DurableSeq, s.DurableLag = s.NextSeq, 0
	}
	if node := h.registry.o.Node; node != nil && h.replicated() {
		s.Tier = node.TierStats(h.Name())
		if node.HasEvidenceKey() {
			s.Evidence = node.EvidenceStats(h.Name())
		}
	}
	return s, err
}

// Consumers returns where the stream's consumers are now.
func (h *Handle) Consumers() ([]stream.ConsumerInfo, error) {
	if node := h.registry.o.Node; node != nil {
		node.WriteConsumers()
	}
	return h.View.Consumers()
}

// catchUp waits until the node has all that was acknowledged anywhere, and reports whether it has.
func (r *Registry) catchUp() bool {
	return r.throughLeader(context.Background(), r.o.Node.Barrier) == nil
}

// appendReplicated appends a group to a stream of a cluster. It returns when a majority has the
// records on disk, and this node's readers see them.
func (o *opened) appendReplicated(group []*request, answers []wire.Message) {
	node := o.conn.server.registry.o.Node
	o.turn.Add(1)
	defer o.turn.Add(1)
	if o.seat != nil {
		if err := o.seat.begin(o); err != nil {
			for i, r := range group {
				o.refuse(r, err, answers, i)
			}
			return
		}
		defer o.seat.appending.Unlock()
	}
	for len(group) > 0 {
		n := 1 // an append without a number would be carried out though one before it failed
		for ; group[0].m.Number > 0 && n < len(group) && group[n].m.Number > 0 &&
			group[n].m.Chain == group[0].m.Chain; n++ {
		}
		o.appendChain(node, group[:n], answers[:n])
		group, answers = group[n:], answers[n:]
	}
}

// appendChain appends batches of one chain: after the first that fails no other is appended.
func (o *opened) appendChain(node *cluster.Node, group []*request, answers []wire.Message) {
	batches := make([]cluster.Batch, 0, len(group))
	taken := 0
	var refused error // of the first batch that is not taken
	for ; taken < len(group); taken++ {
		r := group[taken]
		if refused = o.refusal(r); refused != nil {
			break
		}
		b := cluster.Batch{Records: r.m.Rows, Count: r.m.Count}
		b.Stream, b.Schema = o.id, o.schema
		if r.m.Want != wire.AnySeq {
			b.At = (*stream.Seq)(&r.m.Want)
		}
		if r.m.Number > 0 {
			b.Producer, b.Number, b.Session = o.seat.key.id, r.m.Number, o.seat.replicated
		}
		batches = append(batches, b)
	}
	ctx, cancel := context.WithTimeout(o.conn.ctx, replicateTimeout)
	defer cancel()
	for i, x := range node.AppendAll(ctx, o.name, batches) {
		r := group[i]
		switch err := appendError(x.Err, o.broken.broken && o.broken.value == r.m.Chain); {
		case err != nil:
			o.refuse(r, err, answers, i)
		default:
			o.broken.broken = false
			answers[i] = &wire.Appended{First: uint64(x.First), Count: r.m.Count, Durable: uint64(x.End),
				Repeated: x.Again}
			o.letGo(r)
		}
	}
	for i := taken; i < len(group); i++ {
		o.refuse(group[i], cmp.Or(o.refusal(group[i]), refused), answers, i)
	}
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

// replicateTimeout is how long an append waits for a majority until its fate is called unknown.
const replicateTimeout = 10 * time.Second

// refuse answers an append with an error, after which its chain is broken.
func (o *opened) refuse(r *request, err error, answers []wire.Message, i int) {
	o.letGo(r)
	o.broken = chain{r.m.Chain, true}
	answers[i] = wire.NewError(err)
}

// appendByNode is Handle.Append for a stream of a cluster.
func (h *Handle) appendByNode(ctx context.Context, recs []byte,
	o stream.AppendOptions) (first, end stream.Seq, err error) {
	if h.assumed {
		return 0, 0, fmt.Errorf("%w: %s has several versions, so raw records must name theirs: call UseSchema",
			stream.ErrSchemaChanged, h.Name())
	}
	first, end, err = h.registry.o.Node.AppendWith(ctx, h.Name(), recs,
		cluster.AppendOptions{Producer: o.Producer, Number: o.Number, At: o.At, Stream: h.entry.id,
			NewProducer: o.NewProducer, Schema: h.Schema()})
	return first, end, fromCluster(err)
}

// newestInCluster returns the number of a producer's newest batch.
func (h *Handle) newestInCluster(ctx context.Context, id stream.ProducerID) (newest uint64, err error) {
	err = h.registry.throughLeader(ctx, func(ctx context.Context) (err error) {
		newest, err = h.registry.o.Node.Producer(ctx, h.Name(), id)
		return err
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return 0, &wire.LeaderError{} // nobody leads: another node may know more
	}
	return newest, fromCluster(err)
}

// awaitCommitted returns when a cluster's node has the records below end, all of which are on
// the disks of a majority then.
func (h *Handle) awaitCommitted(ctx context.Context, end stream.Seq) error {
	for h.Cursors().Published < end {
		if err := h.Await(ctx, end-1); err != nil {
			return err
		}
	}
	return nil
}
