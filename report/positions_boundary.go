package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A boundary says where an opening ends: it has the fills that are both before its cut and stored before its ends. A
// custodian's statement has no ends, and stands for all fills before its cut.
type boundary struct {
	cut
	// Ends has the next record of each partition. For a query of one partition, those of the others follow.
	Ends []stream.Seq `json:"ends,omitempty"`
	// Next has each partition's first fill after the cut, or its end. Retention may drop what precedes it.
	Next []stream.Seq `json:"next,omitempty"`
	// Latest is query.Opening.Latest.
	Latest int64 `json:"latest,omitempty"`
}

// An opening has the positions at a boundary.
type opening struct {
	boundary
	Positions []query.Position `json:"positions,omitempty"`
}

func (s *savedPositions) allEnds() []stream.Seq { return slices.Concat(ends(&s.Opening), s.Others) }

// firstFills returns boundary.Next.
func (r *positionsRun) firstFills(ctx context.Context, c cut) ([]stream.Seq, error) {
	next := slices.Clone(ends(&r.state.Opening))
	for i, snap := range r.view.Snapshots {
		first, err := fills.First(ctx, *query.From(snap).Seqs(r.bounds()), query.And(r.isFill(), r.after(c)), "ts")
		if err != nil {
			return nil, err
		}
		if first.IsFound {
			next[i] = min(next[i], first.Seq)
		}
	}
	return next, nil
}

// findLastDay gives a boundary without a day that of its last fill. It then still stands for the same fills.
func (r *positionsRun) findLastDay(ctx context.Context, m *boundary) error {
	if m.Day != 0 {
		return nil
	}
	m.Day = beforeAll.Day
	for field, p := range map[string]query.Pred{"ts": query.Not(r.hasDay()), r.dayField(): r.hasDay()} {
		if field == "" {
			continue
		}
		result, err := r.netFills(query.And(p, r.before(cut{Until: m.Until})), m.Ends).Run(ctx, query.Max(field))
		if err != nil {
			return err
		}
		if result.Len() == 0 || result.At(0, 0).IsNull() {
			continue
		}
		day, _ := result.At(0, 0).Int64()
		if field == "ts" {
			day = r.dayAt(day).Day
		}
		m.Day = max(m.Day, day)
	}
	if m.Day == beforeAll.Day && m.Latest != 0 { // the records are dropped
		m.Day = r.dayAt(m.Latest).Day
	}
	if m.Day > 0 {
		m.calendar = r.calendar
	}
	return nil
}

// prepareBoundary prepares the boundary of the result, for the arguments save and lots.
func (r *positionsRun) prepareBoundary(ctx context.Context) (err error) {
	if !r.args.flag("save") && !r.args.flag("lots") {
		return nil
	}
	m := boundary{cut: r.end, Ends: r.state.allEnds(), Latest: r.options.Order.Latest}
	if m.Next, err = r.firstFills(ctx, r.end); err != nil {
		return err
	}
	if r.end != (cut{}) {
		r.state.End = &m
	}
	first := &r.chain[0].boundary
	if first.Next == nil && first.cut != beforeAll {
		if first.Next, err = r.firstFills(ctx, first.cut); err != nil {
			return err
		}
	}
	if !r.args.flag("lots") || r.selectsOtherPeriod() {
		return nil
	}
	if err := r.findLastDay(ctx, &m); err != nil {
		return err
	}
	r.endCells = [2]string{dayText(m.Day), r.boundaryText(m, *first)}
	return nil
}

// selectsOtherPeriod reports whether the condition may select a period, whose end no cut describes.
func (r *positionsRun) selectsOtherPeriod() bool {
	parts, err := r.split(r.where.pred, r.names.accountNames)
	return r.day == "" && (err != nil || !parts.allFills)
}

// boundaryText returns the cell end of printed lots. first is the boundary of the chain's first statement.
func (r *positionsRun) boundaryText(m, first boundary) string {
	text := "stream=" + r.state.Stream
	add := func(key string, value any) {
		text += "&" + key + "=" + strings.ReplaceAll(strings.Trim(fmt.Sprint(value), "[]"), " ", "/")
	}
	add("ends", m.Ends)
	add("next", m.Next)
	add("last", r.lastChecksums(m.Ends))
	add("latest", m.Latest)
	if m.Until != nil {
		add("until", *m.Until)
	}
	if first.Until != nil {
		add("first_until", *first.Until)
	}
	for i, c := range []calendar{m.calendar, first.calendar} {
		if prefix := []string{"", "first_"}[i]; c != (calendar{}) {
			add(prefix+"tz", url.QueryEscape(c.Zone))
			add(prefix+"offset", int64(c.Offset))
		}
	}
	if first.cut != beforeAll {
		add("first_day", first.Day)
		add("first_next", first.Next)
	}
	return text
}

