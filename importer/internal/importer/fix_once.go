package importer

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

var errNoFIX = errors.New("there is no FIX message: no text begins with 8=FIX and a version")

var errAppendTime = fmt.Errorf("%w: the stream replaces the times of records, and FIX reports need their own",
	stream.ErrOption)

// A fixJudge is the judge of FIX logs. Its fix.History needs only the days in use in memory.
type fixJudge struct {
	im         *importer
	hasRecords bool // the destination had some when the import began
	memory     *fix.Memory
	dict       *dictionary.Dictionary // of memory

	history   *fix.History // nil before the first record
	sequences fix.Sequences
	doubts    fix.Doubts
	messages  uint64 // good and bad ones

	// copies has an entry for each input that has been opened: the records that admit has changed, by their number.
	// A second reading must repeat those changes.
	copies map[*input]map[uint64]fix.Copy
}

func newFIXJudge(im *importer) judge {
	hasRecords := slices.ContainsFunc(im.compared, func(end stream.Seq) bool { return end > 0 })
	return &fixJudge{im: im, hasRecords: hasRecords, copies: map[*input]map[uint64]fix.Copy{}}
}

// watch lets a decoder contribute to the checks, unless its input has done so before.
func (j *fixJudge) watch(d *fixDecoder) {
	if copies, again := j.copies[d.r.in]; again {
		d.copies = copies
		return
	}
	j.copies[d.r.in] = map[uint64]fix.Copy{}
	d.sequences, d.mapper.Doubts, d.total = &j.sequences, &j.doubts, &j.messages
	j.sequences.BeginFile()
}

func (j *fixJudge) admit(ctx context.Context, r *rowReader, rec []byte) (bool, error) {
	im, d := j.im, r.decoder.(*fixDecoder)
	if j.history == nil {
		if im.appendTime {
			return false, errAppendTime
		}
		j.history = fix.NewHistory(d.mapper.Layout, &storedDays{ctx: ctx, im: im, layout: d.mapper.Layout}, false)
	}
	verdict, err := j.history.Admit(rec, &d.report)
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
	case verdict != fix.First:
		r.skipped++
		return false, nil
	case d.report.Copy != nil && !r.in.once:
		j.copies[r.in][d.records] = *d.report.Copy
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

func (j *fixJudge) unrelated(rec []byte) bool {
	return j.history != nil && !j.im.hasNewCodes(rec) && !j.history.MayHaveAdmitted(rec)
}

func (j *fixJudge) checkInputs() error {
	if j.messages == 0 {
		return errNoFIX
	}
	return nil
}

func (j *fixJudge) notes() []string { return append(j.warnings(), j.doubts.InstrumentNotes()...) }

func (j *fixJudge) warnings() []string {
	notes := j.doubts.Notes()
	if gaps := j.sequences.Note(); gaps != "" {
		notes = append(notes, gaps)
	}
	if j.history == nil {
		return notes
	}
	return append(notes, j.history.Notes()...)
}

func (j *fixJudge) close() error {
	if j.history == nil {
		return nil
	}
	return j.history.Close()
}

// storedDays is the destination as a fix.Stream.
type storedDays struct {
	ctx    context.Context // of the call that uses the History
	im     *importer
	layout *fix.Layout
}

// Session implements fix.Stream.
func (s storedDays) Session(code uint32) string {
	name, _ := s.im.dict.Text(s.im.versions.current("session"), uint64(code))
	return name
}

// Day implements fix.Stream. A lower bound on the time lets the scan skip the stream's older segments. A trading day
// may begin on the evening before a weekend and holidays. There is no upper bound, because a bust can come any time.
func (s storedDays) Day(day fix.Day, ts int64) iter.Seq2[[]byte, error] {
	const earlyDays = 7
	since := min(ts, s.timeOf(day.Start())) - earlyDays*24*60*60*s.im.schema.Unit().PerSecond()
	request := store.ScanRequest{Since: &since, Where: s.layout.DayFilter(day)}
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
