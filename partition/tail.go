package partition

import (
	"context"
	"fmt"
	"iter"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Positions are where a reader is: the next record of each partition, by partition. What
// they leave out begins with the oldest record.
type Positions []stream.Position

// After returns p with the position of the entry's partition behind the entry.
func (p Positions) After(e Entry) Positions {
	for len(p) <= e.Partition {
		p = append(p, stream.Position{})
	}
	p[e.Partition] = e.Next
	return p
}

// TailOptions are what a tail chooses. The zero value begins with the oldest record.
type TailOptions struct {
	From  Positions    // where it goes on
	Start stream.Start // where partitions begin that From doesn't have
	// Delay is how long a live record waits for those of other partitions, at most;
	// 0 means DelayDefault, a negative value not at all.
	Delay time.Duration
}

// ConsumeOptions are what a loop over a consumer's records chooses.
type ConsumeOptions struct {
	stream.ConsumeOptions
	Delay time.Duration // as in TailOptions
}

// A source is a partition to read from: a stream or a reader.
type source interface {
	Info() stream.Info
	Schema() *schema.Schema
	Snapshot() (*stream.Snapshot, error)
	Resume(ctx context.Context, p stream.Position) iter.Seq2[stream.Batch, error]
	Consume(ctx context.Context, name string, o stream.ConsumeOptions) iter.Seq2[stream.Batch, error]
	Consumers() ([]stream.ConsumerInfo, error)
}

// Tail yields the records of all partitions, those that are there and then new ones as
// they come, until ctx ends or the loop is left.
//
// The order is that of time, and of equal times that of partitions. Within a partition it
// is always its own order. It is exact for all that is there when the tail comes to it. A
// new record waits for other partitions until Delay after its time; one that comes later
// than that, and is earlier than what was yielded, is Late.
//
// Errors are those of stream.Stream.Tail, with the partition in the Entry, after which
// the loop may go on as there.
func (s *Stream) Tail(ctx context.Context, o TailOptions) iter.Seq2[Entry, error] {
	return tail(ctx, sources(s.parts), o)
}

// Tail is Stream.Tail alongside a writer in another process.
func (r *Reader) Tail(ctx context.Context, o TailOptions) iter.Seq2[Entry, error] {
	return tail(ctx, sources(r.parts), o)
}

// Consume yields the records that the named consumer has not dealt with, in the order of
// Tail: see stream.Consume. The consumer has a position in each partition. A partition's
// batch is committed when all of its records were yielded and the loop's next turn begins,
// so after a break or a crash up to a batch of each partition comes again.
func (s *Stream) Consume(ctx context.Context, name string, o ConsumeOptions) iter.Seq2[Entry, error] {
	return consume(ctx, sources(s.parts), name, o)
}

// Consume is Stream.Consume alongside a writer in another process.
func (r *Reader) Consume(ctx context.Context, name string, o ConsumeOptions) iter.Seq2[Entry, error] {
	return consume(ctx, sources(r.parts), name, o)
}

func sources[T source](parts []T) []source {
	out := make([]source, len(parts))
	for i, p := range parts {
		out[i] = p
	}
	return out
}

func tail(ctx context.Context, parts []source, o TailOptions) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		m := newMerge(ctx, parts, o.Delay)
		defer m.cancel()
		for i, p := range parts {
			at, err := begin(ctx, p, i, o, &m.heads[i])
			if err != nil {
				yield(Entry{ID: ID{Partition: i}}, fmt.Errorf("partition %d: %w", i, err))
				return
			}
			m.from[i] = p.Resume(m.inner, at)
		}
		m.run(yield)
	}
}

// consumersFor is p.Consumers, whose lag times may need the bucket, until ctx ends.
func consumersFor(ctx context.Context, p source) ([]stream.ConsumerInfo, error) {
	switch p := p.(type) {
	case *stream.Stream:
		return p.WithContext(ctx).Consumers()
	case *stream.Reader:
		return p.WithContext(ctx).Consumers()
	}
	return p.Consumers()
}

// begin returns where a tail begins in a partition, and notes whether records are there.
func begin(ctx context.Context, p source, i int, o TailOptions, h *head) (at stream.Position, err error) {
	snap, err := p.Snapshot()
	if err != nil {
		return at, err
	}
	defer snap.Close()
	snap.SetContext(ctx)
	if i < len(o.From) && o.From[i] != (stream.Position{}) {
		at = o.From[i]
	} else {
		at, err = o.Start.Position(snap)
		if err != nil {
			return at, err
		}
	}
	h.more = at.Seq < snap.End() || snap.Check(at) != nil // an error comes
	return at, nil
}

func consume(ctx context.Context, parts []source, name string, o ConsumeOptions) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		m := newMerge(ctx, parts, o.Delay)
		defer m.cancel()
		if o.Read.Schema != nil { // the records have its width
			m.schema = o.Read.Schema
		}
		for i, p := range parts {
			remote, err := remoteFor(o.Read.Remote, p.Info().Dir, len(parts))
			if err != nil {
				yield(Entry{ID: ID{Partition: i}}, err)
				return
			}
			own := o.ConsumeOptions
			own.Read.Remote = remote
			m.from[i] = p.Consume(m.inner, name, own)
			if o.Shared { // the other loop may take what is there
				continue
			}
			more, err := behind(ctx, p, name, own)
			if err != nil {
				yield(Entry{ID: ID{Partition: i}}, fmt.Errorf("partition %d: %w", i, err))
				return
			}
			m.heads[i].more = more
		}
		m.run(yield)
	}
}

// behind reports whether there are records that a consumer will get.
func behind(ctx context.Context, p source, name string, o stream.ConsumeOptions) (bool, error) {
	take := p.Snapshot
	if s, ok := p.(*stream.Stream); ok {
		take = func() (*stream.Snapshot, error) { return s.SnapshotWith(stream.ReadOptions{Remote: o.Read.Remote}) }
	}
	snap, err := take()
	if err != nil {
		return false, err
	}
	defer snap.Close()
	snap.SetContext(ctx)
	if !o.Restart {
		all, err := consumersFor(ctx, p)
		for _, c := range all {
			if c.Name == name {
				return c.Lag > 0, nil
			}
		}
		if err != nil {
			return false, err
		}
	}
	seq, err := o.Start.In(snap)
	return seq < snap.End(), err
}

func newMerge(ctx context.Context, parts []source, delay time.Duration) *merge {
	if delay == 0 {
		delay = DelayDefault
	}
	inner, cancel := context.WithCancel(ctx)
	return &merge{ctx: ctx, inner: inner, cancel: cancel, schema: parts[0].Schema(), delay: delay, parts: parts,
		from: make([]iter.Seq2[stream.Batch, error], len(parts)), heads: make([]head, len(parts))}
}
