package report

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// omitCutIntervals leaves out the first intervals of q if they lack some of their records, which retention has dropped
// or the argument since excludes. Such an interval would pass for a whole one. Call it after selection.
func (x *execution) omitCutIntervals(ctx context.Context, q *query.Query) {
	if c, ok := findCut(ctx, x); ok {
		c.omit(ctx, x, q)
	}
}

// An intervalCut says that the intervals up to some time lack records.
type intervalCut struct {
	lastLacking int64 // a time in the last of them
	cause       string
}

// omitsCutIntervals is false with the argument from, which says itself where the first interval begins.
func (x *execution) omitsCutIntervals() bool {
	return x.args.has("every") && !x.args.flag("partial") && !x.args.has("from")
}

func findCut(ctx context.Context, x *execution) (c intervalCut, ok bool) {
	if !x.omitsCutIntervals() {
		return c, false
	}
	c = intervalCut{lastLacking: latestDropped(x), cause: "retention has dropped some of their records"}
	since := x.period.since
	isLater := since != nil && *since > c.lastLacking
	if isLater && x.startsWithinInterval(ctx, *since) {
		c = intervalCut{lastLacking: *since, cause: "--since is within the last of them"}
	}
	return c, c.lastLacking != math.MinInt64
}

// latestDropped returns the latest ts of the dropped records that a query passes, or math.MinInt64.
func latestDropped(x *execution) int64 {
	first, _ := x.holds.FirstTime(x.schema)
	boundsSeqs := x.holds.Seqs().IsBounded || x.args.has("from") || x.args.has("to")
	isFromStart := first == math.MinInt64 && !boundsSeqs
	latest := int64(math.MinInt64)
	for _, snap := range x.view.Snapshots {
		gaps := snap.Dropped()
		// A query from the start also passes what has expired in the bucket, and the gaps after stray times.
		passesMore := len(snap.Tiered()) > 0 ||
			slices.ContainsFunc(gaps, func(d stream.DroppedError) bool { return snap.FollowsStrayTimes(&d) })
		if isFromStart && passesMore {
			latest = max(latest, snap.GoneUntil(0))
		}
		latest = max(latest, snap.RetainedAfter())
	}
	return latest
}

// omit leaves the cut intervals out of q. If q has records in them, it returns the start of the next interval.
func (c intervalCut) omit(ctx context.Context, x *execution, q *query.Query) (next int64, ok bool) {
	unit := x.schema.Unit()
	_, end, err := x.args.interval().Bounds(c.lastLacking, unit)
	if err != nil || !x.hasRecord(ctx, *x.from(x.view).Seqs(x.bounds()).Where(x.testable()), query.Le("ts", end)) {
		return 0, false // the query reports a bad interval
	}
	x.holds = query.And(x.holds, query.Gt("ts", end))
	q.Where(query.Gt("ts", end))
	if !x.notedCut {
		x.notedCut = true
		x.noteAs(NoteSummary, "the intervals before %s are left out, because %s; --partial includes them",
			units.AppendTime(nil, end+1, unit), c.cause)
	}
	return end + 1, true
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
	where := x.where.pred
	if fills.NamesJoined(where) {
		where = query.And()
	}
	return x.hasRecord(ctx, *earlier, x.onlyFills(where))
}
