package query

import (
	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/format/exact"
)

const (
	// wordAddendMax is the magnitude above which a sum would overflow its word too often.
	wordAddendMax = 1 << 57
	// addendMax leaves room in 192 bits for the sum of 2^40 computed values.
	addendMax = 1 << 150
)

// A batch is the selected records of a window with their groups.
type batch struct {
	ids  []uint32
	same bool     // all ids are equal
	sel  []uint32 // positions in the window; nil for all
	from int      // the first of the selected records; 0 if there are terms
	kept []uint32 // which of the selected records are not null; nil for all
}

// A lane is one accumulator of all groups.
type lane struct{ kernel.Lane }

func (g *groups) lane(acc int) lane { return g.laneAt(g.p.offsets[acc]) }

func (g *groups) laneAt(word int) lane {
	return lane{kernel.Lane{Rows: g.table.Rows()[word:], Stride: g.table.Stride()}}
}

// accumulate adds a batch to every accumulator.
func (h *hashAggregation) accumulate(all batch) error {
	for i := range h.p.accumulators {
		x := &h.p.accumulators[i]
		var a, b vector
		switch {
		case x.input > 0, i == 0 && h.p.uncounted:
			continue
		case x.op == accDot:
			a, b = h.addends(x.a, all, 0), h.addends(x.b, all, 1)
		case x.op == accSum:
			a = h.addends(x.a, all, 0)
		case x.op != accCount:
			a.narrow = h.column(x.a, all)
		}
		if err := h.update(i, all, a, b); err != nil {
			return err
		}
	}
	for k, in := range h.p.inputs {
		valid, v := h.evaluate(in.terms, all)
		if h.p.keeper != nil && h.p.keeper.input == k+1 {
			h.p.keeper.keep(h, valid.ids, v[0])
		}
		for _, i := range in.accumulators {
			if x := &h.p.accumulators[i]; len(valid.ids) > 0 {
				if err := h.update(i, valid, v[x.a], v[x.b]); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (h *hashAggregation) column(col int, of batch) []uint64 {
	return h.c.b.packed64(col, of.sel)[of.from:][:len(of.ids)]
}

func (h *hashAggregation) addends(col int, of batch, register int) vector {
	c := h.c.b.col(col)
	return h.c.b.register(register).fromBits(h.column(col, of), c.kind, c.largest)
}

// evaluate computes one or two terms, and removes the records where either is null.
func (h *hashAggregation) evaluate(terms [2]*term, all batch) (batch, [2]vector) {
	b := h.c.b
	v := [2]vector{b.compute(terms[0], all.sel, 0), b.compute(terms[1], all.sel, 1)}
	null := b.register(0).either(v[0].null, v[1].null)
	if null == nil {
		return all, v
	}
	kept, n := sized(&h.kept, len(null)), 0
	for i, isNull := range null {
		kept[n] = uint32(i)
		n += int(bit(!isNull))
	}
	if n == len(null) {
		return all, v
	}
	all.kept, all.ids = kept[:n], gatherInto(&h.keptIDs, all.ids, kept[:n])
	for i := range v {
		r := b.register(i)
		v[i] = vector{narrow: gatherInto(&r.narrow, v[i].narrow, all.kept),
			wide: gatherInto(&r.wide, v[i].wide, all.kept), max: v[i].max}
	}
	return all, v
}

// times returns the timestamps of a batch.
func (h *hashAggregation) times(of batch) []uint64 {
	return gatherInto(&h.c.b.register(3).narrow, h.c.b.packed64(colTime, of.sel)[of.from:], of.kept)
}

// update adds a batch to one accumulator. Records are ordered by the window's first sequence
// number, and within the window by arrival.
func (h *hashAggregation) update(acc int, of batch, a, b vector) error {
	x, l, scratch := &h.p.accumulators[acc], h.groups.lane(acc), h.c.b.register(2)
	seq := h.c.b.rank(h.c.b.lo)
	switch {
	case x.op == accCount && of.same:
		l.Rows[int(of.ids[0])*l.Stride] += uint64(len(of.ids))
	case x.op == accCount:
		l.Count(of.ids)
	case x.op == accSum:
		return h.sum(acc, of, a)
	case x.op == accDot:
		return h.dot(acc, of, a, b)
	case x.wide && a.narrow == nil:
		l.wideExtreme(of.ids, a.wide, x.op == accMin)
	case x.wide:
		if of.same {
			of.ids, a.narrow = of.ids[:1], h.extreme(a.narrow, true, x.op)
		} else if a.max < narrowMax && h.groups.table.Len() <= len(of.ids)/4 {
			of.ids, a.narrow = h.extremesByGroup(of.ids, a.narrow, x.op)
		}
		l.narrowIntoWide(of.ids, a.narrow, x.op == accMin)
	case x.op == accMin || x.op == accMax:
		values, signed := scratch.word(a, 0), x.input > 0 || h.c.b.col(x.a).kind.Signed()
		if of.same {
			of.ids, values = of.ids[:1], h.extreme(values, signed, x.op)
		}
		l.extreme(of.ids, values, order(0, signed), x.op)
	case x.op == accFirst || x.op == accLast:
		l.bySequence(of.ids, scratch.word(a, x.word), seq, x.op == accFirst)
	default:
		l.byTime(of.ids, scratch.word(a, x.word), h.times(of), seq, x.op == accEarliest)
	}
	return nil
}

// extreme returns the smallest or the largest of values, as a slice of one.
func (h *hashAggregation) extreme(values []uint64, signed bool, op accumulatorOp) []uint64 {
	h.extremes[0], h.extremes[1] = kernel.MinMax(values, signed)
	return h.extremes[bit(op == accMax):][:1]
}

// extremesByGroup reduces values to one for each of their groups. None may be an extreme of int64.
func (h *hashAggregation) extremesByGroup(ids []uint32, values []uint64, op accumulatorOp) ([]uint32, []uint64) {
	none := -bit(op == accMin)
	best := fillWith(sized(&h.best, h.groups.table.Len()), none)
	lane{kernel.Lane{Rows: best, Stride: 1}}.extreme(ids, values, order(0, true), op)
	h.bestIDs = h.bestIDs[:0]
	for id, x := range best {
		if x != none {
			best[len(h.bestIDs)] = order(x, true)
			h.bestIDs = append(h.bestIDs, uint32(id))
		}
	}
	return h.bestIDs, best[:len(h.bestIDs)]
}

func (h *hashAggregation) sum(acc int, of batch, v vector) error {
	g, n := h.groups, float64(len(of.ids))
	if v.max > addendMax || v.narrow != nil && v.max*n >= narrowMax {
		v.measure()
	}
	switch {
	case v.max > addendMax:
		return ErrOverflow
	case v.narrow != nil && of.same && v.max*n < narrowMax:
		return g.addTo(of.ids[0], acc, new(exact.Of(kernel.Sum(v.narrow, true))))
	case v.narrow != nil && v.max <= wordAddendMax:
		for i, l := 0, g.lane(acc); ; i++ {
			if i += l.Add(of.ids[i:], v.narrow[i:]); i == len(of.ids) {
				return nil
			}
			if err := g.addTo(of.ids[i], acc, new(v.at(i))); err != nil {
				return err
			}
		}
	}
	excess, err := g.excessOf(acc)
	if err != nil {
		return err
	}
	for i, x := range v.narrow {
		excess[of.ids[i]].AddInt(int64(x))
	}
	for i, x := range v.wide {
		excess[of.ids[i]].Add(x)
	}
	return nil
}

func (h *hashAggregation) dot(acc int, of batch, a, b vector) error {
	if a.max == 0 || b.max == 0 { // as where the bounds of a part decide an if
		return nil
	}
	narrow := a.narrow != nil && b.narrow != nil
	if a.max*b.max > addendMax || narrow && a.max*b.max > wordAddendMax {
		a.measure()
		b.measure()
	}
	if a.max*b.max > addendMax {
		return ErrOverflow
	}
	if !narrow || a.max*b.max <= wordAddendMax {
		a.null, b.null = nil, nil
		return h.sum(acc, of, h.c.b.register(2).operate('*', a, b, h.c.b.register(3)))
	}
	excess, err := h.groups.excessOf(acc)
	if err == nil {
		addProducts(excess, of.ids, a.narrow, b.narrow)
	}
	return err
}
