package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"sync/atomic"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/schema"
)

// A query with intervals and keys can have millions of groups, of which Having or Top keeps a few. No group has records
// in two intervals, so such a query is divided into periods of whole intervals. A worker finishes one period after
// another in the same small table, which stays in its cache, and keeps only the rows of the result.
//
// The records need not be in the order of time. A part is scanned once for each period that its times overlap, and
// the query is divided in another way if that would be too often.

const (
	// periodsPerWorker evens out periods of different sizes.
	periodsPerWorker = 4
	// scansPerRecord limits how many periods scan the average record.
	scansPerRecord = 2
	// searchedRecords is what a visit to a sorted part costs, in records. A search finds the period's records there.
	searchedRecords = 64
	// periodsBudgetShare is the part of the budget for the periods. A query that needs more starts again in another
	// way, so the share is small enough that a query which is too large still fails soon.
	periodsBudgetShare = 8
)

// errNoPeriods means that a query must be divided in another way.
var errNoPeriods = errors.New("query: the records cannot be divided by time")

// A period is a range of whole intervals, with the parts that may have records in that range.
type period struct {
	first, last int64
	parts       []int
}

// A timeExtent has the times of a part.
type timeExtent struct {
	first, last int64
	records     int
	isSorted    bool
}

// extentsOf returns the times of each part, or nil if a part cannot be read.
func extentsOf(parts []part) []timeExtent {
	extents := make([]timeExtent, len(parts))
	for i := range parts {
		first, last, err := parts[i].times()
		if err != nil {
			return nil
		}
		extents[i] = timeExtent{first: first, last: last, records: parts[i].Len(), isSorted: parts[i].sorted()}
	}
	return extents
}

// times returns bounds of the ts of a part. Only a part that is not sealed is read for that.
func (p *part) times() (first, last int64, _ error) {
	if p.sealed {
		return p.h.MinTime, p.h.MaxTime, nil
	}
	g, err := p.Acquire()
	if err != nil {
		return 0, 0, err
	}
	defer p.Release()
	first, last = math.MaxInt64, math.MinInt64
	err = disk.Guard(func() error {
		times, err := g.Values(colTime)
		for i := 0; err == nil && i < g.Len(); i++ {
			ts := times.At(i)
			first, last = min(first, ts), max(last, ts)
		}
		return err
	})
	return first, last, err
}

// periodsOf returns the periods for some parts. It returns nil if the parts are too few, or overlap too much.
func (q *Query) periodsOf(parts []part, cut *intervals) []period {
	size, least := max(1, q.share/2), periodsPerWorker*q.workersFor(parts)
	if recordsIn(parts)/least < size {
		return nil
	}
	extents := extentsOf(parts)
	byTime := slices.Clone(extents)
	slices.SortFunc(byTime, func(a, b timeExtent) int { return cmp.Compare(a.first, b.first) })
	for ; ; size *= 2 {
		periods := cutPeriods(byTime, cut, size)
		if len(periods) < least {
			return nil
		}
		if assignParts(periods, extents) {
			return periods
		}
	}
}

// cutPeriods divides all times into periods, each of which begins in the interval in which some part begins.
func cutPeriods(byTime []timeExtent, cut *intervals, size int) []period {
	periods := []period{{first: math.MinInt64, last: math.MaxInt64}}
	records, began := 0, int64(math.MaxInt64)
	for _, x := range byTime {
		start, _ := cut.bounds(cut.number(x.first))
		if records >= size && start > began {
			periods[len(periods)-1].last = start - 1
			periods = append(periods, period{first: start, last: math.MaxInt64})
			records = 0
		}
		if records == 0 {
			began = start
		}
		records += x.records
	}
	return periods
}

// assignParts lists the parts of each period, in their stored order. It reports false if too many would be scanned.
func assignParts(periods []period, extents []timeExtent) bool {
	allowed := 0
	for _, x := range extents {
		allowed += (scansPerRecord - 1) * x.records
	}
	for i, x := range extents {
		first := sort.Search(len(periods), func(k int) bool { return periods[k].last >= x.first })
		for k := first; k < len(periods) && periods[k].first <= x.last; k++ {
			periods[k].parts = append(periods[k].parts, i)
			if k > first {
				allowed -= x.costOfVisit()
			}
		}
		if allowed < 0 {
			return false
		}
	}
	return true
}

