package report

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
)

const dayLength = 24 * time.Hour

// A calendar says when trading days begin. As in the rule day-starts of FIX imports, one that begins at noon or later
// has the next date. The zero value has the dates of UTC.
type calendar struct {
	Zone   string        `json:"tz,omitempty"`
	Offset time.Duration `json:"offset,omitempty"`
}

func (c calendar) days() query.Interval {
	return query.Interval{Length: dayLength, Zone: cmp.Or(parsed(c.Zone, units.ParseZone), time.UTC), Offset: c.Offset}
}

// midnight returns the start of the trading day that is some days after that of a cut.
func (x *execution) midnight(c cut, later int) int64 {
	days, unit := c.days(), x.schema.Unit()
	year, month, day := dateOf(c.Day).Date()
	middle := (c.Offset + dayLength/2) % dayLength // which is on the day's own date, and far from both its ends
	within := time.Date(year, month, day+later, int(middle/time.Hour), 0, 0, 0, days.Zone)
	start, _, _ := days.Bounds(within.Unix()*unit.PerSecond(), unit) // readCalendar has checked it
	return start
}

// dayAt returns the cut after the trading day of a time.
func (r *positionsRun) dayAt(ts int64) cut {
	const margin = 2 // days by which it can differ from the date in UTC
	date := time.Unix(ts/r.schema.Unit().PerSecond(), 0).UTC()
	for later := -margin; ; later++ {
		c := cut{Day: dayOf(date.AddDate(0, 0, later)), calendar: r.calendar}
		if later == margin || ts < r.midnight(c, 1) {
			return c
		}
	}
}

// openingCalendars returns all that the opening has, beginning with that of its end.
func (r *positionsRun) openingCalendars() []calendar {
	if r.statement != nil && r.statement.boundary != nil {
		return []calendar{r.statement.boundary.calendar, r.statement.boundary.first.calendar}
	}
	s := cmp.Or(r.saved, new(savedPositions))
	all := []calendar{*cmp.Or(s.Calendar, new(calendar)), cmp.Or(s.End, new(boundary)).calendar}
	for _, o := range cmp.Or(s.Basis, new(positionsBasis)).Chain {
		all = append(all, o.calendar)
	}
	return all
}

// readCalendar takes the calendar from the arguments or else the opening, and sets the cuts of a trading day.
func (r *positionsRun) readCalendar() error {
	all := r.openingCalendars()
	r.calendar = calendar{cmp.Or(r.args["tz"], all[0].Zone), all[0].Offset}
	if r.args.has("offset") {
		r.calendar.Offset = parsed(r.args["offset"], units.ParseDuration)
	}
	if r.calendar.Zone == time.UTC.String() {
		r.calendar.Zone = ""
	}
	for _, c := range append(all, r.calendar) {
		if _, err := units.ParseZone(c.Zone); err != nil {
			return fmt.Errorf("%w cannot be used: %w", ErrState, err)
		}
		if _, _, err := c.days().Bounds(0, r.schema.Unit()); err != nil {
			return inParam("offset", err)
		}
		if c != (calendar{}) {
			r.state.Calendar = &r.calendar
		}
	}
	if r.day == "" {
		return nil
	}
	day, err := parseDay(Args{"day": r.day, "tz": r.calendar.Zone}.dayInZone())
	r.start = cut{Day: dayOf(dateOf(day).AddDate(0, 0, -1)), calendar: r.calendar}
	r.end = cut{Day: day, calendar: r.calendar}
	return err
}

