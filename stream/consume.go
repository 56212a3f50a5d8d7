package stream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// A Start is where a consumer begins that has no position yet. The zero value is
// FromOldest.
type Start struct {
	kind startKind
	seq  Seq
	time int64
}

type startKind uint8

const (
	startOldest startKind = iota
	startEnd
	startSeq
	startTime
)

// FromOldest begins where retention has left the stream. Records that were lost from there on are a gap.
func FromOldest() Start { return Start{} }

// FromEnd begins with the next record that is appended.
func FromEnd() Start { return Start{kind: startEnd} }

// FromSeq begins with the record of that number.
func FromSeq(seq Seq) Start { return Start{kind: startSeq, seq: seq} }

// FromTime begins with the first record, by number, whose time is at least ts, in the
// stream's unit; at the end if there is none. Dropped records that may have such a time are a gap.
func FromTime(ts int64) Start { return Start{kind: startTime, time: ts} }

// In returns the number that a start means in a snapshot. If that may be a tiered record that
// the snapshot cannot read, it returns the start of that range, so that the read reports ErrTiered.
func (s Start) In(n *Snapshot) (Seq, error) {
	switch s.kind {
	case startEnd:
		return n.End(), nil
	case startSeq:
		return s.seq, nil
	case startTime:
		for b, err := range n.TimeRange(s.time, math.MaxInt64) {
			gap, ok := errors.AsType[*DroppedError](err)
			if !ok && err != nil {
				return 0, err
			}
			if !ok {
				return n.withGapsBefore(b.First(), &s.time), nil
			}
			if gap.Is(ErrTiered) {
				return gap.From, nil
			}
		}
		return n.withGapsBefore(n.End(), &s.time), nil
	}
	return n.withGapsBefore(n.oldestKept(), nil), nil
}

// Position is In as a position. Only FromSeq continues an earlier read. Any other start is that of a reader
// without records, which needs none of the tombstones that a base file omits.
func (s Start) Position(n *Snapshot) (Position, error) {
	seq, err := s.In(n)
	if err != nil || s.kind != startTime {
		return n.Position(seq), err
	}
	return n.Position(seq).withHorizon(n.Horizon()), nil
}

// ConsumeOptions are what a loop over a consumer's records chooses.
type ConsumeOptions struct {
	// Start is where a consumer begins that is new. It is on disk before the first
	// batch comes.
	Start Start
	// Restart begins at Start also where the consumer has a position, which may move
	// it back.
	Restart bool
	// Shared lets several loops use the name at once. Each commits what it has read,
	// and the position goes forward only.
	Shared bool
	// Read is where the loop waits for more, and how it checks. A Reader that is open has
	// its own, and takes only Schema and Spin from here.
	Read ReadOptions
}

// A reading is a stream that is read with options.
type reading struct {
	*Stream
	o ReadOptions
}

func (r reading) Snapshot() (*Snapshot, error) {
	return r.SnapshotWith(ReadOptions{Remote: r.o.Remote})
}

func (r reading) Resume(ctx context.Context, p Position) iter.Seq2[Batch, error] {
	return r.resumeWith(ctx, p, r.o)
}

// A follower is what a consumer reads from.
type follower interface {
	Snapshot() (*Snapshot, error)
	Resume(ctx context.Context, p Position) iter.Seq2[Batch, error]
	place() *gapLookup
}

func (s *Stream) place() *gapLookup { return &s.gone }
func (r *Reader) place() *gapLookup { return &r.gone }

// consumer opens a consumer, unless the directory holds a different stream by now.
func (g *gapLookup) consumer(name string) (*Consumer, error) {
	c, err := openConsumerOn(g.fsys, g.dir, name)
	if err == nil && c.id != metafile.FormatID(g.id) {
		return nil, fmt.Errorf("%w: %s", ErrStreamChanged, g.dir)
	}
	return c, err
}

// Consume yields the records of the stream in dir that the named consumer has not dealt
// with, those that are there and then new ones as they come, from where it was until ctx
// ends or the loop is left. A batch is committed when the loop's body has ended and the
// next turn begins: one that is left by break, return or a panic comes again, so all
// records come at least once.
//
// The name is exclusive, unless o says otherwise: ErrConsumerBusy comes at once where
// another loop has it. What the consumer missed is reported, and the loop may go on: a
// *DroppedError for records that retention took, a *RewoundError where numbers that it
// had passed were given to other records. Every other error is the last pair: the
// context's, those of OpenConsumer and of reading, ErrStreamChanged.
//
// Where somebody sets the consumer's position meanwhile, the loop goes on there after the
// batch that it is dealing with. Where somebody removes the consumer, the loop ends with
// ErrConsumerRemoved.
//
// On a compacted stream the position does not advance below the horizon, so a restart reads the base
// file again. A consumer that may have missed a deletion, also of a record that it has not committed,
// gets ErrCompacted: discard its state, and set Restart.
func Consume(ctx context.Context, dir, name string, o ConsumeOptions) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		r, err := OpenReaderWith(dir, o.Read)
		if err != nil {
			yield(Batch{}, err)
			return
		}
		defer r.Close()
		r.Consume(ctx, name, o)(yield)
	}
}

