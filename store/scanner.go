package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// errStopped unwinds a scan whose caller has left the loop.
var errStopped = errors.New("scan stopped")

const (
	pageBytes = 1 << 20
	pageTime  = time.Second
	// lagTimeout is how long a resumed scan waits for a node that does not have its records yet.
	lagTimeout = 5 * time.Second
)

// A scanner holds the state of one scan. It reads the records in pages, and takes new snapshots for each page.
type scanner struct {
	source  report.Source
	request ScanRequest
	admit   report.Admit
	yield   func(Records, error) bool

	cursor Cursor
	spare  Cursor // preallocated spans for copyCursor
	left   uint64 // how many more records the request's Limit allows
	filter *query.Filter
	// outdated reports whether Where must be compiled again because the dictionary has new strings. It may be nil.
	outdated  func(context.Context) (bool, error)
	undecided bool             // Where was compiled before the string fields were known: see beforeFirstRecord
	bound     []opening        // which run of each partition's writer was current when Where was compiled
	meanings  *schema.Meanings // the stream's Config.Meanings when Where was compiled
	plain     bool             // the stream is neither partitioned nor compacted, as of the last page
	// due holds, for each partition, the sequence number up to which a scan with Follow may read now. Newer records are
	// held back briefly, so that records with an earlier ts can still arrive in other partitions and be merged first.
	due []stream.Seq

	reach       report.Reach            // see bindReach
	passed      [][]stream.DroppedError // by partition: the inner gaps that a scan without a range passes
	starts      []stream.Seq            // by partition, if the request has no range: where the records may begin
	unconfirmed error                   // ends the scan: see findUnconfirmed

	examined, total int64
	workers         int // how many goroutines may read in parallel now
	wanted          int // how many records per iteration a server has asked for, or 0: see ScanRequest.PageRecords

	amended      []*query.Filter   // with AmendmentsApply, each partition's filter that applies busts and corrections
	pinned       []stream.Position // for each partition, where the search for busts and corrections ended
	memory       *query.Budget     // limits the memory of the filters in s.amended; may be nil
	doubts       netError          // about those filters
	watchesFlags bool              // warn when the first bust or correction is delivered

	all      positions // a reusable Records.At (0, 1, 2...) for batches in which every record matches
	selected []uint32  // a buffer that followRecent reuses for the filter's matches
}

func (s *scanner) run(ctx context.Context) error {
	switch r := s.request; {
	case r.Follow && (r.Reverse || r.To != nil):
		return &report.ArgumentError{Message: "--follow cannot be combined with --reverse or --to"}
	case r.Spin && !r.Follow:
		return &report.ArgumentError{Message: "--spin needs --follow"}
	case len(r.Resume) > 0 && (r.From != nil || r.To != nil):
		return &report.ArgumentError{Message: "a cursor has its own range: leave out --from and --to"}
	}
	if source, ok := s.source.(recentSource); ok && s.request.Spin {
		s.source = source.Spinning()
	}
	err := s.resolveWithinBudget(ctx)
	for began := time.Now(); errors.Is(err, errLagging) && time.Since(began) < lagTimeout; {
		if err = wait.Sleep(ctx, partition.DelayDefault); err == nil {
			err = s.resolveWithinBudget(ctx)
		}
	}
	if err == nil && s.doubts != nil { // first, so that an HTTP server can still send a status
		err = s.emit(Records{}, s.doubts)
	}
	if err == nil && s.request.Checkpoints {
		err = s.emit(Records{}, nil)
	}
	for err == nil && s.left > 0 {
		switch {
		case s.pending():
			err = s.step(ctx, s.page)
		case s.request.Follow:
			err = s.await(ctx)
		default:
			return s.unconfirmed
		}
	}
	if err == nil && (s.request.Reverse || s.request.Last != nil) { // the scan has reached its limit, but not the end
		return s.unconfirmed
	}
	return err
}

