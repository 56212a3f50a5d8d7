package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	fieldroles "example.com/ledger/internal/format/roles"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// BatchBytesMax bounds a batch, besides the two segments that stream.Append allows.
const BatchBytesMax = 24 << 20

// AppendOptions are conditions of one append. The zero value has none.
type AppendOptions struct {
	// Number, if it is not 0, makes the batch one that Producer may send again, to any node,
	// and that is appended once: see stream.AppendOnce.
	Producer stream.ProducerID
	Number   uint64
	// At, if not nil, is the number that the first record must get: see stream.AppendAt.
	At *stream.Seq
	// Stream, if it isn't zero, is the stream's id: another one that has its name by now gets nothing,
	// and the error is stream.ErrStreamChanged.
	Stream [16]byte
	// NewProducer declares that Producer has never sent a batch: see stream.AppendOptions. It needs
	// format level 5.
	NewProducer bool
	// Session, if not nil, is the session of Producer that sends the batch. After a takeover by
	// another instance the error is ErrFenced.
	Session *Session
	// Schema is the version of the records: the Schema or Stored of any schema.Version. nil always means
	// version 1. Retry a numbered batch in the version in which it was first sent. If the stream has no
	// such version the error is stream.ErrSchemaMismatch.
	Schema *schema.Schema
}

// Append appends a batch of complete records to a stream and returns their numbers, [first,
// end). The batch is all or nothing. When it returns nil the records are on the disks of a
// majority, and this node's readers see them. recs is not changed, and may be used again.
//
// Errors: ErrNotLeader, ErrBusy, stream.ErrNotFound, stream.ErrNoSpace, stream.ErrBatchSize and
// stream.ErrBatchTooLarge, after which nothing was appended; ErrUnknown, also when ctx ends.
func (n *Node) Append(ctx context.Context, name string, recs []byte) (first, end stream.Seq, err error) {
	return n.append(ctx, name, recs, AppendOptions{}, 0)
}

// AppendWith is Append with conditions. Errors besides: stream.ErrSeqMismatch, a
// *stream.ProducerError.
func (n *Node) AppendWith(ctx context.Context, name string, recs []byte,
	o AppendOptions) (first, end stream.Seq, err error) {
	return n.append(ctx, name, recs, o, 0)
}

func (n *Node) append(ctx context.Context, name string, recs []byte, o AppendOptions,
	term uint64) (first, end stream.Seq, err error) {
	e, st, err := n.find(ctx, name)
	if err != nil {
		return 0, 0, err
	}
	c, err := n.appendCommand(ctx, e, st, Batch{Records: recs, AppendOptions: o})
	if err = errors.Join(err, n.room()); err != nil {
		return 0, 0, err
	}
	x := e.do(ctx, newRequest(c, term))
	if x.err != nil {
		return 0, 0, n.explain(x.err)
	}
	if err := outcomeError(x.outcome, o); err != nil {
		return 0, 0, fmt.Errorf("%s: %w", name, err)
	}
	return stream.Seq(x.outcome.First), stream.Seq(x.outcome.End), nil
}

// explain adds who leads.
func (n *Node) explain(err error) error {
	if err == ErrNotLeader {
		return n.leaderError()
	}
	return err
}

// find returns the stream of that name, if this node leads. One that has just begun to lead
// may have yet to apply its creation.
func (n *Node) find(ctx context.Context, name string) (*engine, *listed, error) {
	e, l, err := n.lookup(ctx, name)
	if err == nil && l.name != name {
		return nil, nil, missing(name, true)
	}
	return e, l, err
}

// lookup is find that returns the first partition for the name of a set.
func (n *Node) lookup(ctx context.Context, name string) (*engine, *listed, error) {
	for {
		e, err := n.current(ctx)
		if err != nil {
			return nil, nil, err
		}
		_, changed := n.roles.get()
		now := n.led(ctx)
		if !now.Here {
			return nil, nil, n.leaderError()
		}
		if st := e.catalog.lookup(name); st != nil {
			return e, st, nil
		}
		if now.ready {
			return nil, nil, fmt.Errorf("%w: %s", stream.ErrNotFound, name)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		case <-n.ctx.Done():
		}
	}
}

