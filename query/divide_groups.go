package query

import (
	"context"
	"errors"
	"math"
	"slices"
	"sort"

	"example.com/ledger/internal/budget"
	"example.com/ledger/internal/keytable"
	"example.com/ledger/internal/parallel"
)

// A query with many groups is divided by their keys. Each worker runs all of it for its range, up to a sorted result,
// and the rows of these results are then copied into one table.

// errManyKeys means that the tables of a division by parts grow so large that merging them would undo the gain.
var errManyKeys = errors.New("query: too many groups to divide the parts")

const (
	// hashedPerMerged is how many keys a worker can hash and pass over in the time that it takes to merge a group.
	hashedPerMerged = 40
	// A worker's table is always merged up to mergedGroupsMin groups, and never beyond mergedGroupsMax.
	mergedGroupsMin = 1 << 13
	mergedGroupsMax = 1 << 18
)

// outgrows reports whether a worker's groups are too many for a division by parts. They are cheap if their keys lie
// close together, or if intervals keep the workers' tables apart.
func (e *execution) outgrows(g *groups) bool {
	most := min(max(e.records/(hashedPerMerged*e.workers), mergedGroupsMin), mergedGroupsMax)
	if g.p.cut != nil || g.table.IsDirect() {
		most = mergedGroupsMax
	}
	return g.table.Len() > most/max(1, shareMin/e.q.share) // tests lower it with the share
}

// mayDivideGroups reports whether runRanges can run a plan. A limit on the groups needs them in one table.
func (p *plan) mayDivideGroups() bool {
	return len(p.keys) > 0 && p.join == nil && p.limit == math.MaxInt32 && p.visit == nil
}

func (p *plan) keyIDs() []int {
	cols := make([]int, len(p.keys))
	for i, k := range p.keys {
		cols[i] = k.id
	}
	return cols
}

// divideGroups returns a division by the keys of the groups, without the words that all their IDs begin with.
func (q *Query) divideGroups(p *plan) division {
	read := q.survey(p.where)
	d := division{workers: q.rangesOf(uint64(read.records)), cols: p.keyIDs()}
	for _, c := range p.by {
		if c.mayBePadded() {
			varying := c.id + len(read.prefix(c))
			d.cols = slices.DeleteFunc(d.cols, func(col int) bool { return col >= c.id && col < varying })
		}
	}
	return d
}

// runRanges is runPlan for a division by the keys of the groups.
func (q *Query) runRanges(ctx context.Context, p *plan, selected int, d division) (*Result, error) {
	mem := p.mem.Step()
	defer mem.Reset()
	results, err := inRanges(ctx, q, mem, d, func(ctx context.Context, one *Query) (*Result, error) {
		own := *p
		own.only, own.aggs, own.mem = one.only, slices.Clone(p.aggs), mem
		one.missing = nil // they are in the statistics
		r, err := one.runWhole(ctx, &own, selected)
		if err == nil && q.top > 0 {
			err = r.g.table.Sort(r.rows, r.signed)
		}
		return r, err
	})
	if err != nil {
		return nil, err
	}
	for _, r := range results {
		if !slices.Equal(r.Stats.Missing, results[0].Stats.Missing) {
			return nil, errChanged
		}
	}
	all, err := newUnion(p, results)
	if err != nil {
		return nil, err
	}
	if err := all.fill(ctx, results); err != nil {
		return nil, err
	}
	if q.top > 0 {
		err = all.keepLargest(q.top, q.topBy)
	}
	return all, err
}

// newUnion returns a result with room for the rows of all the others.
func newUnion(p *plan, results []*Result) (_ *Result, err error) {
	n := 0
	for _, r := range results {
		n += r.Len()
	}
	all := *results[0]
	all.p, all.g = p, newGroups(p)
	g := all.g
	if g.table, err = keytable.NewRows(p.width, p.initialRow, n, g.mem); err != nil {
		return nil, err
	}
	for acc := range p.accumulators {
		if slices.ContainsFunc(results, func(r *Result) bool { return r.g.excess != nil && r.g.excess[acc] != nil }) {
			if _, err := g.excessOf(acc); err != nil {
				return nil, err
			}
		}
	}
	for k := range p.aggs {
		if p.aggs[k].term == nil {
			continue
		}
		if p.aggs[k].values, err = budget.Make[Value](g.mem, n); err != nil {
			return nil, err
		}
	}
	all.rows, err = budget.Make[uint32](g.mem, n)
	return &all, err
}

// fill merges sorted results into r. The keys of the longest one cut them all into sections, which are independent.
func (r *Result) fill(ctx context.Context, results []*Result) error {
	const sectionRows = 1 << 12
	longest := slices.MaxFunc(results, func(a, b *Result) int { return a.Len() - b.Len() })
	sections := 1 + r.Len()/sectionRows
	start := func(of *Result, section int) int {
		if section == sections {
			return of.Len()
		}
		if section == 0 {
			return 0
		}
		border := longest.g.table.Key(longest.rows[int64(longest.Len())*int64(section)/int64(sections)])
		return sort.Search(of.Len(), func(i int) bool {
			return keytable.CompareKeys(of.g.table.Key(of.rows[i]), border, r.signed) >= 0
		})
	}
	return parallel.Each(ctx, len(results), sections, func(_ parallel.Worker, section int) error {
		var lists []sortedIDs
		var at uint32
		for i, of := range results {
			from, to := start(of, section), start(of, section+1)
			at += uint32(from)
			lists = append(lists, sortedIDs{source: i, table: of.g.table, left: of.rows[from:to]})
			of.g.prefetch(of.rows[from:to])
		}
		mergeByKey(lists, r.signed, func(source int, group uint32) {
			r.copyGroup(at, results[source], group)
			at++
		})
		return ctx.Err()
	})
}

// sortedIDs are some ids of a table, in the order of their keys.
type sortedIDs struct {
	source int
	table  *keytable.Table
	left   []uint32
}

// mergeByKey visits the ids of lists that share no key, in the order of their keys. It changes lists.
func mergeByKey(lists []sortedIDs, signed []bool, visit func(source int, id uint32)) {
	compare := func(a, b sortedIDs) int {
		return keytable.CompareKeys(a.table.Key(a.left[0]), b.table.Key(b.left[0]), signed)
	}
	lists = slices.DeleteFunc(lists, func(l sortedIDs) bool { return len(l.left) == 0 })
	slices.SortFunc(lists, compare)
	for len(lists) > 0 {
		next := lists[0]
		visit(next.source, next.left[0])
		next.left = next.left[1:]
		if len(next.left) == 0 {
			lists = lists[1:]
			continue
		}
		place, _ := slices.BinarySearchFunc(lists[1:], next, compare)
		copy(lists, lists[1:1+place])
		lists[place] = next
	}
}

// copyGroup makes a group of another result the group and the row with the number to.
func (r *Result) copyGroup(to uint32, of *Result, group uint32) {
	stride := r.g.table.Stride()
	copy(r.g.table.Rows()[int(to)*stride:][:stride], of.g.table.Rows()[int(group)*stride:])
	r.rows[to] = to
	for acc, excess := range of.g.excess {
		if int(group) < len(excess) {
			r.g.excess[acc][to] = excess[group]
		}
	}
	for k := range r.p.aggs {
		if values := r.p.aggs[k].values; values != nil {
			values[to] = of.p.aggs[k].values[group]
		}
	}
}
