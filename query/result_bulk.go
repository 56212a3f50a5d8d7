package query

import (
	"example.com/ledger/internal/keytable"
)

// Int64s is a faster At for many rows. It fills dst with a column's stored values from a row on,
// with the column's Scale. If it returns false, use At: a value may be null, a quotient or too large.
func (r *Result) Int64s(dst []int64, row, column int) bool {
	ids, c := r.rows[row:row+len(dst)], &r.Columns[column]
	if column >= r.Keys {
		return r.p.aggs[column-r.Keys].integers(r.g, ids, dst)
	}
	negative := lane{r.g.table.Rows()[column:], r.g.table.Stride()}.read(ids, dst, 0)
	if r.p.cut != nil && column == 0 {
		var previous, start int64
		for i, n := range dst {
			if i == 0 || n != previous {
				start, _ = r.p.cut.bounds(n)
			}
			previous, dst[i] = n, start
		}
	}
	return c.Kind.Signed() || !negative
}

// integers is Int64s for groups.
func (a *boundAgg) integers(g *groups, ids []uint32, dst []int64) bool {
	switch {
	case a.fn == fnCount:
		return !g.lane(a.count).read(ids, dst, 0)
	case a.digits != a.scale:
		return false
	case a.fn == fnSum || a.fn == fnNotional:
		g.lane(a.from[0]).read(ids, dst, 0)
		return g.excess[a.from[0]] == nil
	case oneValue[a.fn] == 0 || a.wide || a.count > 0 || g.p.width == 0:
		return false
	}
	flip := order(0, a.signed && (a.fn == fnMin || a.fn == fnMax))
	return !g.lane(a.from[0]).read(ids, dst, flip) || a.signed
}

// read copies each group's word xor flip, and reports whether any result is negative.
//
//go:noinline
func (l lane) read(ids []uint32, dst []int64, flip uint64) bool {
	all := int64(0)
	for i, id := range ids {
		dst[i] = int64(l.rows[int(id)*l.stride] ^ flip)
		all |= dst[i]
	}
	return all < 0
}

// filter removes the groups, at most keytable.Batch, for which t does not hold.
func (c *calculation) filter(t *groupTest, ids []uint32) []uint32 {
	if t.left == nil && (t.op == opAnd) != t.opposite {
		for _, kid := range t.kids {
			ids = c.filter(kid, ids)
		}
		return ids
	}
	var values [keytable.Batch]int64
	n := uint64(0)
	if limit, ok := t.limit(); ok && c.r.p.aggs[t.left.index].integers(c.r.g, ids, values[:]) {
		keep := [3]bool{t.op.holds(-1), t.op.holds(0), t.op.holds(1)}
		for i, id := range ids {
			ids[n] = id
			n += bit(keep[bit(values[i] >= limit)+bit(values[i] > limit)] != t.opposite)
		}
		return ids[:n]
	}
	for _, c.group = range ids {
		ids[n] = c.group
		n += bit(c.holds(t))
	}
	return ids[:n]
}

// limit returns the stored value that t compares an aggregate with, if that is what it does.
func (t *groupTest) limit() (int64, bool) {
	if t.left == nil || t.op == opNull || t.left.op != xAggregate || t.right.op != xNumber {
		return 0, false
	}
	stored, exact := intValue(t.right.k.num, t.right.scale).scaled(t.left.scale)
	limit, fits := stored.int64()
	return limit, exact && fits
}
