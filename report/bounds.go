package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/fills"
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
	load loader) (notes []string, err error) {
	const examined = 1 << 22                           // of the last records, because a scan may want only a few
	if c.Where != "" && len(c.Where) < longCondition { // a longer one was not typed
		first := v.Snapshots[0]
		s := fills.Open(v.Snapshots, roles.Resolve(first.Versions(), first.Schema(), fills.LoadLazily(ctx, load), nil),
			fills.Request{IsImported: func() bool { return isImported(ctx, source) },
				OnNote: func(text string) { notes = append(notes, text) }})
		where := parseLeniently(ctx, c.Where, v, load)
		if notes, err = query.CheckTimes(ctx, where, v.Snapshots); err == nil {
			err = s.CheckWords(ctx, where.Words(), where, examined)
		}
	}
	if errors.Is(err, query.ErrInvalid) {
		err = invalid("%s", bare(err))
	}
	p := period{since: c.Since, until: c.Until, hasFrom: from != nil, hasTo: to != nil}
	p.from, p.to = *cmp.Or(from, new(stream.Seq)), *cmp.Or(to, new(stream.Seq))
	dates, misread := query.CheckTimes(ctx, p.inTimes(query.And()), v.Snapshots)
	if misread != nil { // a program may mean a small number
		dates = append(dates, bare(misread))
	}
	return slices.Concat(notes, p.explainEmpty(v), dates), err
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

// checkPeriod checks the times of the request's period, and tells why it is empty.
func (x *execution) checkPeriod(ctx context.Context) error {
	if x.kept.isCarrying { // its time is that of a record
		return nil
	}
	if err := x.checkTimes(ctx, x.period.inTimes(query.And()), x.view); err != nil {
		return err
	}
	asked := x.period
	asked.to = stream.Seq(x.args.number("to")) // which may be below from
	for _, note := range asked.explainEmpty(x.view) {
		x.note("%s", note)
	}
	return nil
}

// explainEmpty returns the reasons for which a period selects nothing.
func (p period) explainEmpty(v *View) (notes []string) {
	switch {
	case p.since == nil || p.until == nil:
	case *p.since == *p.until:
		notes = append(notes,
			"the range is empty, because it ends before --until; for a whole day, give the next date there")
	case *p.since > *p.until:
		notes = append(notes, "the range is empty, because --since is later than --until; exchange them")
	}
	const far = 1000 // a reader may be ahead of a follower by some records
	switch end := v.Snapshots[0].End(); {
	case !p.hasFrom:
	case p.from > end && p.from-end > max(far, end/10):
		notes = append(notes,
			fmt.Sprintf("--from is a sequence number, and the stream ends at %d; for a time, give --since", end))
	case p.hasTo && p.from > p.to:
		notes = append(notes, "the range is empty, because --from is above --to; both are sequence numbers")
	}
	return notes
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
