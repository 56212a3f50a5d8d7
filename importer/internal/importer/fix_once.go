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
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

var errAppendTime = fmt.Errorf("%w: the stream replaces the times of records, and FIX reports need their own",
	stream.ErrOption)

// A fixJudge decides which records of FIX logs the destination lacks, where a key of fields cannot. A reader has one
// input, and the judge has all inputs of a run and the destination. Its fix.History needs only the days in use in memory.
//
// An import with a judge always works like one with --dedupe: it notes where the stream ends, leaves out what the
// stream has, and appends only if the stream still ends there.
type fixJudge struct {
	im         *importer
	hasRecords bool // the destination had some when the import began
	memory     *fix.Memory
	dict       *dictionary.Dictionary // of memory

	history *fix.History // nil before the first record
	logs    source.FIXLogs
}

func newFIXJudge(im *importer) *fixJudge {
	hasRecords := slices.ContainsFunc(im.compared, func(end stream.Seq) bool { return end > 0 })
	j := &fixJudge{im: im, hasRecords: hasRecords}
	j.logs.Memory = j.memoryOf
	return j
}

// admit is importer.admit for a FIX log.
func (j *fixJudge) admit(ctx context.Context, r *inputReader, rec []byte) (bool, error) {
	im := j.im
	if j.history == nil {
		if im.appendTime {
			return false, errAppendTime
		}
		layout := r.FIXLayout()
		j.history = fix.NewHistory(layout, &storedDays{ctx: ctx, im: im, layout: layout}, false)
	}
	verdict, err := j.history.Admit(rec, r.FIXReport())
	switch {
	case errors.Is(err, fix.ErrOtherValues):
		return false, j.refuse(r, rec, conflictOf(err))
	case err != nil:
		return false, err
	case verdict == fix.Stored:
		r.in.there++
		return false, nil
	case verdict == fix.Repeated:
		im.report.Duplicates++
		return false, nil
	case verdict != fix.First:
		r.Skip()
		return false, nil
	}
	r.KeepChanges()
	if change := r.FIXReport().Change; change != nil && change.IsProvisional() && !r.in.Once {
		r.in.spooled = false // a second reading gives the final record
	}
	if im.o.Rejects != nil { // otherwise checkRemoved refuses the whole log
		if err := im.mayBeRemoved(schema.Time(rec)); err != nil {
			return false, j.refuseRemoved(r, rec, err)
		}
	}
	im.count(r.in, rec)
	return true, nil
}

// refuse sets a record's report aside, or returns its error.
func (j *fixJudge) refuse(r *inputReader, rec []byte, wrong *source.RowError) error {
	if err := r.Refuse(wrong); err != nil {
		return err
	}
	return j.history.DoubtRejected(rec, r.FIXReport())
}

// refuseRemoved is refuse for a report that the stream may have had. One of the time of dropped records leaves no
// doubt: the gap already fails the reads that need that time, and no later import could end the doubt.
func (j *fixJudge) refuseRemoved(r *inputReader, rec []byte, cause error) error {
	wrong := &source.RowError{Err: cause}
	if j.im.removed.dropped.contains(schema.Time(rec)) {
		return r.Refuse(wrong)
	}
	return j.refuse(r, rec, wrong)
}

// conflictOf returns the error of a report for fix.ErrOtherValues.
func conflictOf(err error) *source.RowError {
	return source.TagError("17", fmt.Errorf("%w: %w", ErrConflict, err))
}

// hasNewCodes reports whether a stored record has a session or symbol that the stream lacked when the import began.
// The History knows that one under a provisional code.
func (im *importer) hasNewCodes(rec []byte) bool {
	for _, name := range []string{"session", "sym"} {
		field, _ := im.schema.Member(im.versions.Current(name))
		if im.schema.Uint(rec, field.Index) > uint64(im.texts[im.dict.OriginalName(field.Name)]) {
			return true
		}
	}
	return false
}

// unrelated reports whether a record that another client has appended changes no decision.
func (j *fixJudge) unrelated(rec []byte) bool {
	return j.history != nil && !j.im.hasNewCodes(rec) && !j.history.MayHaveAdmitted(rec)
}

// notes returns what the user should know about all inputs together.
func (j *fixJudge) notes() []string {
	notes := j.logs.Notes.Texts()
	if gaps := j.logs.Sequences.Note(); gaps != "" {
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
	name, _ := s.im.dict.Text(s.im.versions.Current("session"), uint64(code))
	return name
}

// Symbol implements fix.Stream.
func (s storedDays) Symbol(code uint32) string {
	name, _ := s.im.dict.Text(s.im.versions.Current("sym"), uint64(code))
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
