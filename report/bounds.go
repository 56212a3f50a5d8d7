package report

import (
	"context"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

var zoneParam = Param{Name: "tz", check: parsedBy(units.ParseZone),
	Help: "time `zone` of dates and times, as in America/New_York (UTC)"}

// inZone returns a time or a condition with the offsets of the argument tz.
func (a Args) inZone(name string) (string, error) {
	if !a.has("tz") || !a.has(name) {
		return a[name], nil
	}
	zone, err := units.ParseZone(a["tz"])
	if err != nil {
		return "", inParam("tz", err)
	}
	text, err := query.InZone(a[name], zone)
	if err != nil {
		return "", inParam(name, err)
	}
	return text, nil
}

// isCondition is false for the list of aggregates, whose text names the columns and so must stay.
func (p Param) isCondition() bool { return p.Type == Expression && p.Name != "select" }

// CheckScan refuses a scan whose condition cannot mean what it says, and returns the notes about its range. from and
// to may be nil.
func (c Condition) CheckScan(ctx context.Context, from, to *stream.Seq, source Source, v *View,
	load loader) (notes []string, _ error) {
	const examined = 1 << 22 // of the last records, because a scan may want only a few
	x := &execution{source: source, args: Args{"where": c.Where}, request: ctx, view: v, schema: v.Snapshots[0].Schema(),
		strings: map[[16]byte]query.Dictionary{streamOf(v): newLazyNames(ctx, load)}}
	err := x.checkSelection(ctx, c, from, to, load)
	if err == nil {
		err = x.checkWords(ctx, examined)
	}
	if misread := x.checkTimes(ctx, c.inTimes(query.And()), v); misread != nil { // a program may mean a small number
		notes = append(notes, misread.Error())
	}
	for _, e := range x.events {
		notes = append(notes, e.Note)
	}
	return notes, err
}

// timesIn parses a condition if it may name a time. The read itself reports a mistake.
func timesIn(ctx context.Context, text string, v *View, load loader) query.Pred {
	if !strings.Contains(text, "ts") {
		return query.Pred{}
	}
	return parseLeniently(ctx, text, v, load)
}

// parseLeniently parses a condition whose strings may be unknown. One with a mistake selects all records.
func parseLeniently(ctx context.Context, text string, v *View, load loader) query.Pred {
	if text == "" {
		return query.Pred{}
	}
	codes := &lazyDictionary{ctx: ctx, load: load, allowUnknown: true,
		meanings: roles.Resolve(v.Snapshots[0].Versions(), v.Snapshots[0].Schema(), nil, nil)}
	where, _ := query.ParseWhereTexts(v.Snapshots[0].Schema(), text, codes)
	return where
}

// checkRange is checkSelection for a query. Call it before the query changes its arguments.
func (x *execution) checkRange(ctx context.Context) error {
	c, err := x.args.Condition(x.schema.Unit())
	if err != nil {
		return err
	}
	var from, to *stream.Seq
	if x.args.has("from") {
		from = new(stream.Seq(x.args.number("from")))
	}
	if x.args.has("to") {
		to = new(stream.Seq(x.args.number("to")))
	}
	if err := x.checkTimes(ctx, c.inTimes(query.And()), x.view); err != nil {
		return err
	}
	return x.checkSelection(ctx, c, from, to, x.source.Dictionary)
}

// checkSelection checks the times of a condition, and tells why a range is empty.
func (x *execution) checkSelection(ctx context.Context, c Condition, from, to *stream.Seq, load loader) error {
	if len(c.Where) < longCondition { // a longer one was not typed
		if err := x.checkTimes(ctx, timesIn(ctx, c.Where, x.view, load), x.view); err != nil {
			return err
		}
	}
	switch {
	case c.Since == nil || c.Until == nil:
	case *c.Since == *c.Until:
		x.note("the range is empty, because it ends before --until; for a whole day, give the next date there")
	case *c.Since > *c.Until:
		x.note("the range is empty, because --since is later than --until; exchange them")
	}
	const far = 1000 // a reader may be ahead of a follower by some records
	switch end := x.view.Snapshots[0].End(); {
	case from == nil:
	case *from > end && *from-end > max(far, end/10):
		x.note("--from is a sequence number, and the stream ends at %d; for a time, give --since", end)
	case to != nil && *from > *to:
		x.note("the range is empty, because --from is above --to; both are sequence numbers")
	}
	return nil
}

// checkTimes refuses a condition on the records of v that has a number in place of a date, and explains its dates.
func (x *execution) checkTimes(ctx context.Context, where query.Pred, v *View) error {
	notes, err := query.CheckTimes(ctx, where, v.Snapshots)
	if err != nil {
		return invalid("%s", bare(err))
	}
	for _, note := range notes {
		x.note("%s", note)
	}
	return nil
}