func (x timeExtent) costOfVisit() int {
	if x.isSorted {
		return min(x.records, searchedRecords)
	}
	return x.records
}

// mayDividePeriods reports whether runPeriods can run a plan, and is likely to keep few of its groups.
func (q *Query) mayDividePeriods(p *plan) bool {
	keepsFew := p.having != nil || q.top > 0
	return keepsFew && p.cut != nil && len(p.keys) > 0 && p.join == nil
}

// A periodRun is one run of a query that is divided by time.
type periodRun struct {
	*execution // lists the parts, and has the workers
	selected   int
	tables     []*keytable.Table // of each worker
	groups     atomic.Int64      // of all finished periods
}

// runPeriods is runPlan for a division by time. It returns errNoPeriods if that does not suit the records or the
// budget.
func (q *Query) runPeriods(ctx context.Context, p *plan, selected int) (*Result, error) {
	surveyed := q.survey(p.where).parts
	if q.periodsOf(surveyed, p.cut) == nil {
		return nil, errNoPeriods
	}
	step := *p
	step.mem = budget.New(p.mem, budget.Room(p.mem)/periodsBudgetShare)
	defer step.mem.Reset()
	run := &periodRun{execution: &execution{ctx: ctx, q: q, p: &step}, selected: selected}
	run.workers = reserveHelpers(step.mem, q.workersFor(surveyed))
	if run.workers < min(2, q.workersFor(surveyed)) { // the whole budget may afford more workers
		return nil, errNoPeriods
	}
	results, err := run.all()
	if needsOneWorker(err) {
		return nil, errNoPeriods
	}
	if err != nil {
		return nil, err
	}
	return q.unite(ctx, p, results, run.workers)
}

// all returns the result of each period. The first result has the statistics.
func (r *periodRun) all() ([]*Result, error) {
	for range r.workers {
		defer r.hire().finish()
		r.tables = append(r.tables, keytable.NewShard(r.p.width, r.p.initialRow, r.p.mem))
	}
	for snapshot := range r.q.snapshots() {
		if err := r.listSnapshot(r.crew[0], snapshot, func() error { return nil }); err != nil {
			return nil, err
		}
	}
	periods := r.q.periodsOf(r.parts, r.p.cut)
	if periods == nil {
		return nil, errNoPeriods
	}
	for i := range r.parts {
		r.parts[i].counted = new(atomic.Bool)
	}
	results := make([]*Result, len(periods))
	err := parallel.Each(r.ctx, r.workers, len(periods), func(turn parallel.Worker, i int) (err error) {
		results[i], err = r.one(turn, periods[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	results[0].Stats, err = r.count()
	return results, err
}

// one returns the rows of a period.
func (r *periodRun) one(turn parallel.Worker, of period) (*Result, error) {
	w, own := r.crew[turn.Index], r.p.withOwnValues()
	times := span{order(uint64(of.first), true), order(uint64(of.last), true)}
	own.where = combine(opAnd, []*tree{own.where, leaf(colTime, schema.I64, set{times})})
	scan := func(pass *plan) error {
		e := &execution{ctx: r.ctx, q: r.q, p: pass, workers: 1, isOfPeriod: true}
		for _, i := range of.parts {
			e.parts = append(e.parts, r.parts[i])
		}
		w.turn, w.b.ranksBefore = turn, 0
		e.run(w)
		if len(e.missing) > 0 { // retention has run, and earlier periods may have had the dropped records
			return errNoPeriods
		}
		return e.err
	}
	own.replay = func(pass *plan) error {
		w.reset(r.ctx, pass)
		return scan(pass)
	}
	w.reset(r.ctx, own)
	g := w.groups
	g.table = r.tables[turn.Index]
	defer g.table.Reset()
	if err := scan(own); err != nil {
		return nil, err
	}
	if r.groups.Add(int64(g.len())) > int64(own.limit) {
		return nil, fmt.Errorf("%w: more than %d", ErrTooMany, own.limit)
	}
	return r.q.keptRows(r.ctx, r.p, g, r.selected)
}

// count returns the statistics of the query, and adds each segment once to those of its stream.
func (r *periodRun) count() (Stats, error) {
	for i := range r.parts {
		if r.parts[i].counted.Load() {
			r.read.Add(1)
			r.parts[i].Count()
		} else {
			r.parts[i].Skip()
		}
	}
	stats, err := r.stats()
	return stats, err
}
