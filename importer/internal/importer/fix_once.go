package importer

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A FIX import always works like one with --dedupe: it notes where the stream ends, leaves out what the stream has,
// and appends only if the stream still ends there. But a fix.History decides what a duplicate is, because a key of
// fields cannot, and because it needs only one day in memory.

// attemptsMax is how often a FIX import runs while other clients append to its stream.
const attemptsMax = 5

// errOvertaken means that the stream has records that the import has not compared its own with.
var errOvertaken = errors.New("another client appended records that the import has not compared; run it again")

var errNoFIX = errors.New("there is no FIX message: no text begins with 8=FIX and a version")

var errAppendTime = fmt.Errorf("%w: the stream replaces the times of records, and FIX reports need their own",
	stream.ErrOption)

// fixChecks is what a FIX import remembers across its inputs.
type fixChecks struct {
	history   *fix.History // nil before the first record
	sequences fix.Sequences
	doubts    fix.Doubts
	messages  uint64 // good and bad ones
}

// watchFIX lets a reader contribute to the checks, unless its input has done so before.
func (im *importer) watchFIX(r *rowReader) {
	d, ok := r.decoder.(*fixDecoder)
	if !ok || r.in.watched {
		return
	}
	r.in.watched = true
	d.sequences, d.doubts, d.total = &im.fix.sequences, &im.fix.doubts, &im.fix.messages
	im.fix.sequences.BeginFile()
}

// admitExecution is admit for the record of a FIX report.
func (im *importer) admitExecution(ctx context.Context, r *rowReader, d *fixDecoder, rec []byte) (bool, error) {
	if im.fix.history == nil {
		if im.appendTime {
			return false, errAppendTime
		}
		stored := storedDays{ctx: ctx, im: im, field: d.mapper.DayField()}
		im.fix.history = fix.NewHistory(d.mapper.Layout, stored, false)
	}
	verdict, err := im.fix.history.Admit(rec, &d.report)
	switch {
	case errors.Is(err, fix.ErrOtherValues):
		return false, r.refuseConflict(err)
	case err != nil:
		return false, err
	case verdict == fix.Stored:
		r.in.there++
		return false, nil
	case verdict == fix.Repeated:
		im.report.Duplicates++
		return false, nil
	}
	if ts := schema.Time(rec); im.o.Rejects != nil && im.removed.compacted.contains(ts) {
		return false, r.refuse(&RowError{Err: im.compactedError(ts)})
	}
	im.count(r.in, rec)
	return true, nil
}

// refuseConflict refuses the current report for fix.ErrOtherValues.
func (r *rowReader) refuseConflict(err error) error {
	return r.refuse(&RowError{Column: "17", isTag: true, Err: fmt.Errorf("%w: %w", ErrConflict, err)})
}

// refuseOvertaken refuses a stream in a directory that has grown between the check of FIX logs and the lock.
func (im *importer) refuseOvertaken(s *stream.Stream, inputs []input) error {
	if im.o.Preset.fix == nil {
		return nil
	}
	end, compared := s.Cursors().Appended, stream.Seq(0)
	if len(im.compared) > 0 {
		compared = im.compared[0]
	}
	checked := slices.ContainsFunc(inputs, func(in input) bool { return !in.once })
	if checked && end != compared {
		return errOvertaken
	}
	im.compared = []stream.Seq{end}
	return nil
}

// passUnrelated moves the expected end of target i past the records that others have appended, such as a live drop
// copy. It reports false if there are none, or if one of them may be an execution that this import appends too.
func (s *sender) passUnrelated(ctx context.Context, i int) bool {
	part, ok := s.targets[i].(*store.Stream)
	if !ok || s.im.fix.history == nil {
		return false
	}
	end := s.expected[i]
	unrelated := scanRows(ctx, part, store.ScanRequest{From: new(end)}, func(rec []byte, err error) bool {
		if err != nil || s.im.hasNewCodes(rec) || s.im.fix.history.MayHaveAdmitted(rec) {
			return false
		}
		end = stream.Seq(schema.Seq(rec) + 1)
		return true
	})
	if !unrelated || end == s.expected[i] {
		return false
	}
	s.expected[i] = end
	return true
}

// hasNewCodes reports whether a stored record has a session or symbol that the stream lacked when the import began.
// The History knows that one under a provisional code.
func (im *importer) hasNewCodes(rec []byte) bool {
	for _, name := range []string{"session", "sym"} {
		field, _ := im.schema.Member(im.versions.current(name))
		if im.schema.Uint(rec, field.Index) > uint64(im.texts[im.dict.OriginalName(field.Name)]) {
			return true
		}
	}
	return false
}

// comparer names in messages what compares the rows with the stream.
func (o Options) comparer() string {
	if o.Preset.fix != nil {
		return "--preset fix"
	}
	return "--dedupe"
}

// mayRepeat reports whether a FIX import that another client has overtaken can simply be run again.
func (o Options) mayRepeat(r Report, err error) bool {
	overtaken := errors.Is(err, errOvertaken) || errors.Is(err, stream.ErrSeqMismatch)
	return overtaken && o.Preset.fix != nil && !r.Once && r.Rejected == 0
}

// notes returns what the user should know about all inputs together.
func (c *fixChecks) notes() []string {
	notes := c.doubts.Notes()
	if gaps := c.sequences.Note(); gaps != "" {
		notes = append(notes, gaps)
	}
	if c.history == nil {
		return notes
	}
	return append(notes, c.history.Notes()...)
}

func (c *fixChecks) close() error {
	if c.history == nil {
		return nil
	}
	return c.history.Close()
}

// storedDays is the destination as a fix.Stream.
type storedDays struct {
	ctx   context.Context // of the call that uses the History
	im    *importer
	field string
}

// Day implements fix.Stream. A lower bound on the time lets the scan skip the stream's older segments. A trading day
// may begin on the evening before a weekend and holidays. There is no upper bound, because a bust can come any time.
func (s storedDays) Day(day fix.Day, ts int64) iter.Seq2[[]byte, error] {
	const earlyDays = 7
	since := min(ts, s.timeOf(day.Start())) - earlyDays*24*60*60*s.im.schema.Unit().PerSecond()
	request := store.ScanRequest{Since: &since, Where: fmt.Sprintf("%s == %d", s.field, day)}
	return s.im.scanStored(s.ctx, request)
}

// HasBefore implements fix.Stream.
func (s storedDays) HasBefore(day fix.Day) (bool, error) {
	if s.im.removed.dropped.any {
		return true, nil
	}
	before := span{math.MinInt64, s.timeOf(day.Start()) - 1, true}
	if before.meets(s.im.removed.oldestTiered) { // the scan would fetch a segment from the bucket
		return true, nil
	}
	return s.im.holdsAny(s.ctx, extent{span: before, mixed: true})
}

func (s storedDays) timeOf(t time.Time) int64 { return t.Unix() * s.im.schema.Unit().PerSecond() }
