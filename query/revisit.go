package query

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/schema"
)

// Distinct counts, quantiles and TWAP read the records again after the first pass has found each
// group's count, minimum and maximum. With those, they need little memory per record.

// errChanged means that two passes saw different records, because retention ran in between.
var errChanged = fmt.Errorf("%w: %w", ErrIncomplete, ErrOvertaken)

// A visitor receives a window's records in a further pass. It may read mapped memory.
type visitor func(h *hashAggregation, all batch) error

// A revisit computes aggregates of one term.
type revisit struct {
	ctx    context.Context
	q      *Query
	g      *groups
	a      *boundAgg
	mem    *Budget
	total  uint64      // the number of values
	kept   []keptBatch // if not nil, scanWords reads them instead of the records
	stride int         // if not 0, passes read only sampleRun of so many records
}

// sharedPass is the number of quantiles of one term that are searched for together.
const sharedPass = 4

// revisit sets the values of the aggregates that need further passes.
func (q *Query) revisit(ctx context.Context, g *groups) error {
	var pending []*boundAgg
	for i := range g.p.aggs {
		if a := &g.p.aggs[i]; a.term != nil {
			pending = append(pending, a)
		}
	}
	var different []*boundAgg
	for _, a := range pending { // first, so that too many are refused at once
		at := slices.IndexFunc(different, func(b *boundAgg) bool {
			return a.fn == b.fn && a.level == b.level && a.precision == b.precision && a.term.equal(b.term)
		})
		if at >= 0 {
			a.values = different[at].values
			continue
		}
		var err error
		if a.values, err = budget.Make[Value](g.mem, g.table.Len()); err != nil {
			return err
		}
		different = append(different, a)
	}
	for len(different) > 0 {
		a, n := different[0], 1
		for n < min(len(different), sharedPass) && a.ranks() && different[n].ranks() &&
			a.term.equal(different[n].term) {
			n++
		}
		r := &revisit{ctx: ctx, q: q, g: g, a: a, mem: g.mem.Step()}
		if err := r.run(different[:n]); err != nil {
			return err
		}
		r.mem.Reset()
		different = different[n:]
	}
	return nil
}

func (a *boundAgg) ranks() bool { return a.fn == fnMedian || a.fn == fnQuantile }

// extent returns a group's number of values, the smallest, and the distance to the largest.
func (r *revisit) extent(id uint32) (count uint64, least, spread exact.Int) {
	if count = r.g.words(id, r.a.count)[0]; count > 0 {
		least, spread = r.a.extreme(r.g, id, 0), r.a.extreme(r.g, id, 1)
		spread.Add(least.Neg())
	}
	return count, least, spread
}

func (r *revisit) run(aggs []*boundAgg) error {
	if r.a.words != nil {
		for id := range r.g.len() {
			r.total += r.g.words(id, r.a.count)[0]
		}
		return r.distinctIDs()
	}
	narrow := true // the lowest word identifies a value within its group
	for id := range r.g.len() {
		count, least, spread := r.extent(id)
		if r.total += count; r.a.wide && r.a.fn != fnDistinct && max(least.Length(), spread.Length()) > 125 {
			return ErrOverflow
		}
		narrow = narrow && spread[1]|spread[2] == 0
	}
	switch {
	case narrow && r.a.fn == fnDistinct:
		return r.distinct()
	case narrow && r.a.ranks():
		return r.quantiles(aggs)
	case narrow:
		if err := r.twap(); err != errUnordered {
			return err
		}
	}
	return r.bySorting(aggs)
}

// copiesOf returns how many workers should each have a copy of a pass's state. Making and merging the copies must be
// cheap beside the scan, and they may take an eighth of the budget. A worker that would pause for appends gets none,
// because large allocations start the collector and cannot give way.
func (r *revisit) copiesOf(bytes int64) int {
	const bytesPerValue, bytesAnyway = 4, 1 << 20
	room := min(r.mem.Limit()/8, max(bytesPerValue*int64(r.total), bytesAnyway))
	workers := min(r.g.workers, r.q.workersNow())
	return int(min(int64(workers), 1+room/max(1, bytes)))
}

// byKeys returns a shuffle of a pass by some columns, or else a division for a single worker.
func (r *revisit) byKeys(workers int, cols []int) division {
	if workers == 1 || len(cols) == 0 || r.g.p.join != nil { // a join has its own keys
		return division{workers: 1}
	}
	workers = min(workers, r.q.shufflersFor(r.ctx, r.g.p.where), shardsMax)
	if workers == 1 {
		return division{workers: 1}
	}
	return division{workers: workers, shards: workers, cols: cols}
}

// byValue returns a division in which equal values of some terms go to the same shard.
func (r *revisit) byValue(workers int, terms ...*term) division {
	var cols []int
	for _, t := range terms {
		if t.op != xField {
			return division{workers: 1}
		}
		cols = append(cols, t.col)
	}
	return r.byKeys(workers, cols)
}

