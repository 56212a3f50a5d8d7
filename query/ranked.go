package query

import (
	"context"
	"errors"
	"math"
	"slices"

	"example.com/ledger/stream"
)

// Top needs a table of all groups only in general. Where no group's aggregate can exceed its largest value, the
// query takes two passes instead. A ranking finds the groups with the largest values, and an ordinary scan
// aggregates only those. The result is final if its last row ranks before every group that was left out.

var (
	// errManyGroups means that a query has so many groups that a ranking is faster than a table of them.
	errManyGroups = errors.New("query: too many groups for one pass")
	// errUnranked means that a group which the ranking left out may belong to the result.
	errUnranked = errors.New("query: the ranking has not found all rows")
)

const (
	// rankedGroups is the number of groups, and rankedPerRow that for each row, from which a ranking is faster.
	rankedGroups = 1 << 16
	rankedPerRow = 64
	// spareGroups are ranked in addition if some groups may not become rows.
	spareGroups = 4096
)

// A rankingUse says when an attempt uses a ranking.
type rankingUse uint8

const (
	rankIfSingle rankingUse = iota // at once for single records, and otherwise if there turn out to be many groups
	rankAlways
	rankNever
)

// adds reports whether the aggregate is a sum.
func (a *boundAgg) adds() bool { return a.fn == fnSum || a.fn == fnNotional }

// bySeq reports whether a group has at most one record of each snapshot.
func (p *plan) bySeq() bool {
	return slices.ContainsFunc(p.keys, func(k column) bool { return k.id == colSeq })
}

// skipsByRank reports whether a pass may read parts in any order, or not at all. A join needs them in order, and
// counts the records without a match.
func (p *plan) skipsByRank() bool { return p.ranking != nil && p.join == nil }

// canRank reports whether a ranking is likely to find the rows of the query.
func (q *attempt) canRank(p *plan) bool {
	if q.top == 0 || q.top > math.MaxInt32/rankedPerRow || q.ranks == rankNever {
		return false
	}
	if len(p.keys) == 0 || p.cut != nil || q.groups < math.MaxInt32 { // MaxGroups needs them all counted
		return false
	}
	a := &p.aggs[q.topBy]
	if a.argument == nil || a.argument.max > wideMax {
		return false
	}
	if !p.bySeq() {
		// Whether first and last go by time depends on all groups: see errSpread.
		return a.fn == fnMax && p.having == nil && (q.several == nil || !p.ordered())
	}
	switch a.fn {
	case fnMin, fnMax, fnFirst, fnLast, fnEarliest, fnLatest, fnAvg, fnMedian, fnQuantile:
		return true
	}
	return a.adds() && q.several == nil
}

// runTop runs a query that canRank.
func (q *attempt) runTop(ctx context.Context, p *plan, selected int) (*Result, error) {
	if q.ranks == rankAlways || p.bySeq() {
		return q.runRanked(ctx, p, selected)
	}
	p.limit = max(rankedGroups, rankedPerRow*q.top)
	r, err := q.runPlan(ctx, p, selected)
	if errors.Is(err, ErrTooMany) || errors.Is(err, errParallel) {
		return nil, errManyGroups
	}
	return r, err
}

func (q *attempt) runRanked(ctx context.Context, p *plan, selected int) (*Result, error) {
	a, size := &p.aggs[q.topBy], q.top
	if p.having != nil || q.several != nil && a.fn != fnMax {
		size += spareGroups
	}
	best := newRanking(p, a, size)
	stats, err := q.rank(ctx, *p, best)
	if err != nil {
		return nil, err
	}
	p.where = combine(opAnd, []*tree{p.where, best.condition()})
	best.mem.Reset()
	r, err := q.runPlan(ctx, p, selected)
	if err != nil {
		return nil, err
	}
	if !r.endsBefore(best.last, q.top, q.topBy) {
		return nil, errUnranked
	}
	r.Stats = stats
	return r, nil
}

func covers(outer, inner stream.DroppedError) bool {
	return outer.Reason == inner.Reason && outer.From <= inner.From && inner.To <= outer.To
}

// rank is the first pass. It has one worker, so that every part meets the best values of all earlier ones.
func (q *attempt) rank(ctx context.Context, p plan, best *ranking) (Stats, error) {
	p.general, p.ranking, p.division = true, best, q.joinPass(p.division, 1)
	p.cols = best.term.columns(p.groupColumns())
	p.mem = p.mem.Step()
	defer p.mem.Reset()
	one := q.Query
	one.workers = 1
	_, stats, err := one.execute(ctx, &p)
	if err != nil {
		return stats, err
	}
	return stats, best.prune()
}

// endsBefore reports whether the result has n rows that rank no later than last, by aggregate k. It is also true
// if the ranking has left out no group.
func (r *Result) endsBefore(last rank, n, k int) bool {
	if last.key == nil {
		return true
	}
	if r.Len() < n {
		return false
	}
	a, group := &r.p.aggs[k], r.rows[n-1]
	var bound Value
	if last.value != lowest {
		bound = intValue(last.value, a.scale)
		bound.den = a.divisor
	}
	if c := a.value(r.g, group).Cmp(bound); c != 0 {
		return c > 0
	}
	key := slices.Clone(r.g.table.Key(group)) // in which result has already reversed the bytes of IDs
	for c, column := range r.p.keys {
		key[c] = order(key[c], column.kind.Signed())
	}
	return slices.Compare(key, last.key) <= 0
}
