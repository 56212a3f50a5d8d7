package report

import (
	"context"
	"math"

	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
)

// omitCutIntervals leaves out the first intervals of q if they lack some of their records, which retention has dropped
// or the argument since excludes. Such an interval would pass for a whole one. Call it after selection.
func (x *execution) omitCutIntervals(ctx context.Context, q *query.Query) {
	if !x.args.has("every") || x.args.flag("partial") || x.args.has("from") {
		return
	}
	lastLacking, cause := int64(math.MinInt64), "retention has dropped some of their records"
	for i, snap := range x.view.Snapshots {
		if x.view.Start(i) > 0 {
			lastLacking = max(lastLacking, snap.RetainedAfter())
		}
	}
	unit, interval := x.schema.Unit(), x.args.interval()
	since, _ := x.args.time("since", unit) // selection has checked it
	if since != nil && x.startsWithinInterval(ctx, *since) && *since > lastLacking {
		lastLacking, cause = *since, "--since is within the last of them"
	}
	if lastLacking == math.MinInt64 {
		return
	}
	_, end, err := interval.Bounds(lastLacking, unit)
	if err != nil || !hasRecord(ctx, *x.from(x.view).Seqs(x.bounds()).Where(x.testable()), query.Le("ts", end)) {
		return // the query reports a bad interval
	}
	x.holds = query.And(x.holds, query.Gt("ts", end))
	q.Where(query.Gt("ts", end))
	if !x.notedCut {
		x.notedCut = true
		x.noteAs(NoteSummary, "the intervals before %s are left out, because %s; --partial includes them",
			units.AppendTime(nil, end+1, unit), cause)
	}
}

// startsWithinInterval reports whether the argument where selects records of an interval before a time in it.
func (x *execution) startsWithinInterval(ctx context.Context, since int64) bool {
	start, _, err := x.args.interval().Bounds(since, x.schema.Unit())
	if err != nil || start == since {
		return false
	}
	earlier := x.from(x.view).Seqs(x.bounds()).Where(query.And(query.Ge("ts", start), query.Lt("ts", since)))
	if x.args.has("session") {
		session := parsed(x.args["session"], parseHours)
		earlier.Session(session.open, session.closing, x.args.interval().Zone)
	}
	where, err := x.parseWhere(ctx)
	if x.joined != nil && mentions(x.args["where"], x.joined.Name) {
		where = query.And()
	}
	return err == nil && hasRecord(ctx, *earlier, where)
}

// testable returns the selection's condition, unless that names the joined stream and so cannot be tested alone.
func (x *execution) testable() query.Pred {
	if x.joined != nil && mentions(x.args["where"], x.joined.Name) {
		return query.And()
	}
	return x.holds
}