// Consume is the function Consume over a reader that is open, up to where its options say.
func (r *Reader) Consume(ctx context.Context, name string, o ConsumeOptions) iter.Seq2[Batch, error] {
	if o.Read.Spin {
		r = r.Spinning()
	}
	return func(yield func(Batch, error) bool) {
		if o.Read.Schema == nil {
			consume(ctx, r, name, o, yield)
			return
		}
		view, err := r.WithSchema(o.Read.Schema)
		if err != nil {
			yield(Batch{}, err)
			return
		}
		consume(ctx, view, name, o, yield)
	}
}

// Consume is the function Consume within the writer's process: the loop is woken by the
// writer and doesn't poll.
func (s *Stream) Consume(ctx context.Context, name string, o ConsumeOptions) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) { consume(ctx, reading{s, o.Read}, name, o, yield) }
}

func consume(ctx context.Context, from follower, name string, o ConsumeOptions, yield func(Batch, error) bool) {
	place := from.place()
	c, err := place.consumer(name)
	if err == nil && !o.Shared {
		var lock io.Closer
		if lock, err = streamdir.LockConsumer(c.fsys, c.dir, c.Name()); err == nil {
			defer lock.Close()
			c, err = place.consumer(name) // who had the lock has moved it
		}
	}
	if err == nil && (o.Restart || !c.known) {
		err = c.begin(ctx, from, o.Start)
	}
	if err != nil {
		yield(Batch{}, err)
		return
	}
	for {
		err := c.each(ctx, from, o.Shared, yield)
		if errors.Is(err, ErrConsumerMoved) { // by an operator: it goes on there
			if c, err = place.consumer(name); err == nil {
				continue
			}
		}
		if err != nil {
			yield(Batch{}, err)
		}
		return
	}
}

// each yields batches from the consumer's position on, and commits them. The error is that
// of a commit, which nobody has heard of.
func (c *Consumer) each(ctx context.Context, from follower, shared bool, yield func(Batch, error) bool) error {
	for b, err := range from.Resume(ctx, c.Position()) {
		if err == nil {
			if err := c.commitHorizon(b.horizon); err != nil {
				return err
			}
		}
		if !yield(b, c.withRemedy(err)) {
			return nil
		}
		err = c.dealtWith(b, err)
		if errors.Is(err, ErrRewound) {
			err = nil // a writer has begun a lineage, which the tail reports when the recovery has ended
		}
		if shared && errors.Is(err, ErrRange) {
			err = nil // another loop is ahead
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withRemedy adds the command to a rewind, without which a program that exits on errors meets it at every start.
// A *RewoundError keeps its type, because programs may use a type assertion.
func (c *Consumer) withRemedy(err error) error {
	rewound, ok := errors.AsType[*RewoundError](err)
	if !ok {
		return err
	}
	remedy := metafile.RewindRemedy(c.dir, c.Name(), uint64(rewound.To))
	return &RewoundError{From: rewound.From, To: rewound.To, Remedy: remedy}
}

// commitHorizon stores the horizon of a batch before the caller gets it. The caller may keep the records
// without a commit, and a position at the start of the stream would then pass for that of a new consumer.
func (c *Consumer) commitHorizon(horizon Seq) error {
	p := c.Position()
	if horizon <= p.Seq || p.Horizon != 0 && p.Horizon <= horizon {
		return nil
	}
	return c.change(false, func(m *metafile.Consumer, now metafile.Consumer, _ []metafile.Lineage) error {
		if now.Moves > m.Moves {
			return errMoved(now)
		}
		if now.Name != "" { // a loop that shares the name may be ahead
			*m = now
		}
		m.Horizon = metafile.LowerHorizon(now.Horizon, uint64(horizon))
		return nil
	})
}

// dealtWith commits a batch. After a rewinding the consumer goes on where that says.
func (c *Consumer) dealtWith(b Batch, err error) error {
	var rewound *RewoundError
	switch {
	case errors.As(err, &rewound):
		return c.reset(false, Position{Seq: rewound.To})
	case err != nil:
		return nil // the tail knows whether it goes on
	case b.End() < b.n.Horizon():
		return nil // a batch of a base file can be a single record, which is not worth a sync
	}
	return c.CommitPosition(b.Next())
}

// begin puts where a new consumer begins on disk, so that it misses nothing if it dies
// before its first commit.
func (c *Consumer) begin(ctx context.Context, from follower, at Start) error {
	n, err := from.Snapshot()
	if err != nil {
		return err
	}
	defer n.Close()
	n.remote.ctx = ctx
	p, err := at.Position(n)
	if err != nil {
		return err
	}
	return c.reset(true, p)
}

// A program on another machine has a consumer open over many requests, and each of them opens it
// here. What it has heard of the consumer comes with them: how often its position had been set.

// unheard is the number of moves of a consumer that isn't there, or that a program hasn't heard of.
const unheard = math.MaxUint64

// ReopenConsumer is OpenConsumer for a program that last heard of the consumer when Moves returned
// that: Commit is refused as if it had been open since.
func ReopenConsumer(dir, name string, moves uint64) (*Consumer, error) {
	c, err := OpenConsumer(dir, name)
	if err == nil && moves != unheard {
		c.known, c.c.Moves = true, min(c.c.Moves, moves)
	}
	return c, err
}

// Moves returns how often the position was set, not committed; math.MaxUint64 if there is no such consumer.
func (c *Consumer) Moves() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.known {
		return unheard
	}
	return c.c.Moves
}
