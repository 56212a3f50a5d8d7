package report

import (
	"context"
	"encoding/binary"
	"iter"
	"maps"
	"slices"
	"time"

	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
)

// A priceTime says when a mark was made.
type priceTime struct {
	at  time.Time // zero if only the day is known
	day int64     // the trading day that its record or line states, or 0
}

// readPriceTime takes the time or the date from a line of the argument marks. It reports whether the cell is readable.
func (r *positionsRun) readPriceTime(symbol, cell string) bool {
	if day, err := parseDay(cell); err == nil {
		r.prices.times[symbol] = priceTime{day: day}
		return true
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05Z07:00", "2006-01-02T15:04:05", time.DateTime} {
		if at, err := time.ParseInLocation(layout, cell, r.calendar.days().Zone); err == nil {
			r.prices.times[symbol], r.prices.showsTimes = priceTime{at: at}, true
			return true
		}
	}
	return cell == ""
}

// pricesEnd returns the end of the period in trading days, which a condition such as day == 20261013 may give too.
func (r *positionsRun) pricesEnd(ctx context.Context) cut {
	field, _ := r.schema.Member(r.dayField())
	if r.end.Day != 0 || !mentions(r.args["where"], r.dayField()) {
		return r.end
	}
	where, err := r.parseWhere(ctx)
	if err != nil { // the query reports it
		return r.end
	}
	all, err := r.filter(where)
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
	if err != nil || first.Len() == 0 || first.At(0, 0).IsNull() {
		return time.Time{}, false
	}
	ts, _ := first.At(0, 0).Int64()
	return instant(ts, unit), true
}

// lastTradedDay returns the trading day of the period's latest fill, or 0.
func (r *positionsRun) lastTradedDay(ctx context.Context) int64 {
	until, _ := r.args.time("until", r.schema.Unit()) // the query has checked it
	fills := query.And(r.isFill(), r.before(cut{Until: until}))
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
	day := r.pricesEnd(ctx).Day
	if day == 0 {
		day = r.lastTradedDay(ctx)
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