// checkStoredDays refuses the arguments tz and offset if the field day overrules them.
func (r *positionsRun) checkStoredDays(ctx context.Context) error {
	isGiven := r.args.has("tz") || r.args.has("offset")
	if r.end.Day == 0 || r.calendar == (calendar{}) || r.dayField() == "" || !isGiven {
		return nil
	}
	byTime := query.Between("ts", r.midnight(r.end, 0), r.midnight(r.end, 1)-1)
	byField := query.Eq(r.dayField(), r.end.Day)
	differs := query.Or(query.And(byTime, query.Not(byField)), query.And(byField, query.Not(byTime)))
	if seq, found := r.findFill(ctx, query.And(r.fillFilter, r.hasDay(), differs), nil); found {
		return invalid("fills such as record %d have another day in their field %s than by --tz and --offset; leave "+
			"those out, or select by time with --since and --until; a FIX import sets the day by the rule day-starts",
			seq, r.dayField())
	}
	return nil
}

// date returns the day that all rows have in a column, or 0. Of several readings it takes the nearest to a day.
func (s *statement) date(column string, near int64) (day int64) {
	if !s.has(column) || len(s.lots) == 0 {
		return 0
	}
	text := s.lots[0].row.text(column)
	if slices.ContainsFunc(s.lots, func(l statementLot) bool { return l.row.text(column) != text }) {
		return 0
	}
	if day, err := parseDay(text); err == nil {
		return day
	}
	for _, keys := range s.readDates(column) {
		ms, isRead := keys[s.lots[0].row.line]
		date := time.UnixMilli(ms).UTC()
		if isRead && date.Sub(dateOf(near)).Abs() < dateOf(day).Sub(dateOf(near)).Abs() {
			day = dayOf(date)
		}
	}
	return day
}

// isLastClose reports whether only weekends and holidays lie between a date and the last weekday before the period. An
// older date may well be that of the lots, whose later fills the statement includes.
func (r *positionsRun) isLastClose(ctx context.Context, date, weekday cut) bool {
	const longestBreak = 10 * dayLength
	if dateOf(weekday.Day).Sub(dateOf(date.Day)) > longestBreak {
		return false
	}
	_, hasTraded := r.findFill(ctx, query.And(r.after(date), r.before(weekday)), nil)
	return !hasTraded
}

// dateStatement finds the day with which a custodian's statement ends, and refuses to guess it where that matters.
func (r *positionsRun) dateStatement(ctx context.Context) error {
	s, previous := r.statement, r.start
	if s.boundary != nil || r.start == (cut{}) || r.since != nil {
		return nil
	}
	if r.start.Until != nil {
		previous = r.dayAt(*r.start.Until - 1)
	}
	stated := cmp.Or(s.date("asof", previous.Day), s.date("day", previous.Day))
	end := cut{Day: stated, calendar: r.calendar}
	if stated == 0 && s.hasPlainDate() {
		end.Day = s.date("lotdate", previous.Day)
	}
	if stated > previous.Day || (stated == 0 && s.has("asof") && len(s.lots) > 0) {
		return invalid("--opening has no single date before the period; if it has the positions at the start of the " +
			"period, remove the column with its date")
	}
	sinceFriday := map[time.Weekday]int{time.Saturday: 1, time.Sunday: 2}[dateOf(previous.Day).Weekday()]
	weekday := cut{Day: dayOf(dateOf(previous.Day).AddDate(0, 0, -sinceFriday)), calendar: r.calendar}
	isDated := stated != 0
	if !isDated && end.Day <= previous.Day {
		isDated = r.isLastClose(ctx, end, weekday)
	}
	if r.day != "" && isDated {
		s.day = end.Day
	}
	end.Day = cmp.Or(end.Day, weekday.Day)
	seq, found := r.findFill(ctx, query.And(r.fillFilter, r.after(end), r.before(r.start)), nil)
	switch date := dateOf(end.Day).Format(time.DateOnly); {
	case found && s.day == 0:
		return invalid("if --opening ends with %s, fills such as record %d lie between it and the period; give it a "+
			"column as_of with its last day; if that day is before such fills, use --day, which adds them", date, seq)
	case found && stated == 0:
		return invalid("the column date of --opening has %s, and later fills precede the period; give --map as_of=date "+
			"if that is the statement's date, or --map lot_date=date if it is that of the lots", date)
	}
	return nil
}