// pending reports whether any partition has unread records that the scan may read now.
func (s *scanner) pending() bool {
	for i, span := range s.cursor {
		if span.Next.Seq < span.End && (s.due == nil || i < len(s.due) && span.Next.Seq < s.due[i]) {
			return true
		}
	}
	return false
}

// step calls f with new snapshots of the stream. It then releases them, and yields a checkpoint if requested.
func (s *scanner) step(ctx context.Context, f func(context.Context, *report.View) error) error {
	if err := s.withView(ctx, f); err != nil || !s.request.Checkpoints {
		return err
	}
	return s.emit(Records{}, nil)
}

// live reports whether the scan is following the stream and has nearly caught up. Such a scan skips the server's
// admission queue, so that long queries do not delay it.
func (s *scanner) live() bool {
	seeking := s.cursor == nil && s.request.Last != nil && *s.request.Last > 0
	return s.request.Follow && s.cursor.Remaining() < mergeRecords && !seeking
}

func (s *scanner) withView(ctx context.Context, f func(context.Context, *report.View) error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	s.workers = 1
	if s.admit == nil && !s.request.Follow {
		s.workers = parallel.Processors()
	}
	empty := s.request.To != nil && *s.request.To == 0 // an empty scan, such as Consume's probe, skips s.admit
	if s.admit != nil && !s.live() && !empty {
		slot, workers, done, err := s.admit(ctx)
		if err != nil {
			return err
		}
		defer done()
		ctx, s.workers = slot, workers
		if s.request.PageRecords != nil {
			s.wanted = s.request.PageRecords(workers)
		}
	}
	v, err := s.source.View(ctx)
	if err != nil {
		return err
	}
	defer v.Close()
	if err := s.bind(ctx, v); err != nil { // after taking v, so that the dictionary has every string in v
		return err
	}
	if err = f(ctx, v); err != nil && errors.Is(err, ctx.Err()) {
		return wait.Cause(ctx, err)
	}
	return err
}

func (s *scanner) emit(r Records, err error) error {
	if s.watchesFlags && r.Len() > 0 {
		s.noteDelivered(r)
	}
	r.Cursor = s.copyCursor()
	if !s.yield(r, err) {
		return errStopped
	}
	return nil
}

// copyCursor returns a copy of the cursor that the caller may keep. It cuts the copies from a larger slice, because an
// allocation for each batch would slow down a scan with Follow.
func (s *scanner) copyCursor() Cursor {
	const spansAtOnce = 64
	n := len(s.cursor)
	if len(s.spare) < n {
		s.spare = make(Cursor, max(n, spansAtOnce))
	}
	c := s.spare[:n:n]
	s.spare = s.spare[n:]
	copy(c, s.cursor)
	return c
}

// resolve sets s.cursor to the range of sequence numbers that the request selects in each partition.
func (s *scanner) resolve(ctx context.Context, v *report.View) error {
	r := s.request
	s.cursor = slices.Clone(r.Resume)
	s.bindReach(ctx, v)
	s.findUnconfirmed(v)
	if len(s.cursor) == 0 {
		s.beginAtStart(v)
	}
	if r.From != nil || r.To != nil {
		if err := v.CheckSequenceRange(); err != nil {
			return err
		}
		span := &s.cursor[0]
		span.Next.Seq, span.End = *cmp.Or(r.From, &span.Next.Seq), min(span.End, *cmp.Or(r.To, &span.End))
		if r.From != nil {
			span.Next.Session = 0 // skip the session check, which would mistake a From beyond the end for lost records
		}
	}
	if err := s.update(ctx, v); err != nil {
		return err
	}
	if err := s.findAmendments(ctx, v); err != nil {
		return err
	}
	if s.total = int64(s.cursor.Remaining()); r.Last != nil {
		if err := s.seekLast(ctx, v, *r.Last); err != nil {
			return err
		}
	}
	return s.checkRange(ctx, v)
}

var errLagging = fmt.Errorf("%w: the cursor is ahead of this copy of the stream", stream.ErrRange)

