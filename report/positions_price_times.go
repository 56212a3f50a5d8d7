package report

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"time"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// A priceTime says when a mark was made.
type priceTime struct {
	at  time.Time // zero if only the day is known
	day int64     // the trading day that its record or line states, or 0
}

// readPriceTime takes the time or the date from a line of the argument marks. A time of day alone says nothing.
func (r *positionsRun) readPriceTime(symbol, cell string) error {
	if cell == "" || timeOfDay.MatchString(cell) {
		return nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05Z07:00", "2006-01-02T15:04:05", time.DateTime} {
		if at, err := time.ParseInLocation(layout, cell, r.calendar.days().Zone); err == nil {
			r.prices.times[symbol], r.prices.showsTimes = priceTime{at: at}, true
			return nil
		}
	}
	day, isClear := parseMarkDay(cell)
	if !isClear {
		return fmt.Errorf("%.40q is no clear date; write it as in 2026-10-13 or 2026-10-13T16:00:00Z", cell)
	}
	r.prices.times[symbol], r.prices.showsDays = priceTime{day: day}, true
	return nil
}

var timeOfDay = lazyregexp.New(`^\d\d?:\d\d[\d:.]*( ?[A-Za-z]+)?$`)

// parseMarkDay returns the day of a date, if all formats that fit it agree. 10/13/2026 is clear, and 10/12/2026 is not.
func parseMarkDay(text string) (day int64, isClear bool) {
	if day, err := parseDay(text); err == nil {
		return day, true
	}
	days := map[int64]bool{}
	for _, format := range lotDateFormats {
		reader, _ := walltime.NewReader(walltime.Must(format), walltime.Options{Unit: schema.Millisecond, Round: true})
		if ms, err := reader.Read(text, ""); err == nil {
			day = dayOf(instant(ms, schema.Millisecond))
			days[day] = true
		}
	}
	return day, len(days) == 1 && isDay(day)
}

// dropLaterMarks removes the marks of a file that are of a later trading day than the end of the period.
func (r *positionsRun) dropLaterMarks(ctx context.Context) {
	end := r.lastDayOfPeriod(ctx)
	for symbol, t := range r.prices.times {
		if day := r.dayOfPrice(t); end != 0 && day > end {
			r.prices.refused[symbol] = doubtf("the mark is of %s, which is after the period; give that of %s",
				dateOf(day).Format(time.DateOnly), dateOf(end).Format(time.DateOnly))
			delete(r.prices.bySymbol, symbol)
			delete(r.prices.times, symbol)
		}
	}
}

// lastDayOfPeriod returns the trading day in which the period ends, or 0 if the period has no end.
func (r *positionsRun) lastDayOfPeriod(ctx context.Context) int64 {
	if day := r.pricesEnd().Day; day != 0 {
		return day
	}
	last := int64(math.MaxInt64)
	if until, _ := r.args.time("until", r.schema.Unit()); until != nil { // the query has checked it
		last = *until - 1
	}
	if where, err := r.filter(r.fillFilter); err == nil { // likewise
		last = min(last, where.LastTime())
	}
	if _, to := r.bounds(); to < r.view.Snapshots[0].End() {
		if next, err := r.view.Snapshots[0].Get(nil, to); err == nil { // a dropped record has ended no period
			last = min(last, schema.Time(next))
		}
	}
	if last == math.MaxInt64 {
		return 0
	}
	return max(r.dayAt(last).Day, r.lastTradedDay(ctx, last+1)) // a trading day may begin on the evening before
}

// pricesEnd returns the end of the period in trading days, which a condition such as day == 20261013 may give too.
func (r *positionsRun) pricesEnd() cut {
	field, _ := r.schema.Member(r.dayField())
	if r.end.Day != 0 || !slices.Contains(r.where.pred.Fields(), r.dayField()) {
		return r.end
	}
	all, err := r.filter(r.where.pred)
	if err != nil {
		return r.end
	}
	onDay, _, _ := all.Split(field.Name)
	days, err := r.filter(onDay)
	rec := make([]byte, r.schema.Width())
	selects := func(day int64) bool {
		binary.LittleEndian.PutUint32(field.Bytes(rec), uint32(day))
		return days.Match(rec)
	}
	if err != nil || selects(lastDay) {
		return r.end
	}
	for date := dateOf(lastDay); dayOf(date) > firstDay; date = date.Add(-dayLength) {
		if selects(dayOf(date)) {
			return cut{Day: dayOf(date), calendar: r.calendar}
		}
	}
	return r.end
}

