package query

import (
	"cmp"
	"math"
	"math/big"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// Limits of magnitudes. They leave room for the rounding of the float64 estimates.
const (
	narrowMax = 0.99 * (1 << 63)  // fits int64
	wideMax   = 0.99 * (1 << 191) // fits exact.Int
)

// A term computes an integer from a record. Binding proves that it cannot overflow 192 bits.
type term struct {
	op    operator
	a, b  *term
	col   int // of xField; of xJoined, the index in the join's fields
	kind  schema.Kind
	null  *int64    // the field's value that means null
	k     exact.Int // of xNumber
	cond  *tree
	codes translation

	max      float64 // of the absolute value
	size     int     // operations
	nullable bool
}

func constantTerm(k exact.Int) *term { return &term{op: xNumber, k: k, max: k.Approximate(), size: 1} }

func columnTerm(c column) *term {
	return &term{op: xField, col: c.id, kind: c.kind, max: float64(magnitude(domain(c.kind), c.kind.Signed())), size: 1}
}

// bound returns the largest magnitude of a result, given those of the operands.
func (o operator) bound(a, b float64) float64 {
	switch o {
	case '+', '-':
		return a + b
	case '*':
		return max(a, 1) * max(b, 1)
	case '&', '|':
		return 2 * max(a, b)
	case xIf:
		return max(a, b)
	case xSign:
		return 1
	case xRecode:
		return max(a, noCode)
	}
	return a
}

// newTerm returns an operation on a and b, which is nil for an operator with one operand.
func newTerm(o operator, a, b *term) *term {
	other := cmp.Or(b, &term{op: xNumber})
	t := &term{op: o, a: a, b: b, max: o.bound(a.max, other.max), size: 1 + a.size + other.size,
		nullable: a.nullable || other.nullable || o == xSign || o == '%'}
	if max(a.max, other.max) > wideMax {
		t.max = math.Inf(1)
	}
	if a.op == xNumber && other.op == xNumber && o != xIf && t.max <= wideMax {
		if k, ok := o.apply(a.k, other.k); ok {
			return constantTerm(k)
		}
	}
	return t
}

// product multiplies terms, of which nil is 1.
func product(a, b *term) *term {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	return newTerm('*', a, b)
}

// factored turns if(c, a*b, 0) into a*if(c, b, 0), and returns any other term as it is. The sum of a product of two
// narrow terms needs no wide value for each record.
func (t *term) factored() *term {
	if t.op != xIf || t.nullable || t.narrow() {
		return t
	}
	choice := func(yes, no *term) *term {
		c := newTerm(xIf, yes, no)
		c.cond = t.cond
		return c
	}
	switch {
	case t.a.hasNarrowFactors() && t.b.isZero():
		return product(t.a.a, choice(t.a.b, t.b))
	case t.a.isZero() && t.b.hasNarrowFactors():
		return product(t.b.a, choice(t.a, t.b.b))
	}
	return t
}

func (t *term) isZero() bool { return t.op == xNumber && t.k == exact.Int{} }

func (t *term) hasNarrowFactors() bool { return t.op == '*' && t.a.narrow() && t.b.narrow() }

// scaledBy multiplies t, which may be nil, by k > 0.
func (t *term) scaledBy(k *big.Int) *term {
	switch {
	case k.BitLen() == 1:
		return t
	case k.BitLen() > exact.BitsMax:
		return &term{op: xNumber, max: math.Inf(1)}
	}
	return product(t, constantTerm(exact.FromBig(k)))
}

// check refuses a term that is too long or could overflow.
func (t *term) check(pos int) error {
	switch {
	case t == nil:
	case t.max > wideMax:
		return syntax.BadAt(pos, "this could need more than 191 bits: multiply fewer 64-bit values")
	case t.size > operandsMax:
		return syntax.BadAt(pos, "this needs more than %d operations per record", operandsMax)
	}
	return nil
}

// narrow reports whether all values fit int64.
func (t *term) narrow() bool { return t.max < narrowMax || t.kind == schema.I64 }

// stored reports whether t is a field without nulls, which the kernels read as it is.
func (t *term) stored() bool { return t.op == xField && !t.nullable }

func (t *term) equal(o *term) bool {
	if t == nil || o == nil {
		return t == o
	}
	return t.op == o.op && t.col == o.col && t.k == o.k && t.cond == o.cond && t.a.equal(o.a) && t.b.equal(o.b)
}

// columns adds the columns that t reads to cols.
func (t *term) columns(cols []int) []int {
	switch {
	case t == nil:
		return cols
	case t.op == xField:
		return addColumn(cols, t.col)
	case t.op == xIf:
		cols = t.cond.columns(cols)
	}
	return t.b.columns(t.a.columns(cols))
}

// compute returns the value of t for one record in row form. It is false for null.
func (f *Filter) compute(t *term, rec []byte) (exact.Int, bool) {
	switch {
	case t == nil:
		return exact.Int{}, true
	case t.op == xNumber:
		return t.k, true
	case t.op == xField:
		stored := f.bits(rec, t.col, t.kind)
		return exact.FromBits(stored, t.kind.Signed()), t.null == nil || *t.null != int64(stored)
	case t.op == xIf && f.match(t.cond, rec):
		return f.compute(t.a, rec)
	case t.op == xIf:
		return f.compute(t.b, rec)
	}
	a, hasA := f.compute(t.a, rec)
	b, hasB := f.compute(t.b, rec)
	if t.op == xRecode {
		a[0] = t.codes.of(a[0])
	}
	a, ok := t.op.apply(a, b)
	return a, ok && hasA && hasB
}
