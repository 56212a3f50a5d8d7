package query

import (
	"math"
	"unsafe"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/format/exact"
)

// Sums, differences and bit operations are exact modulo any power of two. If a test's fields have the
// same size and its result fits that size, it therefore needs no wider values.
//
// In a running process, that saves over a third of `query --where 'flags & 4 != 0'` on the shape fill.

// testCompact is testInto for such a test. It reports whether t is one, in the open segment.
func (b *block) testCompact(t *test, m []uint64, depth int) bool {
	size := 0
	largest, ok := b.compactBound(t.term, &size)
	if !ok || size == 0 || size == 8 || max(largest, t.k.Approximate()) >= float64(uint64(1)<<(8*size-1)-1) {
		return false
	}
	switch size {
	case 1:
		compareSigned(t, m, computeCompact[uint8](b, t.term, depth), uint8(t.k[0]))
	case 2:
		compareSigned(t, m, computeCompact[uint16](b, t.term, depth), uint16(t.k[0]))
	default:
		compareSigned(t, m, computeCompact[uint32](b, t.term, depth), uint32(t.k[0]))
	}
	return true
}

// isDifference reports whether t compares the difference of two fields that have one size of 32 or 64 bits. A
// comparison of two fields has that form.
func (t *test) isDifference() bool {
	x := t.term
	if x.op != '-' || x.a.op != xField || x.b.op != xField {
		return false
	}
	return x.a.kind.Size() >= 4 && x.a.kind.Size() == x.b.kind.Size()
}

// testDifference is evalInto for a difference that fits its fields' size, which it tests without storing it. It
// reports whether t is one, in the open segment.
//
// In a running process, it saves about a third of `query --where 'sym == 400 && ask - bid > 1000'`.
func (b *block) testDifference(t *test, m, among []uint64, depth int) bool {
	if !t.isDifference() {
		return false
	}
	x, y := t.term.a, t.term.b
	if b.mayHaveNull(x) || b.mayHaveNull(y) {
		return false
	}
	largest := min(x.max, b.col(x.col).largest) + min(y.max, b.col(y.col).largest)
	equality := x.kind == y.kind && t.k == exact.Int{} && t.holds[0] == t.holds[2] // any difference may wrap around
	limit := math.Ldexp(0.99, 8*x.kind.Size()-1)
	if !equality && max(largest, t.k.Approximate()) >= limit {
		return false
	}
	if !b.listFew(among, x.col) {
		t.compareDifference(m, b.values(x.col), b.values(y.col))
		return true
	}
	found := b.maskAt(depth)[:kernel.Words(len(b.among))]
	t.compareDifference(found, b.takeFew(x.col, 0), b.takeFew(y.col, 1))
	b.spreadFew(m, found)
	return true
}

func (t *test) compareDifference(m []uint64, x, y vec) {
	if x.kind.Size() == 4 {
		compareDifferenceOf(t, m, words[uint32](x), words[uint32](y))
	} else {
		compareDifferenceOf(t, m, words[uint64](x), words[uint64](y))
	}
}

func compareDifferenceOf[T uint32 | uint64](t *test, m []uint64, x, y []T) {
	lo, span, ok := signedRange(t, T(t.k[0]))
	if !ok {
		clear(m)
		return
	}
	kernel.DifferenceInRange(m, x, y, lo, span)
}

// compactBound returns the largest magnitude of t, and sets the size of its fields.
func (b *block) compactBound(t *term, size *int) (largest float64, ok bool) {
	switch t.op {
	case xNumber:
		return t.max, true
	case xField:
		if *size == 0 {
			*size = t.kind.Size()
		}
		return min(t.max, b.col(t.col).largest), t.stored() && t.kind.Size() == *size
	case '+', '-', '&', '|':
		x, okA := b.compactBound(t.a, size)
		y, okB := b.compactBound(t.b, size)
		if t.op == '&' && t.b.op == xNumber && t.b.k.Sign() >= 0 {
			return y, okA && okB
		}
		return t.op.bound(x, y), okA && okB
	}
	return 0, false
}

func computeCompact[T kernel.Word](b *block, t *term, depth int) []T {
	if t.op == xField {
		return words[T](b.values(t.col))
	}
	out := unsafe.Slice((*T)(unsafe.Pointer(&sized(&b.register(depth).narrow, b.n)[0])), b.n)
	if t.op == xNumber {
		return fillWith(out, T(t.k[0]))
	}
	kernel.Combine(byte(t.op), out, computeCompact[T](b, t.a, depth), computeCompact[T](b, t.b, depth+1))
	return out
}