// scan calls f with the values of t that are not null. times is set only for TWAP.
func (r *revisit) scan(d division, t *term, f func(worker int, ids []uint32, v vector, times []uint64) error) error {
	cols := t.columns(nil)
	if r.a.fn == fnTWAP {
		cols = addColumn(cols, colTime)
	}
	return r.pass(d, cols, func(h *hashAggregation, all batch) (int, error) {
		valid, v := h.evaluate([2]*term{t}, all)
		if r.a.fn == fnTWAP {
			return len(valid.ids), f(h.worker, valid.ids, v[0], h.times(valid))
		}
		return len(valid.ids), f(h.worker, valid.ids, v[0], nil)
	})
}

// pass reads the records again for visit, which needs cols and returns how many values it has seen. The
// workers of d call it concurrently.
func (r *revisit) pass(d division, cols []int, visit func(h *hashAggregation, all batch) (int, error)) error {
	var seen atomic.Uint64
	p := *r.g.p
	p.watchesKeys, p.direct.ok = false, false
	p.general, p.known, p.cols, p.stride = true, r.g, p.groupColumns(), r.stride
	for _, id := range cols {
		p.cols = addColumn(p.cols, id)
	}
	p.visit = func(h *hashAggregation, all batch) error {
		n, err := visit(h, all)
		seen.Add(uint64(n))
		return err
	}
	p.mem = r.mem.Step()
	defer p.mem.Reset()
	if err := r.execute(&p, d); err != nil {
		return err
	}
	if seen.Load() != r.total && r.stride == 0 {
		return errChanged
	}
	return nil
}

// execute runs the plan of a pass. In a shuffle by d, the visitor gets the number of the state as that of its worker.
func (r *revisit) execute(p *plan, d division) error {
	if p.replay != nil {
		return p.replay(p)
	}
	q := *r.q
	q.workers, q.missing = d.workers, nil
	if d.shards == 0 {
		p.division = q.joinPass(p.division, d.workers)
		if r.a.fn == fnTWAP {
			p.division = p.division.inOrder()
		}
		_, _, err := q.execute(r.ctx, p)
		return err
	}
	x := newShuffle(r.ctx, d, p.mem)
	defer x.close()
	in, err := x.add(&execution{ctx: r.ctx, q: &q, p: p}, d.cols, p.cols)
	if err != nil {
		return err
	}
	if d.empty != nil {
		x.readAtOnce()
	}
	return x.run(func(worker, shard int) error {
		h := in.hand(worker)
		h.hash.worker = x.stateOf(worker, shard)
		err := h.aggregateEach(h.groups, shard)
		if err == nil && x.atOnce {
			d.empty(worker)
		}
		return err
	})
}

// A wordVisitor receives the lowest words of some values, with their groups.
type wordVisitor func(worker int, ids []uint32, values, times []uint64) error

// scanWords is scan for the lowest word of each value.
func (r *revisit) scanWords(d division, f wordVisitor) error {
	if r.kept != nil {
		return r.replay(d.workers, f)
	}
	t, scratch := *r.a.term, make([]register, d.workers)
	if t.kind == schema.U64 {
		t.kind = schema.I64 // or it would be widened first
	}
	return r.scan(d, &t, func(worker int, ids []uint32, v vector, times []uint64) error {
		return f(worker, ids, scratch[worker].word(v, 0), times)
	})
}

// A sample is one record's value.
type sample struct {
	value   exact.Int
	ts      int64
	arrival int
}

// bySorting keeps all values in memory. It handles values that are more than 64 bits apart, and
// TWAP over unordered times.
func (r *revisit) bySorting(aggs []*boundAgg) error {
	samples, errSamples := budget.Make[sample](r.mem, int(min(r.total, math.MaxInt)))
	next, err := budget.Make[int](r.mem, r.g.table.Len()+1)
	if err = cmp.Or(errSamples, err); err != nil {
		return err
	}
	for id := range r.g.len() {
		next[id+1] = next[id] + int(r.g.words(id, r.a.count)[0])
	}
	err = r.scan(division{workers: 1}, r.a.term, func(_ int, ids []uint32, v vector, times []uint64) error {
		for i, id := range ids {
			s := &samples[next[id]]
			if s.value, s.arrival = v.at(i), next[id]; times != nil {
				s.ts = int64(times[i])
			}
			next[id]++
		}
		return nil
	})
	for id, from := 0, 0; id < r.g.table.Len() && err == nil; id, from = id+1, next[id] {
		for _, a := range aggs {
			a.values[id] = a.ofSamples(samples[from:next[id]])
		}
		err = r.ctx.Err()
	}
	return err
}

func (a *boundAgg) ofSamples(s []sample) Value {
	if a.fn == fnTWAP {
		return a.twapOf(s)
	}
	slices.SortFunc(s, func(x, y sample) int { return x.value.Cmp(y.value) })
	switch {
	case a.fn == fnDistinct:
		different := slices.CompactFunc(s, func(x, y sample) bool { return x.value == y.value })
		return intValue(exact.Of(int64(len(different))), 0)
	case len(s) == 0:
		return Value{scale: a.scale, digits: a.digits}
	}
	rank, weight := a.rank(uint64(len(s)))
	return a.interpolate(s[rank].value, s[rank+bit(weight > 0)].value, weight)
}
