package store

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// A Start selects where a reader begins in each partition. The zero value selects the oldest record, even if that
// record is only in the bucket. If records were lost there, or Since reaches back to dropped ones, the reader begins with
// that gap.
type Start struct {
	End   bool   // start after the newest record
	Since *int64 // start at the first record with at least this ts, or at the end if there is none

	seq    *stream.Seq
	cursor *Cursor // a pointer keeps Start comparable
}

// FromSeq starts at a sequence number of a plain stream or one partition. If seq is beyond the end, the consumer waits
// for that record. If seq was dropped, the consumer first gets a *stream.DroppedError. In a compacted stream, the
// consumer gets stream.ErrCompacted if starting at seq could miss a deletion.
func FromSeq(seq stream.Seq) Start { return Start{seq: &seq} }

// FromCursor starts where an earlier scan left off; c is that scan's last Records.Cursor. An empty cursor starts at the
// oldest record. Unlike FromSeq, FromCursor also works on a partition set and inside a compacted range. If the stream
// has since lost records and reused their sequence numbers, the consumer gets a *stream.RewoundError.
func FromCursor(c Cursor) Start { return Start{cursor: new(slices.Clone(c))} }

// check returns stream.ErrOption if the Start's options conflict, or if FromSeq is used on a whole partition set.
func (start Start) check(ctx context.Context, s *Stream) error {
	if (start.seq != nil || start.cursor != nil) && (start.End || start.Since != nil) {
		return fmt.Errorf("%w: a start at a sequence number or cursor cannot also have End or Since", stream.ErrOption)
	}
	if start.seq == nil {
		return nil
	}
	_, err := s.Log(ctx, "a sequence number")
	return err
}

// Locate returns the sequence number that the given Start selects in an unpartitioned stream or one partition.
func (s *Stream) Locate(ctx context.Context, start Start) (seq stream.Seq, err error) {
	seq, _, err = s.locate(ctx, start)
	return seq, err
}

// locate implements Locate. It also returns the horizon, which is the end of the compacted range. A new reader needs
// the horizon in order to start inside that range.
func (s *Stream) locate(ctx context.Context, start Start) (seq, horizon stream.Seq, err error) {
	if _, err := s.Log(ctx, "a sequence number"); err != nil {
		return 0, 0, err
	}
	if err := start.check(ctx, s); err != nil {
		return 0, 0, err
	}
	if start.seq != nil {
		return *start.seq, 0, nil
	}
	if start.cursor != nil {
		span, err := s.firstSpan(ctx, ScanRequest{Resume: *start.cursor, Follow: true})
		return span.Next.Seq, span.Horizon, err
	}
	r := ScanRequest{Since: start.Since, Limit: 1, Checkpoints: true, OnEvent: s.noteOnly(report.NoteTombstones)}
	if start.End {
		r.Last = new(uint64)
	}
	stepStart := stream.Seq(math.MaxUint64)       // the scan's position before the current iteration, once known
	var lacked stream.DroppedError                // the last gaps that have no record between them
	withGaps := func(seq stream.Seq) stream.Seq { // so that the reader is told of them
		if lacked.To == seq {
			return lacked.From
		}
		return seq
	}
	for records, err := range s.Scan(ctx, r) {
		gap, isGap := errors.AsType[*stream.DroppedError](err)
		if isGap {
			lacked.From, lacked.To = withGaps(gap.From), gap.To
		}
		switch {
		case err != nil && !isGap:
			return 0, 0, err
		case start == Start{} && records.Cursor[0].Horizon != 0:
			// The stream is compacted, so start where the compacted range starts. That is normally the cursor's
			// position. If the first compaction finished during this scan, the cursor is past it, so use stepStart.
			return min(stepStart, records.Cursor[0].Next.Seq), 0, nil
		case records.Len() > 0:
			return withGaps(stream.Seq(records.Segment.SeqAt(int(records.At[0])))), records.Cursor[0].Horizon, nil
		case records.Cursor != nil:
			stepStart = records.Cursor[0].Next.Seq
			seq = records.Cursor[0].End
		}
	}
	return withGaps(seq), 0, nil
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
	Start Start  // where a consumer that does not exist yet begins
	Where string // records that do not match are committed without being yielded
	// Restart begins at Start even if the consumer has a stored position. The restart happens once, when the Consume
	// loop first locks the consumer's name. Another loop may have read past Start by then.
	//
	// With FromCursor, the program keeps the position itself. Each iteration then continues where the previous
	// iteration ended, even if the consumer was reset or another loop has held the name in between.
	Restart bool
	// Spin waits for records in a busy loop, as ScanRequest.Spin does.
	Spin bool
	// Amendments controls the warning about amendments (busts and corrections). By default the first amendment causes a
	// warning; AmendmentsIgnore turns it off. AmendmentsApply is refused: a delivered record cannot be taken back.
	Amendments string
}

