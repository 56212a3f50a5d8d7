package query

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sort"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/base/parallel"
)

// A query with many groups is shuffled by their keys. Each shard runs all of it, up to a sorted result, and the rows of
// these results are then copied into one table.

// errManyKeys means that the tables of a division by parts grow so large that merging them would undo the gain.
var errManyKeys = errors.New("query: too many groups to divide the parts")

// errManyRecords means that a shuffle cannot keep the records for the further passes of its shards.
var errManyRecords = errors.New("query: too many records to read at once")

const (
	// shuffledPerMerged is how many records a worker can shuffle in the time that it takes to merge a group.
	shuffledPerMerged = 40
	// directGain is how much that rises for keys that lie close together, because those of a shard do not.
	directGain = 16
	// A worker's table is always merged up to mergedGroupsMin groups, and never beyond mergedGroupsMax.
	mergedGroupsMin = 1 << 13
	mergedGroupsMax = 1 << 18
	// The groups are watched in the first of so many portions of the parts. Later, starting again costs more than merging.
	watchedPart = 2
)

// outgrows reports whether a worker's groups are too many for a division by parts. They are cheap if their keys lie
// close together, or if intervals keep the workers' tables apart. The worker has found them in so many records.
func (e *execution) outgrows(g *groups, records int) bool {
	most := e.records / (shuffledPerMerged * e.workers)
	if g.table.IsDirect() {
		most *= directGain
	}
	most = min(max(most, mergedGroupsMin), mergedGroupsMax)
	if g.p.cut != nil { // each interval brings new groups, so the rate tells early whether they will be too many
		done := float64(records) * float64(e.workers) / float64(e.records)
		most = min(max(most, int(watchedPart*done*mergedGroupsMax)), mergedGroupsMax)
	}
	return g.table.Len() > most/max(1, shareMin/e.q.share) // tests lower it with the share
}

// mayDivideGroups reports whether runShards can run a plan. A limit on the groups needs them in one table.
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

// revisitedColumns returns the columns of all passes, and whether there is more than one.
func (p *plan) revisitedColumns() (cols []int, revisits bool) {
	cols = slices.Clone(p.cols)
	for i := range p.aggs {
		a := &p.aggs[i]
		if a.term == nil {
			continue
		}
		cols, revisits = a.term.columns(cols), true
		for _, word := range a.words {
			cols = word.columns(cols)
		}
		if a.fn == fnTWAP {
			cols = addColumn(cols, colTime)
		}
	}
	return cols, revisits
}

// divideGroups returns a shuffle by the keys of the groups, without the words that all their IDs begin with.
func (q *Query) divideGroups(ctx context.Context, p *plan) division {
	read := q.survey(p.where)
	d := shuffleAmong(max(2, q.shufflersFor(ctx, p.where)), p.mem, p.keyIDs())
	if !p.surelyFits(read.records) { // more shards are faster, but their tables can need a little more memory
		d.shards = d.workers
	}
	for _, c := range p.by {
		if c.mayBePadded() {
			varying := c.id + len(read.prefix(c))
			d.cols = slices.DeleteFunc(d.cols, func(col int) bool { return col >= c.id && col < varying })
		}
	}
	return d
}

// surelyFits reports whether the budget has ample room even if each of so many records is a group. 0 means unknown.
func (p *plan) surelyFits(records int64) bool {
	const bytesPerWord = 8 * wordSize // with the index, growth and the result
	return records > 0 && records <= budget.Room(p.mem)/int64(bytesPerWord*(p.width+len(p.initialRow)))
}

// shardResults returns the result of each shard, by key.
func (q *Query) shardResults(ctx context.Context, p plan, selected int, d division) ([]*Result, error) {
	x := newShuffle(ctx, d, p.mem)
	defer x.close()
	cols, revisits := p.revisitedColumns()
	p.cols, p.direct.ok = cols, false
	in, err := x.add(&execution{ctx: ctx, q: q, p: &p}, d.cols, p.cols)
	if err != nil {
		return nil, err
	}
	if revisits {
		x.readAtOnce()
		if !x.atOnce {
			return nil, errManyRecords
		}
	}
	shards, results := make([]*groups, x.shards), make([]*Result, x.shards)
	tables := make([]*keytable.Table, x.shards)
	err = x.run(func(worker, shard int) error {
		h, state := in.hand(worker), x.stateOf(worker, shard)
		if tables[state] == nil {
			tables[state] = keytable.NewShard(p.width, p.initialRow, in.buffers)
		}
		if shards[shard] == nil {
			shards[shard] = newGroups(p.withOwnValues())
			shards[shard].table = tables[state]
		}
		h.reset(ctx, &p)
		err := h.aggregateEach(shards[shard], shard)
		if err != nil {
			return err
		}
		if !x.isLast {
			x.fit(tables[state])
			return nil
		}
		results[shard], err = h.finishShard(shards[shard], shard, selected)
		shards[shard] = nil
		if !x.atOnce {
			tables[state].Free()
		}
		tables[state].Reset()
		return err
	})
	if err != nil {
		return nil, err
	}
	stats, err := in.stats()
	results[0].Stats = stats
	return results, err
}