// eveningBefore returns the time of the first fill that belongs to a trading day although its date has not begun. That
// stands for the day's start where a mark has no day, and the user has not stated one.
func (r *positionsRun) eveningBefore(ctx context.Context, day int64) (time.Time, bool) {
	if r.dayField() == "" || r.args.has("offset") || r.calendar.Offset != 0 {
		return time.Time{}, false
	}
	unit := r.schema.Unit()
	midnight := r.midnight(cut{Day: day, calendar: r.calendar}, 0)
	noon := stamp(instant(midnight, unit).Add(-dayLength/2), unit)
	early := query.And(r.isFill(), query.Between(r.dayField(), day, lastDay), query.Between("ts", noon, midnight-1))
	first, err := r.from(r.view).Seqs(r.bounds()).Where(early).Run(ctx, query.Min("ts"))
	r.refuse(err)
	if err != nil || first.Len() == 0 || first.At(0, 0).IsNull() {
		return time.Time{}, false
	}
	ts, _ := first.At(0, 0).Int64()
	return instant(ts, unit), true
}

// lastTradedDay returns the trading day of the latest fill before a time, or 0.
func (r *positionsRun) lastTradedDay(ctx context.Context, until int64) int64 {
	fills := query.And(r.isFill(), query.Lt("ts", until))
	_, stored, found := r.findLast(ctx, fills, "ts")
	if !found {
		return 0
	}
	aggs := []query.Agg{query.Max("ts")}
	if r.dayField() != "" {
		aggs = append(aggs, query.Max(r.dayField()))
	}
	ts, _ := stored.Int64()
	const lateness = 7 // days by which the last stored fill may follow one of a later trading day
	recent := query.And(fills, query.Ge("ts", r.midnight(r.dayAt(ts), -lateness)))
	latest, err := r.from(r.view).Seqs(r.bounds()).Where(recent).Run(ctx, aggs...)
	r.refuse(err)
	if err != nil || latest.Len() == 0 {
		return 0
	}
	if day, _ := latest.At(0, len(aggs)-1).Int64(); len(aggs) > 1 && isDay(day) {
		return day
	}
	ts, _ = latest.At(0, 0).Int64()
	return r.dayAt(ts).Day
}

func (r *positionsRun) dayOfPrice(t priceTime) int64 {
	if t.day != 0 {
		return t.day
	}
	return r.dayAt(stamp(t.at, r.schema.Unit())).Day
}

// noteOldMarks names the open positions whose mark is of an earlier trading day than the end of the period. Without
// such an end, the newest fill or mark gives the day.
func (r *positionsRun) noteOldMarks(ctx context.Context, list iter.Seq[query.Position]) {
	const examples = 20
	if len(r.prices.times) == 0 {
		return
	}
	day := r.pricesEnd().Day
	if day == 0 {
		until, _ := r.args.time("until", r.schema.Unit()) // the query has checked it
		day = r.lastTradedDay(ctx, *cmp.Or(until, new(int64(math.MaxInt64))))
		for _, t := range r.prices.times {
			day = max(day, r.dayOfPrice(t))
		}
	}
	evening, hasEvening := r.eveningBefore(ctx, day)
	old := map[string]bool{}
	for p := range list {
		symbol := r.names.symbol(p)
		t, isKnown := r.prices.times[symbol]
		isOfEvening := t.day == 0 && hasEvening && !t.at.Before(evening)
		if isKnown && p.Quantity.Rat().Sign() != 0 && !isOfEvening && r.dayOfPrice(t) < day {
			old[symbol] = true
		}
	}
	if names := slices.Sorted(maps.Keys(old)); len(names) > 0 {
		r.note("symbols whose mark is from an earlier trading day than %s: %d, such as %.60q",
			dateOf(day).Format(time.DateOnly), len(names), names[:min(examples, len(names))])
	}
}

// addPriceTime adds the cell mark_ts.
func (r *positionsRun) addPriceTime(p *printing.Results, position query.Position) {
	if at := r.prices.times[r.names.symbol(position)].at; at.IsZero() {
		p.Row.Empty()
	} else {
		p.Time(stamp(at, r.schema.Unit()))
	}
}

// addPriceDay adds the cell mark_day.
func (r *positionsRun) addPriceDay(p *printing.Results, position query.Position) {
	if day := r.prices.times[r.names.symbol(position)].day; day == 0 {
		p.Row.Empty()
	} else {
		p.Row.Text(dateOf(day).Format(time.DateOnly))
	}
}
