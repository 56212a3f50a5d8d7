package query

import "slices"

// This file takes a filter apart, for a caller that must know what a user has selected.

// MayHold reports whether f can select a record that has the same values as rec in the named fields.
func (f *Filter) MayHold(rec []byte, fields ...string) bool {
	var cols []int
	for _, name := range fields {
		if id, ok := f.s.Index(name); ok {
			cols = append(cols, id)
		}
	}
	return f.match(f.t.on(cols), rec)
}

// Split returns two conditions that hold wherever f does: one on the named fields, and one on all others. exact means
// that f is the first of them.
func (f *Filter) Split(fields ...string) (named, others Pred, exact bool) {
	cols, rest := []int{}, []int{colSeq, colTime}
	for id := range f.s.NumFields() {
		if slices.Contains(fields, f.s.MemberOf(id).Name) {
			cols = append(cols, id)
		} else {
			rest = append(rest, id)
		}
	}
	exact = !slices.ContainsFunc(f.t.columns(nil), func(id int) bool { return !slices.Contains(cols, id) })
	return f.t.on(cols).pred(), f.t.on(rest).pred(), exact
}

// A PeriodStart is a condition without the lower bounds of its period.
type PeriodStart struct {
	Widened   Pred
	Earlier   Pred // holds for the records below any of those bounds
	HasStart  bool // there was such a bound
	HasPeriod bool // some part of the condition compares a field of the period with constants
}

// CutStart removes from a condition the lower bounds that it demands of some fields, such as ts. Strings have no order,
// and so no bound. A 0 stands for no value in a stored field, and stays excluded. d may be nil.
func (f *Filter) CutStart(d Dictionary, fields ...string) (start PeriodStart) {
	where := f.t
	var below []*tree
	for _, name := range fields {
		c, err := lookup(f.s, name, 0)
		if err != nil {
			continue
		}
		start.HasPeriod = start.HasPeriod || f.t.bounds(c.id)
		least := domain(c.kind).lo
		if c.id >= 0 {
			least = order(1, c.kind.Signed())
		}
		allowed, isBounded := where.conjunct(c.id)
		if !isBounded || (d != nil && d.Has(name)) || allowed.hull().lo <= least {
			continue
		}
		before := set{{least, allowed.hull().lo - 1}}
		below = append(below, leaf(c.id, c.kind, before))
		where = combine(opAnd, []*tree{where.without(c.id), leaf(c.id, c.kind, allowed.or(before))})
	}
	start.Widened, start.Earlier, start.HasStart = where.pred(), combine(opOr, below).pred(), below != nil
	return start
}

// bounds reports whether some part of t compares a column with constants.
func (t *tree) bounds(col int) bool {
	return (t.op == opIn && t.col == col) || slices.ContainsFunc(t.kids, func(k *tree) bool { return k.bounds(col) })
}

// FirstTime returns a ts before which f holds for no record.
func (f *Filter) FirstTime() int64 {
	first, _ := f.t.times()
	return first
}

// LastTime returns a ts after which f holds for no record.
func (f *Filter) LastTime() int64 {
	_, last := f.t.times()
	return last
}