func (x *execution) lastChecksums(ends []stream.Seq) (sums []uint32) {
	for i, snap := range x.view.Snapshots {
		sums = append(sums, query.ChecksumBefore(snap, seqAt(ends, i)))
	}
	return sums
}

// A printedBoundary is what the columns day and end of a statement say.
type printedBoundary struct {
	boundary
	first  boundary
	stream string
	last   []uint32
}

func parseBoundary(day, text string) (*printedBoundary, error) {
	values, failure := url.ParseQuery(text)
	number := func(key string) *int64 {
		if !values.Has(key) {
			return nil
		}
		n, err := strconv.ParseInt(values.Get(key), 10, 64)
		failure = cmp.Or(failure, err)
		return &n
	}
	list := func(key string) (all []stream.Seq) {
		for part := range strings.SplitSeq(values.Get(key), "/") {
			n, err := strconv.ParseUint(part, 10, 64)
			failure = cmp.Or(failure, err)
			all = append(all, stream.Seq(n))
		}
		return all
	}
	cutOf := func(day int64, prefix string) cut {
		offset := time.Duration(*cmp.Or(number(prefix+"offset"), new(int64)))
		return cut{day, number(prefix + "until"), calendar{values.Get(prefix + "tz"), offset}}
	}
	m := &printedBoundary{stream: values.Get("stream"), first: boundary{cut: beforeAll}}
	m.boundary = boundary{cutOf(beforeAll.Day, ""), list("ends"), list("next"), *cmp.Or(number("latest"), new(int64))}
	for _, sum := range list("last") {
		m.last = append(m.last, uint32(sum))
	}
	if first := number("first_day"); first != nil {
		m.first = boundary{cut: cutOf(*first, "first_"), Next: list("first_next")}
	}
	if day != "" && failure == nil {
		m.Day, failure = parseDay(day)
	}
	if failure != nil {
		return nil, errors.New("day and end are not as --lots has printed them; restore or remove these columns")
	}
	return m, nil
}

// readBoundary sets s.boundary, if all rows that have a boundary agree in it. A row that was added by hand has none.
func (s *statement) readBoundary() (err error) {
	var day, text string
	for _, row := range s.rows {
		place, ok := s.places["end"]
		if !ok || !strings.HasPrefix(row.cells[place], "stream=") {
			continue
		}
		if text == "" {
			day, text = row.text("day"), row.text("end")
			if s.boundary, err = parseBoundary(day, text); err != nil {
				return s.errorAt(row.line, err)
			}
		}
		if row.text("day") != day || row.text("end") != text || !s.has("day") {
			return s.errorAt(row.line, errors.New("the rows have no single day and end; remove these two columns if "+
				"the file is to count as a custodian's statement"))
		}
	}
	return nil
}

// checkPlaceOfLots refuses printed lots that would be booked on top of their own fills. Their boundary places them only
// in the stream that has printed them, and not in the result of a migration. They have none if all positions are flat,
// or if a condition has selected their period.
func (r *positionsRun) checkPlaceOfLots(ctx context.Context) error {
	const asStatement = "remove its columns day and end if it has none of this stream's fills"
	s := r.statement
	isPlaced := r.rolls() || r.args.has("from") || r.selectsOtherPeriod()
	if !s.printed || !s.has("end") || isPlaced {
		return nil
	}
	if s.boundary == nil {
		if r.start != (cut{}) {
			return nil
		}
		if _, hasFills := r.findFill(ctx, r.holds, nil); !hasFills {
			return nil
		}
		return invalid("--opening does not say where its lots end; give that time as --since, or %s", asStatement)
	}
	end := r.endOfLots(s.boundary.boundary)
	_, hasOwnFills := r.findFill(ctx, query.And(r.holds, query.Lt("ts", end)), nil)
	lacksStart := r.start == (cut{}) && r.view.hasGaps()
	if !hasOwnFills && !lacksStart {
		return nil
	}
	for _, snap := range r.view.Snapshots {
		if slices.ContainsFunc(snap.Dropped(), isGone) {
			end = max(end, snap.GoneUntil(0)+1)
		}
	}
	return invalid("--opening was printed from another stream, so fills could count twice; if it has all fills before "+
		"that time, as after a migration, give --since %s; %s", units.AppendTime(nil, end, r.schema.Unit()), asStatement)
}

// endOfLots returns a time that follows all fills of lots from another stream. A boundary does not name its unit, which
// a migration may have changed, so its day decides that.
func (r *positionsRun) endOfLots(m boundary) int64 {
	const week = 7 * 24 * time.Hour
	if m.Day <= 0 { // they have no fill
		return math.MinInt64
	}
	for _, unit := range []schema.Unit{schema.Nanosecond, schema.Microsecond, schema.Millisecond} {
		if latest := instant(m.Latest, unit); latest.Sub(dateOf(m.Day)).Abs() < week {
			return stamp(latest, r.schema.Unit()) + 1
		}
	}
	return r.midnight(m.cut, 1)
}
