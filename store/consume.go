package store

import (
	"context"
	"errors"
	"iter"
	"slices"

	"example.com/ledger/internal/reading/follow"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// A Start selects a position in each partition. The zero value is the oldest record, which may be
// in the bucket.
type Start struct {
	End   bool   // the next record to be appended
	Since *int64 // the first record with at least this ts, or the end if there is none
}

// Locate returns the sequence number of a start in a plain stream or one partition.
func (s *Stream) Locate(ctx context.Context, start Start) (seq stream.Seq, err error) {
	seq, _, err = s.locate(ctx, start)
	return seq, err
}

// locate is Locate. It also returns the horizon that a new reader needs to start at a time in a base file.
func (s *Stream) locate(ctx context.Context, start Start) (seq, horizon stream.Seq, err error) {
	if _, err := s.Log(ctx, "a sequence number"); err != nil {
		return 0, 0, err
	}
	r := ScanRequest{Since: start.Since, Limit: 1, Checkpoints: true}
	if start.End {
		r.Last = new(uint64)
	}
	for records, err := range s.Scan(ctx, r) {
		switch {
		case err != nil && !errors.Is(err, stream.ErrDropped):
			return 0, 0, err
		case start == Start{} && records.Cursor[0].inBase():
			return records.Cursor[0].Next.Seq, 0, nil
		case records.Len() > 0:
			return stream.Seq(records.Segment.SeqAt(int(records.At[0]))), records.Cursor[0].Horizon, nil
		case records.Cursor != nil:
			seq = records.Cursor[0].End
		}
	}
	return seq, 0, nil
}

// Consumer returns a named consumer of a plain stream or one partition.
func (s *Stream) Consumer(ctx context.Context, name string) (Consumer, error) {
	log, err := s.Log(ctx, "a consumer's position")
	if err != nil {
		return nil, err
	}
	return log.Consumer(name), nil
}

// ConsumeOptions configure Consume.
type ConsumeOptions struct {
	Start Start  // for a consumer that does not exist yet
	Where string // records that do not match are committed without being yielded
}

// Consume is a following Scan from the position of a named consumer. A step is committed when the
// loop's body returns to ask for the next, so every record is delivered at least once. If someone
// resets the consumer, the loop continues there. The name is not locked: run one loop per name.
// While a cluster has no leader, the loop waits for one.
//
// On a compacted stream, a consumer that may have missed a deletion, also of a record that it has not
// committed, gets stream.ErrCompacted. Discard its state, and reset it to 0.
func (s *Stream) Consume(ctx context.Context, name string, o ConsumeOptions) iter.Seq2[Records, error] {
	o.Where = report.ResolveWhere(o.Where, s.Schema().Unit())
	ctx = follow.Patient(ctx)
	return func(yield func(Records, error) bool) {
		err := stream.ErrConsumerMoved
		for errors.Is(err, stream.ErrConsumerMoved) {
			c := &consumption{stream: s, name: name}
			if err = c.load(ctx, &o.Start); err == nil {
				err = c.run(ctx, o.Where, yield)
			}
		}
		if err != nil {
			yield(Records{}, err)
		}
	}
}

type consumption struct {
	stream    *Stream
	name      string
	consumers []Consumer
	committed Cursor
	guards    []*tombstoneGuard // nil for a stream that is not compacted
}

// load reads the position in each partition, and stores one where there is none. An existing
// consumer starts at 0 in a partition that was added later, so that it sees any gap there.
// Partition 0 is stored last, so that it shows whether the consumer exists.
func (c *consumption) load(ctx context.Context, start *Start) error {
	parts, err := c.stream.Parts(ctx)
	if err != nil {
		return err
	}
	if _, exists, err := parts[0].log().Consumer(c.name).Position(ctx); err != nil {
		return err
	} else if exists {
		start = nil
	}
	c.consumers, c.committed = make([]Consumer, len(parts)), make(Cursor, len(parts))
	c.guards = make([]*tombstoneGuard, len(parts))
	for i, part := range slices.Backward(parts) {
		c.consumers[i] = part.log().Consumer(c.name)
		if c.committed[i].Next, err = positionOf(ctx, part, c.consumers[i], start); err != nil {
			return c.stream.inPartition(i, err)
		}
		c.guards[i], err = newTombstoneGuard(ctx, part, c.consumers[i], c.committed[i].Next.Horizon)
		if err != nil {
			return c.stream.inPartition(i, err)
		}
	}
	return nil
}

func positionOf(ctx context.Context, part *Stream, c Consumer, start *Start) (stream.Position, error) {
	p, exists, err := c.Position(ctx)
	if err != nil || exists {
		return p, err
	}
	var seq, horizon stream.Seq
	if start != nil {
		seq, horizon, err = part.locate(ctx, *start)
	}
	if err == nil {
		err = c.Reset(ctx, seq)
	}
	if err == nil {
		p, _, err = c.Position(ctx)
	}
	if err == nil && horizon > p.Seq {
		p.Horizon = horizon
		err = c.Commit(ctx, p)
	}
	return p, err
}

func (c *consumption) run(ctx context.Context, where string, yield func(Records, error) bool) error {
	r := ScanRequest{Resume: slices.Clone(c.committed), Where: where, Follow: true, Checkpoints: true}
	for records, err := range c.stream.Scan(ctx, r) {
		if err != nil && !errors.Is(err, stream.ErrDropped) && !errors.Is(err, stream.ErrRewound) {
			return err // never commit past corruption
		}
		if len(records.Cursor) > len(c.consumers) {
			return stream.ErrConsumerMoved // the set has grown: load the positions again
		}
		for i, span := range records.Cursor {
			if err := c.guards[i].beforeStep(ctx, c.committed[i].Next, span); err != nil {
				return c.stream.inPartition(i, err)
			}
		}
		if (err != nil || records.Len() > 0) && !yield(records, err) {
			return nil
		}
		if err := c.commit(ctx, records.Cursor); err != nil {
			return err
		}
	}
	return nil
}

func (c *consumption) commit(ctx context.Context, cursor Cursor) (err error) {
	for i, span := range cursor {
		switch old := c.committed[i].Next; {
		case span.Next.Seq > old.Seq:
			err = c.consumers[i].Commit(ctx, span.Next)
		case span.Next.Seq < old.Seq: // rewound
			err = c.consumers[i].Reset(ctx, span.Next.Seq)
			c.guards[i].reset()
		}
		if err != nil {
			return c.stream.inPartition(i, err)
		}
		c.committed[i] = span
	}
	return nil
}
