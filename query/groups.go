package query

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/exact"
)

// groups keeps the accumulators of every group in the rows of a key table. A key is the interval's
// number, if there are intervals, and then the fields' values.
//
// A sum takes one word of the row. Whatever exceeds it goes to a separate array, which most queries
// never need.
type groups struct {
	p      *plan
	mem    *Budget
	table  *keytable.Table
	excess [][]exact.Int // by accumulator, then by group; may be nil, or shorter than the table
	keys   [][]uint64    // scratch
	ids    []uint32      // scratch

	kept []keptBatch // see valueKeeper

	workers int // that have found the groups

	snapshot uint32   // whose records are being added
	homes    []uint32 // the snapshot of each group, with plan.hasHomes
}

func newGroups(p *plan) *groups {
	mem := p.mem.Step()
	return &groups{p: p, mem: mem, table: keytable.New(p.width, p.initialRow, mem),
		keys: make([][]uint64, p.width)}
}

func (g *groups) len() uint32 { return uint32(g.table.Len()) }

// words returns a group's row from an accumulator on.
func (g *groups) words(id uint32, acc int) []uint64 {
	return g.table.Rows()[int(id)*g.table.Stride()+g.p.offsets[acc]:]
}

// total returns the value of a sum.
func (g *groups) total(id uint32, acc int) exact.Int {
	sum := *g.excessAt(id, acc)
	sum.AddInt(int64(g.words(id, acc)[0]))
	return sum
}

var noExcess exact.Int

// excessAt returns the excess of one group's sum, which the caller must not change.
func (g *groups) excessAt(id uint32, acc int) *exact.Int {
	if g.excess != nil && int(id) < len(g.excess[acc]) {
		return &g.excess[acc][id]
	}
	return &noExcess
}

// excessOf returns a sum's excess with room for every group.
func (g *groups) excessOf(acc int) ([]exact.Int, error) {
	if g.excess == nil {
		g.excess = make([][]exact.Int, len(g.p.accumulators))
	}
	all, err := budget.Move(g.mem, g.excess[acc], g.table.Len()-len(g.excess[acc]))
	if err == nil {
		g.excess[acc] = all[:g.table.Len()]
	}
	return g.excess[acc], err
}

// addTo adds to a sum.
func (g *groups) addTo(id uint32, acc int, x *exact.Int) error {
	w, sign := &g.words(id, acc)[0], uint64(int64(x[0])>>63)
	if sum := *w + x[0]; x[1] == sign && x[2] == sign && int64((*w^sum)&(x[0]^sum)) >= 0 {
		*w = sum
		return nil
	}
	excess, err := g.excessOf(acc)
	if err == nil {
		excess[id].Add(*x)
		excess[id].AddInt(int64(*w))
		*w = 0
	}
	return err
}

// find returns the groups of n keys, adding those that are new. The result is scratch memory.
func (g *groups) find(keys [][]uint64, n int) ([]uint32, error) {
	ids := sized(&g.ids, n)
	if err := g.table.Insert(keys, ids); err != nil {
		return nil, err
	}
	if g.table.Len() > g.p.limit {
		return nil, fmt.Errorf("%w: more than %d", ErrTooMany, g.p.limit)
	}
	if g.p.hasHomes {
		return ids, g.checkHomes(ids)
	}
	return ids, nil
}

// queue adds a key to the scratch keys. findQueued finds and removes them.
func (g *groups) queue(key []uint64) {
	for c, k := range key {
		g.keys[c] = append(g.keys[c], k)
	}
}

func (g *groups) findQueued(n int) ([]uint32, error) {
	ids, err := g.find(g.keys, n)
	for c := range g.keys {
		g.keys[c] = g.keys[c][:0]
	}
	return ids, err
}

// add merges accumulators into those of a key.
func (g *groups) add(key []uint64, slots []exact.Int) error {
	if g.p.width == 0 && g.len() == 1 {
		return g.merge(0, slots)
	}
	g.queue(key)
	ids, err := g.findQueued(1)
	if err != nil {
		return err
	}
	return g.merge(ids[0], slots)
}

// merge adds the accumulators of other records to those of a group.
func (g *groups) merge(id uint32, slots []exact.Int) error {
	row := g.table.Rows()[int(id)*g.table.Stride():]
	for i := range g.p.accumulators {
		x, d, s := &g.p.accumulators[i], row[g.p.offsets[i]:], &slots[i]
		switch {
		case slots[x.count][0] == 0:
		case x.op == accCount:
			d[0] += s[0]
		case x.op == accSum || x.op == accDot:
			if err := g.addTo(id, i, s); err != nil {
				return err
			}
		case x.wide:
			if s.Cmp(exact.Int(d)) < 0 == (x.op == accMin) {
				*(*exact.Int)(d) = *s
			}
		case x.op == accMin:
			d[0] = min(d[0], s[0])
		case x.op == accMax:
			d[0] = max(d[0], s[0])
		case x.op == accFirst || x.op == accLast:
			if s[1] < d[1] == (x.op == accFirst) {
				d[0], d[1] = s[0], s[1]
			}
		case before(s, (*exact.Int)(d)) == (x.op == accEarliest):
			*(*exact.Int)(d) = *s
		}
	}
	return nil
}

// addAll merges all groups of o, and frees o.
func (g *groups) addAll(o *groups) error {
	o.table.FreeIndex()
	slots := make([]exact.Int, len(g.p.accumulators))
	var moved []uint32 // the group in g for each of o, if o has kept values
	for from, n := uint32(0), uint32(0); from < o.len(); from += n {
		n = min(windowComputed, o.len()-from)
		if g.p.hasHomes {
			g.snapshot = o.homes[from]
			other := slices.IndexFunc(o.homes[from:][:n], func(h uint32) bool { return h != g.snapshot })
			if other > 0 {
				n = uint32(other)
			}
		}
		for i := range n {
			g.queue(o.table.Key(from + i))
		}
		ids, err := g.findQueued(int(n))
		if err != nil {
			return err
		}
		if o.kept != nil {
			moved = append(moved, ids...)
		}
		g.prefetch(ids)
		for i, id := range ids {
			o.load(from+uint32(i), slots)
			if err := g.merge(id, slots); err != nil {
				return err
			}
		}
	}
	g.takeKept(o, moved)
	o.table.Free()
	o.mem.Reset()
	return nil
}

// prefetch reads the rows and the excess of groups, so that their cache misses overlap.
//
//go:noinline
func (g *groups) prefetch(ids []uint32) (sum uint64) {
	rows, stride := g.table.Rows(), g.table.Stride()
	for _, id := range ids {
		sum += rows[int(id)*stride] + rows[int(id)*stride+stride-1]
	}
	for _, excess := range g.excess {
		for _, id := range ids {
			if int(id) < len(excess) {
				sum += excess[id][0] + excess[id][2]
			}
		}
	}
	return sum
}

func (g *groups) load(id uint32, slots []exact.Int) {
	for i := range slots {
		if x := &g.p.accumulators[i]; x.op == accSum || x.op == accDot {
			slots[i] = g.total(id, i)
		} else {
			copy(slots[i][:x.words()], g.words(id, i))
		}
	}
}
