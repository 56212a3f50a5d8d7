package report

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A request is parsed once, and is constant afterwards. No step searches or rewrites its text: each asks the parsed
// filter and aggregates what they read, and keeps what it derives in values of its own.

// withDefaults returns the arguments of a request with the defaults of the others, and with the zone in each condition.
func (d Definition) withDefaults(given Args) (_ Args, err error) {
	args := Args{}
	for _, p := range d.accepted() {
		switch {
		case !given.has(p.Name):
			args[p.Name] = p.Default
		case p.isCondition():
			if args[p.Name], err = given.inZone(p.Name); err != nil {
				return nil, err
			}
		default:
			args[p.Name] = given[p.Name]
		}
	}
	return args, nil
}

// A period is a range of sequence numbers and times.
type period struct {
	from, to       stream.Seq
	hasFrom, hasTo bool
	since, until   *int64
}

// period returns that of the arguments from, to, since and until.
func (a Args) period(unit schema.Unit) (p period, err error) {
	p = period{from: stream.Seq(a.number("from")), to: math.MaxUint64, hasFrom: a.has("from"), hasTo: a.has("to")}
	if p.hasTo {
		p.to = max(p.from, stream.Seq(a.number("to")))
	}
	if p.since, err = a.time("since", unit); err == nil {
		p.until, err = a.time("until", unit)
	}
	return p, err
}

// inTimes adds the range of times to a condition.
func (p period) inTimes(holds query.Pred) query.Pred {
	return Condition{Since: p.since, Until: p.until}.inTimes(holds)
}

// setPeriod makes the query read another period than it was asked for, as positions do to carry earlier fills in.
func (x *execution) setPeriod(p period) {
	x.period = p
	x.own.From, x.own.To = p.from, p.to
}

// bounds returns the sequence numbers of the period.
func (x *execution) bounds() (from, to stream.Seq) { return x.period.from, x.period.to }

// A following query may compute a round for each record, and its filter may have a list of 100,000 values. So it keeps
// a long filter for as long as nothing has changed that the parser has looked at.

const longCondition = 4 << 10 // bytes; parsing a shorter one costs little beside the round itself

// A parsedFilter is the argument where, with the strings that one view of the stream has.
type parsedFilter struct {
	pred      query.Pred
	isCurrent bool
	isChecked bool              // in the first round
	basis     map[string]string // see filterBasis
}

// parseWhere returns the request's filter. It parses and checks the text when it is first needed.
func (x *execution) parseWhere(ctx context.Context) (query.Pred, error) {
	f := &x.where
	if f.isCurrent {
		return f.pred, nil
	}
	basis := x.filterBasis(ctx) // first, so that a string that arrives meanwhile changes the next one
	if !f.fits(basis) {
		pred, err := Condition{Where: x.filterText}.bind(x.scope(ctx))
		if err != nil {
			return pred, err
		}
		f.pred, f.basis = pred, basis
	}
	f.isCurrent = true
	if f.isChecked {
		return f.pred, nil
	}
	f.isChecked = true
	return f.pred, x.checkFilter(ctx, f.pred)
}

// fits reports whether the filter means what it meant when it was parsed.
func (f *parsedFilter) fits(basis map[string]string) bool {
	differs := func(field string) bool { return basis[field] != f.basis[field] }
	return basis != nil && f.basis != nil && !differs("") && !slices.ContainsFunc(f.pred.Fields(), differs)
}

// filterBasis describes what the meaning of the filter depends on: the strings of each field, and under "" the schema,
// the meanings and the writers, of which another may have other codes. It is nil if the filter is not to be kept.
func (x *execution) filterBasis(ctx context.Context) map[string]string {
	if len(x.filterText) < longCondition || !x.args.flag("follow") {
		return nil
	}
	d, err := x.source.Dictionary(ctx)
	if err != nil { // the parser reports it if it needs a string
		return nil
	}
	basis := map[string]string{"": fmt.Sprintln(x.own.Revision(), x.schema)}
	for _, snap := range x.view.Snapshots {
		end := snap.Position(snap.End())
		basis[""] += fmt.Sprintln(end.Lineage, end.Session)
	}
	for _, m := range x.schema.Members() {
		basis[m.Name] = fmt.Sprint(d.Has(m.Name), d.Len(m.Name))
	}
	return basis
}

// checkFilter refuses a filter whose times or words cannot mean what they say.
func (x *execution) checkFilter(ctx context.Context, where query.Pred) error {
	if len(x.filterText) < longCondition { // a longer one was not typed
		if err := x.checkTimes(ctx, where, x.view); err != nil {
			return err
		}
	}
	return x.own.CheckWords(ctx, where.Words(), x.selected(where).Records, fills.AllRecords)
}

// selected returns what a filter and the period select.
func (x *execution) selected(where query.Pred) fills.Selection {
	if x.joined != nil && fills.NamesJoined(where) {
		return fills.Selection{Filter: where, Records: x.period.inTimes(query.And())}
	}
	return fills.Selection{Filter: where, Records: x.period.inTimes(where)}
}

// selection returns a query over the records that the filter and the period select. Once the query has taken its
// fills, those are only the fills.
func (x *execution) selection(ctx context.Context) (*query.Query, error) {
	if x.period.hasFrom || x.period.hasTo {
		if err := x.view.CheckSequenceRange(); err != nil {
			return nil, err
		}
	}
	where, err := x.parseWhere(ctx)
	if err != nil {
		return nil, err
	}
	x.holds = x.period.inTimes(x.onlyFills(where))
	return x.from(x.view).Seqs(x.bounds()).Where(x.holds), nil
}

// testable returns the selection's condition, unless that names the joined stream and so cannot be tested alone.
func (x *execution) testable() query.Pred {
	if x.joined != nil && fills.NamesJoined(x.where.pred) {
		return x.period.inTimes(x.onlyFills(query.And()))
	}
	return x.holds
}