// Consume scans from the position of a named consumer, and then follows new records. Each batch is committed
// after the loop's body has finished with it, so every record is delivered at least once. If the consumer is reset, the
// loop continues from the new position. While a cluster has no leader, the loop waits. If the context ends while the
// body runs, the batch is still committed, which may take up to two seconds.
//
// The loop locks the consumer's name. While another loop holds that lock in any partition, this loop waits as a
// standby, and then continues from the committed position. A loop loses the lock when it loses its connection or the
// cluster's leader changes. The loop then becomes a standby without committing, so its successor may receive the last
// batch again. Where the name cannot be locked, as on a read-only server, the loop runs without the lock.
// connect.Options.OnNote reports both running without the lock and waiting as a standby.
//
// On a compacted stream, the error is stream.ErrCompacted if the consumer may have missed the deletion of a delivered
// record, committed or not. Discard the consumer's state, and reset the consumer to 0.
func (s *Stream) Consume(ctx context.Context, name string, o ConsumeOptions) iter.Seq2[Records, error] {
	o.Where = report.ResolveWhere(o.Where, s.Schema().Unit())
	ctx = follow.Patient(ctx)
	return withFinalError(func(yield func(Records, error) bool) {
		c := &consumption{stream: s, name: name, options: o, yield: yield}
		if err := c.loop(ctx); err != nil && !errors.Is(err, errStopped) {
			yield(Records{}, err)
		}
	})
}

type consumption struct {
	stream    *Stream
	name      string
	options   ConsumeOptions
	yield     func(Records, error) bool
	consumers []Consumer
	committed Cursor
	handled   Cursor            // the cursor after the last batch that the caller handled; may be uncommitted
	rewinding bool              // records already delivered were lost, and the caller has not been told yet
	guards    []*tombstoneGuard // one per partition; an element is nil if the stream is not compacted

	warnedStandby, warnedUnlocked bool
}

func (c *consumption) loop(ctx context.Context) error {
	if err := c.options.Start.check(ctx, c.stream); err != nil {
		return err
	}
	if err := (ScanRequest{Follow: true, Amendments: c.options.Amendments}).checkAmendments(); err != nil {
		return c.stream.store.reworded(err, scanNames)
	}
	if c.options.Spin {
		if err := c.stream.checkSpin(ctx); err != nil { // check now, before c.load stores a position
			return err
		}
	}
	defer c.unlock()
	for {
		err := c.load(ctx)
		if err == nil {
			err = c.run(ctx)
		}
		c.rewinding = mayFollowRestore(err) && c.stream.Rewound(ctx, c.handled)
		switch {
		case c.rewinding:
			c.unlock()
		case errors.Is(err, stream.ErrRewound): // a commit saw a loss of records that scans cannot see yet; retry soon
			if err := wait.Sleep(ctx, standbyPollMax); err != nil {
				return err
			}
		case !errors.Is(err, stream.ErrConsumerMoved) && !errors.Is(err, stream.ErrConsumerBusy):
			return err
		}
	}
}

// mayFollowRestore reports whether a restore from backup may have caused err. A restore rolls back the consumer's
// stored position along with the records, so the consumer appears to have been reset or removed.
func mayFollowRestore(err error) bool {
	signs := []error{stream.ErrConsumerMoved, stream.ErrConsumerBusy, stream.ErrConsumerRemoved, stream.ErrRange,
		stream.ErrRewound}
	return slices.ContainsFunc(signs, func(sign error) bool { return errors.Is(err, sign) })
}

// load locks the consumer's name and reads its position in each partition, creating any missing position. It handles
// partition 0 last, so a position in partition 0 proves that the consumer was fully created.
func (c *consumption) load(ctx context.Context) error {
	parts, err := c.lock(ctx)
	if err != nil {
		return err
	}
	starts, err := c.starts(ctx, parts)
	if err != nil {
		return err
	}
	c.committed = make(Cursor, len(parts))
	c.guards = make([]*tombstoneGuard, len(parts))
	for i, part := range slices.Backward(parts) {
		if c.committed[i].Next, err = c.positionOf(ctx, part, c.consumers[i], starts[i]); err != nil {
			return c.stream.inPartition(i, err)
		}
		c.guards[i], err = newTombstoneGuard(ctx, part, c.consumers[i], c.committed[i].Next.Horizon)
		if err != nil {
			return c.stream.inPartition(i, err)
		}
	}
	if c.rewinding {
		c.handled = nil
	}
	c.options.Restart = c.options.Restart && c.options.Start.cursor != nil
	return nil
}

// starts returns, for each partition, where the consumer begins if its position has to be created or reset.
func (c *consumption) starts(ctx context.Context, parts []*Stream) ([]Start, error) {
	_, exists, err := c.consumers[0].Position(ctx)
	if err != nil {
		return nil, err
	}
	start := c.options.Start
	if exists && !c.options.Restart {
		// Only newly added partitions lack a position. Start them at 0, so that dropped records are reported as a gap.
		start = FromSeq(0)
	}
	if c.rewinding {
		start = FromCursor(c.handled)
	}
	if start.cursor == nil {
		return slices.Repeat([]Start{start}, len(parts)), nil
	}
	// Scan from the cursor first, to learn whether the stream has since lost records or gained partitions. This cannot
	// be checked later, because Consumer.Reset keeps only the cursor's sequence number.
	starts := slices.Repeat([]Start{FromSeq(0)}, len(parts))
	for step, err := range c.stream.Scan(ctx, ScanRequest{Resume: *start.cursor, Follow: true, Checkpoints: true}) {
		if errors.Is(err, stream.ErrRewound) {
			if !c.yield(step, err) {
				return nil, errStopped
			}
			continue
		}
		for i := range min(len(starts), len(step.Cursor)) {
			starts[i] = FromCursor(step.Cursor[i : i+1])
		}
		return starts, err
	}
	return starts, nil
}