// withOwnValues returns a copy of p whose further passes have their own results.
func (p *plan) withOwnValues() *plan {
	own := *p
	own.aggs = slices.Clone(p.aggs)
	return &own
}

// finishShard returns a copy of the rows that a shard adds to the result, in the order of their keys.
func (h *hand) finishShard(g *groups, shard, selected int) (*Result, error) {
	g.p.replay = func(pass *plan) error {
		h.reset(h.in.ctx, pass)
		return h.aggregateEach(h.groups, shard)
	}
	return h.in.q.keptRows(h.in.ctx, h.in.p, g, selected)
}

// keptRows finishes groups whose plan can replay their records, and returns a copy of the rows that pass Having and
// Top. The copy is charged to p.
func (q *Query) keptRows(ctx context.Context, p *plan, g *groups, selected int) (*Result, error) {
	defer g.mem.Reset()
	g.workers = 1
	if err := q.revisit(ctx, g); err != nil {
		return nil, err
	}
	r, err := q.result(ctx, g, selected, Stats{})
	if err == nil && q.top > 0 {
		err = g.table.Sort(r.rows, r.signed)
	}
	if err != nil {
		return nil, err
	}
	kept, err := newUnion(p.withOwnValues(), []*Result{r})
	for i := 0; err == nil && i < len(r.rows); i++ {
		kept.rows[i] = uint32(i)
		kept.copyGroup(uint32(i), r, r.rows[i])
	}
	return kept, err
}

// runShards is runPlan for a shuffle by the keys of the groups.
func (q *Query) runShards(ctx context.Context, p *plan, selected int) (*Result, error) {
	d, step := q.divideGroups(ctx, p), *p
	step.mem = p.mem.Step()
	defer step.mem.Reset()
	results, err := q.shardResults(ctx, step, selected, d)
	if err != nil {
		return nil, err
	}
	return q.unite(ctx, p, results, d.workers)
}

// unite returns the rows of results that are sorted by key, and share no key.
func (q *Query) unite(ctx context.Context, p *plan, results []*Result, workers int) (*Result, error) {
	all, err := newUnion(p, results)
	if err != nil {
		return nil, err
	}
	lists := make([]sortedIDs, len(results))
	for i, r := range results {
		lists[i] = sortedIDs{r.g.table, r.rows}
	}
	union := sortedIDs{all.g.table, all.rows}
	err = union.fill(ctx, workers, lists, all.signed, func(to uint32, shard int, group uint32) {
		all.copyGroup(to, results[shard], group)
	})
	if err != nil {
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

// sortedIDs are some ids of a table, in the order of their keys.
type sortedIDs struct {
	table *keytable.Table
	ids   []uint32
}

// fill makes u the union of lists that share no key. put writes a row of its table. The keys of the longest list cut
// them all into sections, which are independent and are sorted in the cache.
func (u sortedIDs) fill(ctx context.Context, workers int, lists []sortedIDs, signed []bool,
	put func(to uint32, list int, id uint32)) error {
	const sectionRows = 1 << 13
	longest := slices.MaxFunc(lists, func(a, b sortedIDs) int { return len(a.ids) - len(b.ids) })
	sections := 1 + len(u.ids)/sectionRows
	start := func(of sortedIDs, section int) int {
		if section == sections {
			return len(of.ids)
		}
		if section == 0 {
			return 0
		}
		border := longest.table.Key(longest.ids[int64(len(longest.ids))*int64(section)/int64(sections)])
		return sort.Search(len(of.ids), func(i int) bool {
			return keytable.CompareKeys(of.table.Key(of.ids[i]), border, signed) >= 0
		})
	}
	return parallel.Each(ctx, workers, sections, func(_ parallel.Worker, section int) error {
		pieces, first := make([][]uint32, len(lists)), 0
		for i, of := range lists {
			from := start(of, section)
			pieces[i], first = of.ids[from:start(of, section+1)], first+from
		}
		at := uint32(first)
		for i, piece := range pieces {
			for _, id := range piece {
				put(at, i, id)
				u.ids[at] = at
				at++
			}
		}
		return cmp.Or(ctx.Err(), u.table.Sort(u.ids[first:at], signed))
	})
}

// copyGroup makes a group of another result the group with the number to.
func (r *Result) copyGroup(to uint32, of *Result, group uint32) {
	stride := r.g.table.Stride()
	copy(r.g.table.Rows()[int(to)*stride:][:stride], of.g.table.Rows()[int(group)*stride:])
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