// appendCommand checks a batch and returns its command, ready for the log.
func (n *Node) appendCommand(ctx context.Context, e *engine, l *listed, b Batch) (c command.Command, err error) {
	if l, err = n.withVersion(ctx, e, l, b.Schema); err != nil {
		return c, err
	}
	if c, err = l.batch(b.Records, b.AppendOptions); err != nil {
		return c, err
	}
	width := cmp.Or(b.Schema, l.versions.Version(1).Schema).Width()
	if have := len(b.Records) / width; b.Count != 0 && uint64(b.Count) != uint64(have) {
		return c, fmt.Errorf("%w: expected %d records, got %d", stream.ErrBatchSize, b.Count, have)
	}
	if err = n.identify(ctx, l, &c, b.AppendOptions); err == nil {
		n.pack(&c, width)
	}
	return c, err
}

// batch makes the command of an append.
func (l *listed) batch(recs []byte, o AppendOptions) (command.Command, error) {
	sent, version := state.VersionOf(l.versions, o.Schema)
	c := command.Command{Kind: command.Append, Stream: l.number, Body: recs, Version: version}
	switch {
	case o.Stream != [16]byte{} && o.Stream != l.id:
		return c, stream.ErrStreamChanged
	case sent == nil:
		return c, fmt.Errorf("%w: %v is not a version of %s", stream.ErrSchemaMismatch, o.Schema, l.name)
	}
	width := sent.Width()
	switch count := len(recs) / width; {
	case len(recs) == 0 || len(recs)%width != 0:
		return c, fmt.Errorf("%w: got %d bytes, record width is %d", stream.ErrBatchSize, len(recs), width)
	case count > l.batchMax || len(recs) > BatchBytesMax:
		return c, fmt.Errorf("%w: %d records; the stream's limit is %d", stream.ErrBatchTooLarge,
			count, min(l.batchMax, BatchBytesMax/width))
	}
	if err := l.policy.CheckTimes(recs, sent, time.Now); err != nil {
		return c, err
	}
	if o.At != nil {
		c.HasAt, c.At = true, uint64(*o.At)
	}
	if o.Number != 0 {
		c.Producer, c.Number, c.Sum = o.Producer, o.Number, batchSum(sent, recs)
	}
	return c, nil
}

// packers are of appends that are under way.
var packers = sync.Pool{New: func() any { return new(packed.RowPacker) }}

// pack makes an append of many records smaller, where all members know such a one: the log writes
// it on every node, and sends it to all but one.
func (n *Node) pack(c *command.Command, width int) {
	if n.level.Load() < state.LevelRows {
		return
	}
	p := packers.Get().(*packed.RowPacker)
	defer packers.Put(p)
	if b := p.Pack(c.Body, width); b != nil {
		c.Packed, c.Body = true, slices.Clone(b)
	}
}

// batchSum is what a numbered batch in the schema s is known by: its padding doesn't count.
func batchSum(s *schema.Schema, recs []byte) uint64 {
	if s.Padded() {
		recs = append([]byte(nil), recs...)
		s.ClearPadding(recs)
	}
	return producer.Sum(recs, s.Width(), 8)
}

// outcomeError turns the state's errors into those of package stream.
func outcomeError(x state.Outcome, o AppendOptions) error {
	switch {
	case x.Err == nil:
		return nil
	case errors.Is(x.Err, state.ErrMismatch):
		return fmt.Errorf("%w: the next is %d", stream.ErrSeqMismatch, x.First)
	case errors.Is(x.Err, state.ErrLevel):
		return fmt.Errorf("%w: %w", ErrLevel, x.Err)
	case errors.Is(x.Err, state.ErrExists):
		return stream.ErrExists
	case errors.Is(x.Err, state.ErrNotFound):
		return stream.ErrNotFound
	}
	for _, known := range []error{producer.ErrMismatch, producer.ErrWindow, producer.ErrGap, producer.ErrUnknown} {
		if errors.Is(x.Err, known) {
			return &stream.ProducerError{Producer: o.Producer, Number: o.Number, Newest: x.Newest,
				First: stream.Seq(x.First), End: stream.Seq(x.End), Err: known}
		}
	}
	return x.Err
}

// StreamOptions are what a new stream is. Zero values but for Schema are defaults.
type StreamOptions struct {
	Schema   *schema.Schema // required
	Capacity int            // records a segment; 0 means stream.CapacityDefault
	Layout   segment.Layout // of sealed segments
	FirstSeq stream.Seq     // the first record's number

	Compaction stream.Compaction // see stream.Options; it needs format level 7
	Meanings   *schema.Meanings  // see stream.Options; they need format level 15
}

