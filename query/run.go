package query

import (
	"context"
	"errors"
)

// Having keeps the groups for which f holds. It applies before Top. Further calls narrow it more.
func (q *Query) Having(f GroupFilter) *Query {
	if f.n != nil {
		q.having = And(q.having, Pred(f))
	}
	return q
}

// Run scans the records and returns the aggregates: one row without By and
// Every, else a row for each group that has records, by key. It returns early if
// ctx ends.
func (q *Query) Run(ctx context.Context, aggs ...Agg) (*Result, error) {
	ctx = q.sparing(ctx)
	q, err := q.amendedFor(ctx, aggs)
	if err != nil {
		return nil, err
	}
	run := attempt{Query: *q, plain: q.workersMax() == 1 && !q.joinsSets()}
	run.missing = nil // reported once, below
	for {
		mem := q.memory()
		r, err := run.run(ctx, mem, aggs)
		if err == nil {
			q.reportGaps(r)
			return r, nil
		}
		switch mem.Reset(); {
		case err == errSpread:
			run.spread = true
		case err == errUnordered && !run.indexed:
			run.indexed = true
		case errors.Is(err, errManyGroups):
			run.ranks = rankAlways
		case errors.Is(err, errUnranked):
			run.ranks = rankNever
		case needsOneWorker(err) && run.hasKept && !run.keepsNothing:
			run.keepsNothing = true
		case needsOneWorker(err) && !run.plain:
			run.plain, run.indexed = true, false
			run.workers, run.ranks = 1, rankIfSingle // the ranking may have been chosen for lack of memory
		default:
			return nil, err
		}
	}
}

// errParallel means that several workers have failed, whereas a single one might succeed or fail otherwise.
var errParallel = errors.New("query: the work cannot be divided")

// An attempt is a query with what earlier attempts have found out about its records.
type attempt struct {
	Query
	spread  bool // a group is in several snapshots, so first and last go by time
	indexed bool // the joined streams are not in time order
	plain   bool // it has one worker and no shuffle
	ranks   rankingUse

	hasKept, keepsNothing bool // see valueKeeper, whose memory may be what an attempt has lacked
}

func (q *attempt) run(ctx context.Context, mem *Budget, aggs []Agg) (*Result, error) {
	p, err := q.bind(aggs, q.spread)
	if err != nil {
		return nil, err
	}
	if p.join != nil {
		p.join.fitIDs(ctx, &q.Query, p.where, mem)
	}
	if p.mem = mem; q.indexed {
		if err := p.join.buildIndex(ctx, mem); err != nil {
			return nil, err
		}
	}
	if p.mergesJoin() && !q.plain && !p.hasKeyOfWords() {
		p.division = q.divideJoin(ctx, p)
	}
	if q.canRank(p) {
		return q.runTop(ctx, p, len(aggs))
	}
	if !q.keepsNothing && p.join != nil {
		p.keeper = p.newValueKeeper()
		q.hasKept = p.keeper != nil
	}
	return q.runPlan(ctx, p, len(aggs))
}

// runPlan aggregates all groups. The plan's first selected aggregates are the result's columns.
func (q *Query) runPlan(ctx context.Context, p *plan, selected int) (*Result, error) {
	if q.mayDividePeriods(p) {
		if r, err := q.runPeriods(ctx, p, selected); !errors.Is(err, errNoPeriods) {
			return r, err
		}
	}
	if !p.mayDivideGroups() || q.workersMax() == 1 {
		return q.runWhole(ctx, p, selected)
	}
	mem := p.mem
	p.watchesKeys, p.mem = true, mem.Step()
	r, err := q.runWhole(ctx, p, selected)
	if !errors.Is(err, errManyKeys) {
		return r, err
	}
	p.mem.Reset()
	p.watchesKeys, p.mem = false, mem
	if r, err = q.runShards(ctx, p, selected); !errors.Is(err, errManyRecords) {
		return r, err
	}
	return q.runWhole(ctx, p, selected)
}

// runWhole is runPlan with all groups in one table.
func (q *Query) runWhole(ctx context.Context, p *plan, selected int) (*Result, error) {
	g, stats, err := q.execute(ctx, p)
	if err != nil {
		return nil, err
	}
	if err := q.revisit(ctx, g); err != nil {
		return nil, err
	}
	g.table.FreeIndex()
	return q.result(ctx, g, selected, stats)
}

func (q *Query) reportGaps(r *Result) {
	for i := 0; q.missing != nil && i < len(r.Stats.Missing); i++ {
		q.missing(&r.Stats.Missing[i])
	}
	for i := 0; q.join != nil && i < len(r.p.join.gaps); i++ {
		q.join.Right.missing(&r.p.join.gaps[i])
	}
}
