package report

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A trading day is a number such as 20261013. A record without one counts for the day of its ts in a calendar.
const firstDay, lastDay = 1900_01_01, 2200_01_01

// A cut divides the fills into earlier and later ones. With the zero value, all are earlier.
type cut struct {
	Day      int64  `json:"day,omitempty"`   // the last day of the earlier ones
	Until    *int64 `json:"until,omitempty"` // the first ts of the later ones; it overrides Day
	calendar        // of Day
}

// beforeAll is the cut of positions that start flat.
var beforeAll = cut{Day: -1}

func isDay(n int64) bool { return n >= firstDay && n <= lastDay }

func instant(ts int64, unit schema.Unit) time.Time {
	perSecond := unit.PerSecond()
	return time.Unix(ts/perSecond, ts%perSecond*(int64(time.Second)/perSecond)).UTC()
}

// stamp is the inverse of instant. It cuts off what the unit cannot hold.
func stamp(t time.Time, unit schema.Unit) int64 {
	perSecond := unit.PerSecond()
	return t.Unix()*perSecond + int64(t.Nanosecond())/(int64(time.Second)/perSecond)
}

func dayOf(t time.Time) int64 { return int64(t.Year()*10000 + int(t.Month())*100 + t.Day()) }

func dateOf(day int64) time.Time {
	return time.Date(int(day/10000), time.Month(day/100%100), int(day%100), 0, 0, 0, 0, time.UTC)
}

// dayInZone returns the argument day, with a date in place of a word such as today.
func (a Args) dayInZone() string {
	start, _ := query.InZone(a["day"], cmp.Or(parsed(a["tz"], units.ParseZone), time.UTC))
	if date, _, found := strings.Cut(start, "T"); found && !strings.ContainsAny(a["day"], "-:") {
		return date
	}
	return a["day"]
}

func checkDay(text string) error {
	_, err := parseDay(Args{"day": text}.dayInZone())
	return err
}

func parseDay(text string) (int64, error) {
	for _, layout := range []string{time.DateOnly, "20060102"} {
		if t, err := time.Parse(layout, text); err == nil && dayOf(t) > firstDay && dayOf(t) < lastDay {
			return dayOf(t), nil
		}
	}
	return 0, errors.New("want a date between the years 1900 and 2200, as in 2026-10-13")
}

// dayField returns the name of the field with the trading day, or "".
func (x *execution) dayField() string {
	m, ok := x.view.Snapshots[0].Versions().Member(x.schema, "day")
	if !ok || m.Kind.IsID() || m.Kind.Size() < 4 || m.Scale > 0 {
		return ""
	}
	return m.Name
}

func (x *execution) hasDay() query.Pred {
	if x.dayField() == "" {
		return query.Or()
	}
	return x.own.Known(x.dayField(), query.Between(x.dayField(), firstDay, lastDay))
}

// before holds for the earlier fills of a cut.
func (x *execution) before(c cut) query.Pred {
	switch {
	case c.Until != nil:
		return query.Lt("ts", *c.Until)
	case c.Day == 0:
		return query.And()
	case c == beforeAll:
		return query.Or()
	}
	byDate := query.And(query.Not(x.hasDay()), query.Lt("ts", x.midnight(c, 1)))
	if x.dayField() == "" {
		return byDate
	}
	return query.Or(x.own.Known(x.dayField(), query.Between(x.dayField(), firstDay, c.Day)), byDate)
}

func (x *execution) after(c cut) query.Pred { return query.Not(x.before(c)) }

// takeDayCondition moves the term day == N from the filter to r.day, if positions are carried in.
func (r *positionsRun) takeDayCondition(ctx context.Context) error {
	if !r.args.flag("carry") || r.period.since != nil || r.day != "" {
		return nil
	}
	scope, codes := r.scope(ctx)
	codes.allowUnknown, codes.onUnknown = true, nil // the opening may have more strings, and is read later
	where, err := Condition{Where: r.filterText}.bind(scope, codes)
	if err != nil {
		return err
	}
	var found bool
	if r.day, r.filterText, found = query.CutEquality(where, r.filterText, r.dayField()); !found {
		return invalid(carryNeedsPeriod)
	}
	if _, err := parseDay(r.day); err != nil {
		return inParam("where", err)
	}
	withDay := maps.Clone(r.args)
	withDay["day"] = r.day
	return checkPositionArgs(withDay)
}

const carryNeedsPeriod = "--carry needs --since, the start of the period, or a day as in --where 'day == 20261013'"

// noteCutDay warns if a period begins at midnight, and the trading day of that date does not. since may be nil.
func (r *positionsRun) noteCutDay(ctx context.Context, since *int64) {
	if since == nil || r.dayField() == "" || *since != r.midnight(r.dayAt(*since), 0) {
		return
	}
	const week = 7
	field, c := r.dayField(), r.dayAt(*since)
	day := c.Day
	early := query.And(query.Between("ts", r.midnight(c, -week), *since-1), query.Ge(field, day))
	late := query.And(query.Between("ts", *since, r.midnight(c, week)), query.Lt(field, day))
	if seq, found := r.findFill(ctx, query.And(r.fillFilter, r.hasDay(), query.Or(early, late)), nil); found {
		r.note("--since cuts a trading day, as record %d shows; give --day %s instead, which selects as "+
			"--where '%s == %d' does", seq, dateOf(day).Format(time.DateOnly), field, day)
	}
}

// findFill returns a stored fill for which p holds. from has the first record to search in each partition, or is nil.
func (r *positionsRun) findFill(ctx context.Context, p query.Pred, from []stream.Seq) (stream.Seq, bool) {
	_, to := r.bounds()
	for i, snap := range r.view.Snapshots {
		wanted := query.And(p, r.isFill(), query.Ge("seq", seqAt(from, i)), query.Lt("seq", to))
		if seq, found := r.lastOriginal(ctx, snap, wanted); found {
			return seq, true
		}
	}
	return 0, false
}

// seqAt returns 0 for a partition that is newer than a list.
func seqAt(list []stream.Seq, partition int) stream.Seq {
	if partition >= len(list) {
		return 0
	}
	return list[partition]
}

// dayText returns a day as a cell, which is empty for none.
func dayText(day int64) string {
	if day <= 0 {
		return ""
	}
	return strconv.FormatInt(day, 10)
}
