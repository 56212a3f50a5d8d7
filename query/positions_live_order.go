package query

import (
	"context"
	"errors"
	"math"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A fillOrderWatch notices a new record with which a timeline may judge the order of equal times in another way.
type fillOrderWatch struct {
	days    []dayCourse // by partition
	isTimed *Filter     // holds for the records that a timeline reads
	latest  int64
	// A set judges a day with one time by the days of its other partitions. isSorted means that none of those can run
	// backwards.
	isSorted bool
}

// read begins with the stored records. amends means that those with the flag of an amendment do not count.
func (w *fillOrderWatch) read(ctx context.Context, q *Query, amends bool) (err error) {
	isTimed := q.bare(q.snapshots()...).trades().pred
	if w.isTimed, err = q.filter(isTimed); err != nil {
		return err
	}
	w.days, w.latest, w.isSorted = nil, math.MinInt64, true
	fields := []string{"ts"}
	if amends {
		fields = append(fields, "flags")
	}
	for _, v := range q.snapshots() {
		day := dayCourse{minute: 60 * q.s.Unit().PerSecond(), day: math.MinInt64}
		stored := func() *Query { return q.bare(v).OnMissing(func(*stream.DroppedError) {}) }
		from, err := w.passSorted(ctx, v, stored().Where(isTimed), &day)
		if err != nil {
			return err
		}
		// Nothing precedes the first day, so it cannot be a step back.
		day.isFresh = from == 0 && v.GoneUntil(0) == math.MinInt64
		err = stored().Where(And(Ge("seq", from), isTimed)).eachRows(ctx, fields, func(rows *Rows) error {
			for i, ts := range rows.Bits(0) {
				if !amends || rows.vals[1][i]&amendmentBits == 0 {
					day.add(ts)
					w.latest = max(w.latest, ts)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		isSorted, _ := TimesSorted(v) // false after an error
		w.days, w.isSorted = append(w.days, day), w.isSorted && isSorted
	}
	return nil
}

// passSorted returns a record before which the last day has no step back. It takes the latest time from the headers.
// The steps forward that the caller does not count only make the view more careful.
func (w *fillOrderWatch) passSorted(ctx context.Context, v *stream.Snapshot, timed *Query,
	day *dayCourse) (stream.Seq, error) {
	const stepsRead = 1024
	from, midnight := v.End(), int64(math.MaxInt64)
	err := timed.Reverse().Limit(stepsRead).eachRows(ctx, []string{"ts"}, func(rows *Rows) error {
		from, midnight = rows.Seq(rows.n-1), min(midnight, day.dayOf(rows.Bits(0)[0])*dayMinutes*day.minute)
		return nil
	})
	if err != nil {
		return 0, err
	}
	previous, before := int64(math.MinInt64), v.Oldest()
	for part, err := range v.Outline(v.Oldest(), v.End()) {
		if errors.Is(err, stream.ErrDropped) {
			continue
		}
		if err != nil {
			return 0, err
		}
		h, isSealed := part.Header()
		if !isSealed || (h.MaxTime >= midnight && (!h.Sorted() || h.MinTime < previous)) {
			from = min(from, before) // the step back may begin in the segment before
		}
		if isSealed {
			w.latest = max(w.latest, h.MaxTime)
		}
		previous, before = h.MaxTime, part.First
	}
	if from <= v.Oldest() {
		return 0, nil
	}
	return from, nil
}

func (w *fillOrderWatch) observe(partition int, record []byte, isImported func() bool) (keepsOrder bool) {
	if !w.isTimed.Match(record) {
		return true
	}
	day, ts := &w.days[partition], schema.Time(record)
	w.isSorted = w.isSorted && (day.day == math.MinInt64 || ts >= day.last)
	runsForward := func() bool {
		mayAskOthers := len(w.days) > 1 && day.isFresh && !w.isSorted
		return day.runsForward() && !mayAskOthers
	}
	ranForward := runsForward()
	day.add(ts)
	w.latest = max(w.latest, ts)
	return ranForward && runsForward() && (day.back == 0 || !isImported())
}

// A dayCourse follows the times of the last day that a timeline would read. While that day has more steps forward than
// back, and no certain stretch, none of its records changes the timeline's verdict on any day. Nor does a later day
// that has only one time so far.
type dayCourse struct {
	minute, day, last int64
	balance           int
	back, longBack    int // since the last step forward
	hasCertainStretch bool
	isFresh           bool // the day has one time, and follows a day that ran forward
}

func (d *dayCourse) runsForward() bool { return d.isFresh || (d.balance > 0 && !d.hasCertainStretch) }

func (d *dayCourse) dayOf(ts int64) int64 { return (&timeline{minute: d.minute}).dayOf(ts) }

func (d *dayCourse) add(ts int64) {
	switch day := d.dayOf(ts); {
	case day != d.day:
		*d = dayCourse{minute: d.minute, day: day, isFresh: day > d.day && d.runsForward()}
	case ts > d.last:
		d.balance, d.back, d.longBack, d.isFresh = d.balance+1, 0, 0, false
	case ts < d.last:
		d.balance, d.back, d.isFresh = d.balance-1, d.back+1, false
		if d.last-ts > d.minute {
			d.longBack++
		}
		d.hasCertainStretch = d.hasCertainStretch || d.back >= certainSteps || d.longBack >= certainLongSteps
	}
	d.last = ts
}