// update checks that the cursor is still valid in the new snapshots v. With Follow, it also extends the cursor's ends.
func (s *scanner) update(_ context.Context, v *report.View) error {
	if len(s.cursor) > len(v.Snapshots) {
		return cmp.Or(v.Snapshots[0].Check(s.cursor[0].Next), errLagging)
	}
	s.plain = !v.Partitioned && !isCompacted(v.Snapshots[0])
	for i := len(s.cursor); i < len(v.Snapshots) && s.request.Follow; i++ {
		s.cursor = append(s.cursor, Span{Next: v.Snapshots[i].Position(origin(v.Snapshots[i]))})
	}
	for i := range s.cursor {
		span, snap := &s.cursor[i], v.Snapshots[i]
		err := snap.Check(span.Next)
		rewound, ok := errors.AsType[*stream.RewoundError](err)
		// A scan continues after a rewind, except with AmendmentsApply: the lost records could include applied busts.
		if err != nil && (!ok || s.request.applies()) {
			return err
		}
		now := snap.Position(span.Next.Seq)
		if ok {
			now = snap.Position(rewound.To)
		} else if now.Seq > snap.End() {
			// The cursor is beyond the stream's end. Keep its Session, so that a later check can detect lost records.
			now.Session = span.Next.Session
		}
		switch {
		case s.request.Follow:
			span.End = snap.End()
		case span.End > snap.End() && now.Lineage == span.Next.Lineage && !ok:
			return errLagging
		}
		if span.Next, span.End = now, min(span.End, snap.End()); ok {
			span.Horizon = 0
			if err := s.emit(Records{}, rewound); err != nil {
				return err
			}
		}
		if err := s.followCompaction(span, snap); err != nil {
			return err
		}
	}
	return nil
}

// origin returns the first sequence number that a stream ever had.
func origin(snap *stream.Snapshot) stream.Seq {
	if gaps := snap.Dropped(); len(gaps) > 0 && metafile.KindOf(gaps[0].Reason) == metafile.DropBefore {
		return gaps[0].To
	}
	return 0
}

// seekLast moves the cursor to the last n matching records. If there are fewer than n, the cursor does not move.
func (s *scanner) seekLast(ctx context.Context, v *report.View, n uint64) error {
	back := *s
	back.cursor, back.left, back.admit, back.request.Reverse = slices.Clone(s.cursor), n, nil, true
	back.yield = func(Records, error) bool { return true } // ignore errors: the forward scan will report them
	if err := back.read(ctx, v); err != nil || back.left > 0 {
		return err
	}
	for i, span := range back.cursor {
		s.cursor[i].Next.Seq = max(span.Next.Seq, span.End)
	}
	return nil
}

func (s *scanner) page(ctx context.Context, v *report.View) error {
	if err := s.checkPinned(v); err != nil {
		return err
	}
	if err := s.update(ctx, v); err != nil {
		return err
	}
	return s.read(ctx, v)
}

// await waits for new records. For an unpartitioned stream it also reads and yields the next page of them.
func (s *scanner) await(ctx context.Context) error {
	if s.cursor.Remaining() == 0 {
		if err := s.awaitAny(ctx); err != nil {
			return err
		}
		if len(s.cursor) == 1 {
			return s.step(ctx, s.page)
		}
		if err := s.step(ctx, s.update); err != nil {
			return err
		}
	}
	s.due = make([]stream.Seq, len(s.cursor))
	for i, span := range s.cursor {
		s.due[i] = span.End
	}
	return wait.Sleep(ctx, partition.DelayDefault)
}

// awaitAny blocks until any partition may have new records.
func (s *scanner) awaitAny(ctx context.Context) error {
	if followed, err := s.followRecent(ctx); followed {
		return err
	}
	next := make([]stream.Seq, len(s.cursor))
	for i, span := range s.cursor {
		next[i] = span.Next.Seq
	}
	return follow.Any(ctx, s.source.Wait, next)
}
