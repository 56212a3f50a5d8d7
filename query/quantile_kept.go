package query

import (
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/parallel"
)

// Each pass of a query with a join would join again. So the values of a quantile are kept, if the budget has ample
// room: by the first pass for the first quantile, and by one further pass for any other.
//
// That is over half of `query -s 'median(px - o.px)' --asof o=executions --on sym`.

const keptValueBytes = 12

// A keptBatch has the lowest words of some values, and their groups.
type keptBatch struct {
	ids    []uint32
	values []uint64
}

func newKeptBatch(ids []uint32, values []uint64) keptBatch {
	return keptBatch{slices.Clone(ids), slices.Clone(values[:len(ids)])}
}

// A valueKeeper makes the first pass keep the values of one of the plan's inputs. Its workers share it.
type valueKeeper struct {
	input  int // as in an accumulator
	mem    *Budget
	values atomic.Uint64 // that are kept
	isFull atomic.Bool
}

// newValueKeeper returns nil for a plan without a quantile of a computed or joined value.
func (p *plan) newValueKeeper() *valueKeeper {
	const share = 8 // of the budget; the join needs the rest
	first := slices.IndexFunc(p.aggs, func(a boundAgg) bool { return a.ranks() })
	if first < 0 || p.inputOf(&p.aggs[first]) == 0 {
		return nil
	}
	return &valueKeeper{input: p.inputOf(&p.aggs[first]), mem: budget.New(p.mem, p.mem.Limit()/share)}
}

func (p *plan) inputOf(a *boundAgg) int { return p.accumulators[a.from[0]].input }

// keep adds a batch to the groups of h.
func (k *valueKeeper) keep(h *hashAggregation, ids []uint32, v vector) {
	if len(ids) == 0 || k.isFull.Load() {
		return
	}
	if k.mem.Reserve(int64(len(ids))*keptValueBytes+2*budget.Footprint[keptBatch]()) != nil {
		k.isFull.Store(true)
		return
	}
	k.values.Add(uint64(len(ids)))
	h.groups.kept = append(h.groups.kept, newKeptBatch(ids, h.c.b.register(2).word(v, 0)))
}

// takeKept adds the kept values of other groups. ids has the group in g for each of those.
func (g *groups) takeKept(other *groups, ids []uint32) {
	for _, b := range other.kept {
		for i, id := range b.ids {
			b.ids[i] = ids[id]
		}
	}
	g.kept, other.kept = append(g.kept, other.kept...), nil
}

// useFirstPass takes the values that the first pass has kept, if it has all. It frees incomplete ones.
func (r *revisit) useFirstPass() {
	switch k := r.g.p.keeper; {
	case k == nil || k.input != r.g.p.inputOf(r.a):
	case k.values.Load() == r.total:
		r.kept = r.g.kept
	default:
		r.g.kept = nil
		k.mem.Reset()
	}
}

// keepValues makes a pass that keeps the values, unless they are kept already.
func (r *revisit) keepValues() error {
	room := r.mem.Limit()/2 - r.g.p.mem.Used()
	if r.kept != nil || r.g.p.join == nil || room < 0 || r.total > uint64(room/keptValueBytes) {
		return nil
	}
	if r.mem.Reserve(int64(r.total)*keptValueBytes) != nil {
		return nil //nolint:nilerr // other queries hold the memory, and the passes can do without it
	}
	var mu sync.Mutex
	var kept []keptBatch
	err := r.scanWords(division{workers: r.g.workers}, func(_ int, ids []uint32, values, _ []uint64) error {
		b := newKeptBatch(ids, values)
		mu.Lock()
		defer mu.Unlock()
		if len(ids) > 0 {
			kept = append(kept, b)
		}
		return nil
	})
	r.kept = kept
	return err
}

// replay is scanWords for values that are kept.
func (r *revisit) replay(workers int, f wordVisitor) error {
	return parallel.Each(r.ctx, workers, len(r.kept), func(w parallel.Worker, task int) error {
		if err := r.ctx.Err(); err != nil {
			return err
		}
		return f(w.Index, r.kept[task].ids, r.kept[task].values, nil)
	})
}
