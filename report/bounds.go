package report

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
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
	text, err := queries.InZone(a[name], zone)
	if err != nil {
		return "", inParam(name, err)
	}
	return text, nil
}

// mayNameTimes reports whether some argument may have a time that tz applies to.
func (a Args) mayNameTimes() bool {
	hasBound := slices.ContainsFunc([]string{"session", "since", "until"}, a.has)
	conditions := a["where"] + a["having"] + a["asof_where"]
	return hasBound || strings.Contains(conditions, "ts") || strings.Contains(a["select"], "if(")
}

// isCondition is false for the list of aggregates, whose text names the columns and so must stay.
func (p Param) isCondition() bool { return p.Type == Expression && p.Name != "select" }

// Doubts returns warnings about a selection that is valid, but probably not what was meant. from and to may be nil.
func (internalAPI) Doubts(ctx context.Context, c Condition, from, to *stream.Seq, v *View, load loader) []string {
	return rangeDoubts(ctx, c, from, to, v, load, scanExamined)
}

// scanExamined is how many of the last records are searched for the warnings of a scan, which may want only a few.
const scanExamined = 1 << 22

// SideDoubts returns the warnings about a condition on the words of a side, a kind or a status.
func (internalAPI) SideDoubts(ctx context.Context, c Condition, source Source, v *View, load loader) (notes []string) {
	x := &execution{source: source, args: Args{"where": c.Where}, request: ctx, view: v, schema: v.Snapshots[0].Schema(),
		strings: map[[16]byte]query.Dictionary{streamOf(v): newLazyNames(ctx, load)}}
	x.noteWords(ctx, scanExamined)
	for _, e := range x.events {
		notes = append(notes, e.Note)
	}
	return notes
}

// timesIn parses a condition if it may name a time. The read itself reports a mistake.
func timesIn(ctx context.Context, text string, v *View, load loader) query.Pred {
	if !strings.Contains(text, "ts") {
		return query.Pred{}
	}
	codes := &lazyDictionary{ctx: ctx, load: load, allowUnknown: true,
		meanings: roles.Resolve(v.Snapshots[0].Versions(), v.Snapshots[0].Schema(), nil, nil)}
	where, _ := query.ParseWhereTexts(v.Snapshots[0].Schema(), text, codes)
	return where
}

func rangeDoubts(ctx context.Context, c Condition, from, to *stream.Seq, v *View, load loader,
	examined uint64) []string {
	var where query.Pred
	if len(c.Where) < longCondition { // a longer one was not typed
		where = timesIn(ctx, c.Where, v, load)
	}
	selected := query.From(v.Snapshots...).Where(query.And(c.inTimes(where), lastRecords(v, examined)))
	if from != nil {
		selected.Where(query.Ge("seq", *from))
	}
	if to != nil {
		selected.Where(query.Lt("seq", *to))
	}
	notes := timeDoubts(ctx, c.inTimes(where), v.Snapshots, hasRecord(ctx, selected))
	switch {
	case c.Since == nil || c.Until == nil:
	case *c.Since == *c.Until:
		notes = append(notes, "the range is empty, because it ends before --until; for a whole day, give the next date there")
	case *c.Since > *c.Until:
		notes = append(notes, "the range is empty, because --since is later than --until; exchange them")
	}
	const far = 1000 // a reader may be ahead of a follower by some records
	switch end := v.Snapshots[0].End(); {
	case from == nil:
	case *from > end && *from-end > max(far, end/10):
		notes = append(notes, fmt.Sprintf("--from is a sequence number, and the stream ends at %d; for a time, give --since",
			end))
	case to != nil && *from > *to:
		notes = append(notes, "the range is empty, because --from is above --to; both are sequence numbers")
	}
	return notes
}

// timeDoubts returns the warnings about the times in a condition. selects reports whether the caller's result has
// a record for which a further condition holds.
func timeDoubts(ctx context.Context, where query.Pred, snapshots []*stream.Snapshot,
	selects func(query.Pred) bool) []string {
	notes := queries.Doubts(ctx, where, snapshots)
	r := roles.Resolve(snapshots[0].Versions(), snapshots[0].Schema(), nil, nil)
	for _, field := range queries.ComparedAbsentTimes(where, r) {
		if selects(query.Eq(field, 0)) {
			notes = append(notes, fmt.Sprintf("some selected records have no %s, which the filter takes for 1970; "+
				"to leave them out, add && %[1]s is not null", field))
		}
	}
	return notes
}

// hasRecord returns a function that reports whether q selects a record for which a further condition holds.
func hasRecord(ctx context.Context, q *query.Query) func(query.Pred) bool {
	return func(further query.Pred) bool {
		search := *q
		for _, err := range search.OnMissing(func(*stream.DroppedError) {}).Where(further).Limit(1).Rows(ctx, "ts") {
			return err == nil // the query itself reports an error
		}
		return false
	}
}

// noteDoubts gives those warnings for a query. Call it before the query changes its arguments.
func (x *execution) noteDoubts(ctx context.Context) {
	c, err := x.args.Condition(x.schema.Unit())
	if err != nil { // the query reports it
		return
	}
	from, to := new(stream.Seq(x.args.number("from"))), new(stream.Seq(x.args.number("to")))
	if !x.args.has("from") {
		from = nil
	}
	if !x.args.has("to") {
		to = nil
	}
	for _, note := range rangeDoubts(ctx, c, from, to, x.view, x.source.Dictionary, math.MaxUint64) {
		x.note("%s", note)
	}
}

// noteJoinedDoubts gives the warnings about times for a condition that names the joined stream, which noteDoubts cannot
// parse. Call it after selection.
func (x *execution) noteJoinedDoubts(ctx context.Context) {
	if x.joined == nil || !mentions(x.args["where"], x.joined.Name) {
		return
	}
	selects := func(further query.Pred) bool { // only aggregates can use a join
		r, err := x.selected().OnMissing(func(*stream.DroppedError) {}).Where(further).Run(ctx, query.Min("seq"))
		return err == nil && r.Len() > 0 && !r.At(0, 0).IsNull()
	}
	for _, note := range timeDoubts(ctx, x.holds, x.view.Snapshots, selects) {
		x.note("%s", note)
	}
}