// Create makes a stream on all nodes. When it returns nil the stream is there on this one.
// Errors: ErrNotLeader, ErrBusy, ErrUnknown, stream.ErrOption, stream.ErrName, stream.ErrExists,
// ErrLevel for layout packed in a cluster of an older release.
func (n *Node) Create(ctx context.Context, name string, o StreamOptions) error {
	e, d, err := n.define(ctx, name, o)
	if err != nil {
		return err
	}
	return n.withName(ctx, streamNames, name, func() error {
		return e.simpleJSON(ctx, name, command.Command{Kind: command.Create}, d)
	})
}

// define validates a new stream or set, and checks that this node can propose it.
func (n *Node) define(ctx context.Context, name string, o StreamOptions) (*engine, state.Definition, error) {
	if o.Capacity == 0 {
		o.Capacity = stream.CapacityDefault
	}
	d := state.Definition{Name: name, ID: randomID(), Schema: o.Schema, Capacity: o.Capacity,
		Layout: o.Layout.String(), First: uint64(o.FirstSeq), Compaction: o.Compaction}
	if err := d.Check(); err != nil {
		return nil, d, fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	var err error
	if d.Compaction.Tombstone, err = compaction.Resolve(d.Versions(), o.Meanings, o.Compaction.Tombstone); err != nil {
		return nil, d, fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	if err := d.Compaction.Validate(o.Schema, retention.Policy{}); err != nil {
		return nil, d, err
	}
	if d.Meanings, err = fieldroles.State(d.Versions(), o.Meanings); err != nil {
		return nil, d, fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	e, err := n.leading(ctx)
	if err == nil && d.Meanings != nil {
		level, what := state.LevelToState(d.Meanings)
		err = n.requireLevel(ctx, level, what)
	}
	if err == nil && !o.Compaction.IsZero() { // an older release would ignore the setting
		err = n.requireLevel(ctx, state.LevelChanges, "compacted streams")
	}
	if err == nil && metafile.ExtendedSchema(o.Schema) {
		err = n.requireLevel(ctx, state.LevelExtended, metafile.ExtendedFields)
	}
	if err = errors.Join(err, n.room()); err != nil {
		return nil, d, err
	}
	return e, d, n.checkNoLocalSet(name)
}

// Seal ends a stream's active segment on all nodes, at the end of a trading day say. When it
// returns nil all records up to here are in sealed files of this node. Errors: ErrNotLeader,
// ErrBusy, ErrUnknown, stream.ErrNotFound.
func (n *Node) Seal(ctx context.Context, name string) error {
	return n.each(ctx, name, func(e *engine, l *listed) error {
		return e.simple(ctx, l.name, command.Command{Kind: command.Seal, Stream: l.number})
	})
}

func (e *engine) simple(ctx context.Context, name string, c command.Command) error {
	_, err := e.execute(ctx, 0, name, c)
	return err
}

// execute gets a command into the log, and returns what it came to. It does so in one term only, unless that is 0.
func (e *engine) execute(ctx context.Context, term uint64, name string,
	c command.Command) (o state.Outcome, err error) {
	if c.Size() > BatchBytesMax { // no node would take the entry
		return o, fmt.Errorf("%w: %d bytes", stream.ErrOption, c.Size())
	}
	x := e.do(ctx, newRequest(c, term))
	if x.err != nil {
		return o, e.n.explain(x.err)
	}
	if err := outcomeError(x.outcome, AppendOptions{}); err != nil {
		return o, fmt.Errorf("%s: %w", name, err)
	}
	return x.outcome, nil
}

// simpleJSON is simple with a body in JSON.
func (e *engine) simpleJSON(ctx context.Context, name string, c command.Command, body any) error {
	_, err := e.executeJSON(ctx, name, c, body)
	return err
}

// executeJSON is execute with a body in JSON.
func (e *engine) executeJSON(ctx context.Context, name string, c command.Command,
	body any) (o state.Outcome, err error) {
	if c.Body, err = json.Marshal(body); err != nil {
		return o, err
	}
	return e.execute(ctx, 0, name, c)
}

// logJSON is simpleJSON if this node leads.
func (n *Node) logJSON(ctx context.Context, name string, c command.Command, body any) error {
	e, err := n.leading(ctx)
	if err != nil {
		return err
	}
	return e.simpleJSON(ctx, name, c, body)
}

// leading returns the engine if this node leads.
func (n *Node) leading(ctx context.Context) (*engine, error) {
	e, err := n.current(ctx)
	if err == nil && !n.led(ctx).Here {
		err = n.leaderError()
	}
	return e, err
}
