package query

import (
	"context"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A survey lists the parts that a scan will read, so that a plan can be fitted to them. It only saves work. Where it
// would be costly or meets an error, it has no parts and knows nothing, and the scan reports the error.
//
// It saves over a third of `query -s 'distinct(client)'`, and most of a join of one account's fills to their orders.
type survey struct {
	s       *schema.Schema
	where   *tree
	parts   []part
	records int64
	threads *preselector
}

// survey covers the records for which where holds, as q has edited them.
func (q *Query) survey(where *tree) survey {
	if q.pending != nil || where == never {
		return survey{}
	}
	x := survey{s: q.s, where: where, threads: q.preselector()}
	first, last := where.times()
	for _, v := range q.snapshots() {
		from, to := (&plan{where: where}).seqs()
		from = max(from, uint64(v.Oldest()))
		if stream.Seq(from) < v.Horizon() || indexLookup(v, where) != nil {
			return survey{}
		}
		var list []part
		for p, err := range streamAPI.Snapshots().PartsWhere(v, stream.Seq(from), stream.Seq(to),
			index.Filter{First: first, Last: last}, nil) {
			if err != nil || p.Remote() {
				return survey{}
			}
			list = append(list, partOf(p))
			x.records += int64(p.Len())
		}
		x.parts = append(x.parts, q.edits[v].apply(q.s, list, from, to)...)
	}
	return x
}

func isText(k schema.Kind) bool { return k.IsID() && k != schema.UUID }

// mayBePadded reports whether the last words of c may be 0 in all records.
func (c column) mayBePadded() bool { return isText(c.kind) && wordCount(c.kind) > 1 }

// usedKind returns the narrowest kind that holds all values of c. The further words of a text ID are 0, so they need
// not be read, hashed or kept.
func (x survey) usedKind(c column) schema.Kind {
	for c.mayBePadded() && x.allAre(c.id+wordCount(c.kind)-1, 0) {
		c.kind--
	}
	return c.kind
}

// prefix returns the first words of the ID c if all records share them, such as a sender's name or a date. They do
// not help to tell IDs apart. The last word of c is never among them.
func (x survey) prefix(c column) (words []uint64) {
	sealed := slices.IndexFunc(x.parts, func(p part) bool { return p.sealed })
	for word := c.id; sealed >= 0 && word < c.id+wordCount(c.kind)-1; word++ {
		bounds, known := x.parts[sealed].bounds(word, schema.U64)
		if !known || !x.allAre(word, bounds.lo) {
			break
		}
		words = append(words, bounds.lo)
	}
	return words
}

// allAre reports whether a word of an ID is known to have a value in all records.
func (x survey) allAre(word int, value uint64) bool {
	var unsealed int64
	for i := range x.parts {
		if !x.parts[i].sealed {
			unsealed += int64(x.parts[i].Len())
		}
	}
	if 2*unsealed >= x.records { // they have no bounds, and to read them would cost what it saves
		return false
	}
	for i := range x.parts {
		if !x.parts[i].allAre(word, value) {
			return false
		}
	}
	return true
}

func (p *part) allAre(word int, value uint64) bool {
	if p.sealed {
		bounds, known := p.bounds(word, schema.U64)
		return known && bounds == span{value, value}
	}
	g, err := p.Acquire()
	if err != nil {
		return false
	}
	defer p.Release()
	seen := value
	err = disk.Guard(func() error {
		values, err := g.Values(word)
		for i := 0; err == nil && seen == value && i < g.Len(); i++ {
			seen = uint64(values.At(i))
		}
		return err
	})
	return err == nil && seen == value
}

// estimate guesses from one part how many records are selected.
func (x survey) estimate(ctx context.Context) int64 {
	if x.records == 0 || len(x.parts) == 0 {
		return 0
	}
	sample := slices.MaxFunc(x.parts[len(x.parts)/2:], func(a, b part) int { return a.Len() - b.Len() })
	x.parts = []part{sample}
	var selected int64
	x.each(ctx, nil, func(_ *block, _ []uint32, n int) bool {
		selected += int64(n)
		return true
	})
	return selected * x.records / int64(max(1, sample.Len()))
}

// each passes the selected records to visit until it returns false. It reports whether it has passed them all.
func (x survey) each(ctx context.Context, cols []int, visit func(b *block, sel []uint32, n int) bool) bool {
	w := workerPool.Get().(*worker)
	defer w.finish()
	w.cursor.reset(ctx, x.s, x.where)
	more := true
	take := func(sel []uint32, n int) { more = visit(w.b, sel, n) }
	way := &walk{parts: x.parts, window: rowsWindow, stretch: true, cols: cols, threads: x.threads}
	err := w.each(way, take, func() bool { return more })
	return err == nil && more
}