func (c *consumption) positionOf(ctx context.Context, part *Stream, consumer Consumer,
	start Start) (stream.Position, error) {
	p, exists, err := consumer.Position(ctx)
	continues := exists && !c.options.Restart && !c.rewinding
	if err != nil || continues {
		return p, err
	}
	seq, horizon, err := part.locate(ctx, start)
	if err == nil {
		err = consumer.Reset(ctx, seq)
	}
	if err == nil {
		p, _, err = consumer.Position(ctx)
	}
	if err == nil && horizon > p.Seq {
		p.Horizon = horizon
		err = consumer.Commit(ctx, p)
	}
	return p, err
}

func (c *consumption) run(ctx context.Context) error {
	r := ScanRequest{Resume: slices.Clone(c.committed), Where: c.options.Where, Follow: true, Checkpoints: true,
		Spin: c.options.Spin, Amendments: c.options.Amendments}
	for records, err := range c.stream.Scan(ctx, r) {
		if err != nil && (!isSkippable(err) || records.Cursor == nil) {
			return err // never commit past corruption
		}
		if len(records.Cursor) > len(c.committed) {
			return stream.ErrConsumerMoved // partitions were added: load the positions again
		}
		deliver := err != nil || records.Len() > 0
		prepare := func() error { return c.beforeStep(ctx, records.Cursor, deliver) }
		if err := c.holding(ctx, c.committed, prepare); err != nil {
			return err
		}
		if deliver && !c.yield(records, c.withRemedy(err, records.Cursor)) {
			return nil
		}
		c.handled = append(c.handled[:0], records.Cursor...)
		if c.options.Restart {
			c.options.Start = FromCursor(records.Cursor)
		}
		commit := func() error { return c.commit(ctx, records.Cursor) }
		err := c.holding(ctx, records.Cursor, commit)
		// During the writer's crash recovery, a commit may fail with ErrRewound before scans can see that records were
		// lost. Ignore that error, and let the scan report the loss later.
		recovering := errors.Is(err, stream.ErrRewound) && !c.stream.Rewound(ctx, c.handled)
		if err != nil && !recovering {
			return err
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

// withRemedy extends a *stream.RewoundError with the command that lets the consumer continue. For a partition set, the
// command names the partition. Other errors are returned unchanged.
func (c *consumption) withRemedy(err error, cursor Cursor) error {
	rewound, ok := errors.AsType[*stream.RewoundError](err)
	if !ok {
		return err
	}
	for i, span := range cursor {
		if span.Next.Seq != rewound.To || !wentBack(c.committed[i].Next, span.Next) {
			continue
		}
		name := c.stream.Name()
		if c.stream.Partitions() > 0 {
			name = fmt.Sprintf("%s@%d", name, i)
		}
		remedy := metafile.RewindRemedy("DIR/"+name, c.name, uint64(rewound.To))
		if _, isBare := err.(*stream.RewoundError); isBare { //nolint:errorlint // programs may assert that type
			return &stream.RewoundError{From: rewound.From, To: rewound.To, Remedy: remedy}
		}
		return fmt.Errorf("%w%s", err, remedy)
	}
	return err
}

// wentBack reports whether the stream was rewound (lost records) between two successive positions of a scan.
func wentBack(old, next stream.Position) bool {
	toldOfLoss := metafile.Marked(old.Lineage) && !metafile.Marked(next.Lineage)
	return next.Seq < old.Seq || toldOfLoss
}

// beforeStep runs before the Consume loop advances to cursor. It checks that no tombstone was missed, and may commit a
// new tombstone horizon (see tombstoneGuard). If records will be delivered, it also confirms the consumer lock, so that
// two loops do not both receive them after a failover.
func (c *consumption) beforeStep(ctx context.Context, cursor Cursor, deliver bool) error {
	for i, span := range cursor {
		if deliver && span.Next.Seq != c.committed[i].Next.Seq {
			if err := c.lockPartition(ctx, i); err != nil {
				return err
			}
		}
		if err := c.guards[i].beforeStep(ctx, c.committed[i].Next, span); err != nil {
			return c.stream.inPartition(i, err)
		}
	}
	return nil
}

// commitGrace is how much longer Consume keeps trying to commit a handled batch after its context has ended.
const commitGrace = 2 * time.Second

func (c *consumption) commit(ctx context.Context, cursor Cursor) (err error) {
	ctx, cancel := follow.Grace(ctx, commitGrace)
	defer cancel()
	for i, span := range cursor {
		old := c.committed[i].Next
		switch {
		case span.Next.Seq > old.Seq:
			err = c.consumers[i].Commit(ctx, span.Next)
		case wentBack(old, span.Next):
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
