package query

import (
	"cmp"
	"math"
	"math/bits"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/schema"
)

// windowComputed is the number of records scanned at a time for terms and for the group table, so
// that intermediate values stay in a core's own cache.
const windowComputed = 2048

// A vector holds a term's values for the selected records of a window. It has 64 bits per value
// whenever the window's values allow.
type vector struct {
	narrow []uint64 // as int64; nil if wide
	wide   []exact.Int
	null   []bool  // nil if no value is null
	max    float64 // no magnitude is larger
}

// A register is scratch memory for one vector.
type register struct {
	narrow []uint64
	wide   []exact.Int
	null   []bool
	floats []float64
}

// sized returns n items of a scratch slice, with undefined contents.
func sized[T any](scratch *[]T, n int) []T {
	if cap(*scratch) < n {
		*scratch = make([]T, max(n, 2*cap(*scratch)))
	}
	return (*scratch)[:n]
}

func (b *block) register(depth int) *register {
	for len(b.registers) <= depth {
		b.registers = append(b.registers, new(register))
	}
	return b.registers[depth]
}

func (v *vector) len() int { return len(v.narrow) + len(v.wide) }

func (v *vector) at(i int) exact.Int {
	if v.narrow != nil {
		return exact.Of(int64(v.narrow[i]))
	}
	return v.wide[i]
}

// exact returns value i. It is false for null.
func (v *vector) exact(i int) (exact.Int, bool) { return v.at(i), v.null == nil || !v.null[i] }

// measure lowers max to what the values need.
func (v *vector) measure() {
	v.max = 0
	if len(v.narrow) > 0 {
		lo, hi := kernel.MinMax(v.narrow, true)
		v.max = max(-float64(int64(lo)), float64(int64(hi)))
	}
	for _, x := range v.wide {
		v.max = max(v.max, x.Approximate())
	}
}

// widened returns the values with 192 bits.
func (r *register) widened(v vector) []exact.Int {
	if v.narrow == nil {
		return v.wide
	}
	out := sized(&r.wide, len(v.narrow))
	for i, x := range v.narrow {
		sign, w := uint64(int64(x)>>63), &out[i]
		w[0], w[1], w[2] = x, sign, sign
	}
	return out
}

// word returns one of the three words of each value.
func (r *register) word(v vector, word int) []uint64 {
	if v.narrow != nil && word == 0 {
		return v.narrow
	}
	out := sized(&r.narrow, v.len())
	for i := range out {
		out[i] = v.at(i)[word]
	}
	return out
}

// fromBits returns a field's values, which are at most limit in magnitude.
func (r *register) fromBits(values []uint64, kind schema.Kind, limit float64) vector {
	if kind == schema.U64 && limit >= narrowMax {
		_, hi := kernel.MinMax(values, false)
		if limit = float64(hi); hi > math.MaxInt64 {
			out := sized(&r.wide, len(values))
			for i, x := range values {
				out[i] = exact.Int{x}
			}
			return vector{wide: out, max: limit}
		}
	}
	return vector{narrow: values, max: limit}
}

// nulls returns a copy of null, which may be nil, that can be changed.
func (r *register) nulls(null []bool, n int) []bool {
	out := sized(&r.null, n)
	clear(out[copy(out, null):])
	return out
}

// either returns which values are null in a or b.
func (r *register) either(a, b []bool) []bool {
	if b == nil {
		return a
	}
	out := r.nulls(a, len(b))
	for i, null := range b {
		out[i] = out[i] || null
	}
	return out
}

func fillWith[T any](s []T, x T) []T {
	s[0] = x
	for n := 1; n < len(s); n *= 2 {
		copy(s[n:], s[:n])
	}
	return s
}

// gatherInto returns the items at the ascending positions sel, or all if that is nil.
func gatherInto[T any](scratch *[]T, items []T, sel []uint32) []T {
	if sel == nil || items == nil {
		return items
	}
	out := sized(scratch, len(sel))
	for i, at := range sel {
		out[i] = items[at]
	}
	return out
}

// compute evaluates t for the positions sel, or for the whole window; neither is empty. It may
// overwrite the registers and masks from depth on.
func (b *block) compute(t *term, sel []uint32, depth int) vector {
	if t == nil {
		return vector{}
	}
	r, n := b.register(depth), cmp.Or(len(sel), b.n)
	switch {
	case t.op == xField || t.op == xJoined:
		return b.fieldVector(t, sel, r)
	case t.op == xNumber && t.narrow():
		return vector{narrow: fillWith(sized(&r.narrow, n), t.k[0]), max: t.max}
	case t.op == xNumber:
		return vector{wide: fillWith(sized(&r.wide, n), t.k), max: t.max}
	}
	if t.op == '*' && t.b.op == xSign {
		return b.timesSign(t, sel, depth)
	}
	if t.op == xRound {
		return b.quotient(t, sel, depth)
	}
	if branch := b.onlyBranch(t); branch != nil {
		return b.compute(branch, sel, depth)
	}
	x := b.compute(t.a, sel, depth)
	if t.op == '%' && x.narrow != nil && t.b.op == xNumber && t.b.narrow() && t.b.k.Sign() > 0 {
		return r.remainder(x, t.b.k[0])
	}
	y := b.compute(t.b, sel, depth+1)
	switch t.op {
	case xIf:
		mask := b.maskAt(depth + 2)
		b.evalInto(t.cond, mask, nil, depth+3)
		return r.choose(mask, sel, x, y, b.register(depth+1))
	case xRecode:
		codes := sized(&r.narrow, n)
		for i, code := range r.word(x, 0) {
			codes[i] = t.codes.of(code)
		}
		out := r.fromBits(codes, t.a.kind, t.max)
		out.null = x.null
		return out
	}
	return r.operate(t.op, x, y, b.register(depth+1))
}

// onlyBranch returns the branch that an if takes for the whole part, or nil. Bounds often decide a condition on times.
func (b *block) onlyBranch(t *term) *term {
	if t.op != xIf || b.copied {
		return nil
	}
	switch t.cond.under(func(id int) (span, bool) { return b.col(id).bounds, true }) {
	case always:
		return t.a
	case never:
		return t.b
	}
	return nil
}

// mayHaveNull reports whether the field t may have its null value in the window. Every further time has one, but most
// segments' bounds rule it out.
func (b *block) mayHaveNull(t *term) bool {
	if t.null == nil || t.op == xJoined || b.copied {
		return t.null != nil
	}
	c := b.col(t.col)
	null := order(uint64(*t.null), c.kind.Signed())
	return c.bounds.lo <= null && null <= c.bounds.hi
}

func (b *block) fieldVector(t *term, sel []uint32, r *register) vector {
	var values []uint64
	var null []bool
	limit := t.max
	if t.op == xJoined {
		values, null = gatherInto(&r.narrow, b.matches.values[t.col], sel), gatherInto(&r.null, b.matches.null, sel)
	} else {
		values, limit = b.packed64(t.col, sel), min(limit, b.col(t.col).largest)
	}
	if b.mayHaveNull(t) {
		null = r.nulls(null, len(values))
		for i, x := range values {
			null[i] = null[i] || int64(x) == *t.null
		}
	}
	v := r.fromBits(values, t.kind, limit)
	v.null = null
	return v
}

// testInto sets the bits of the window's records for which t holds.
func (b *block) testInto(t *test, m []uint64, depth int) {
	if b.testCompact(t, m, depth) {
		return
	}
	if b.estimated[t.term] && t.term.op.keepsError() {
		t.compareEstimate(m, b.estimate(t.term, nil, depth))
		return
	}
	v := b.compute(t.term, nil, depth)
	if v.wide != nil && t.term.op.keepsError() {
		b.setEstimated(t.term, true)
	}
	k, fits := t.k.Int64()
	if v.narrow != nil && fits && k > math.MinInt64 && k < math.MaxInt64 {
		compareSigned(t, m, v.narrow, uint64(k))
	} else {
		t.compareWide(m, b.register(depth).widened(v))
	}
	for i, null := range v.null {
		if null && t.null {
			m[i/64] |= 1 << (i % 64)
		} else if null {
			m[i/64] &^= 1 << (i % 64)
		}
	}
}

// compareSigned sets the bits of the values for which t holds with the constant k.
func compareSigned[T kernel.Word](t *test, m []uint64, values []T, k T) {
	lo, span, ok := signedRange(t, k)
	if !ok {
		clear(m)
		return
	}
	kernel.InRange(m, values, lo, span)
}

// signedRange returns the values for which t holds, unless there are none, as one range. It wraps around for
// "not equal". k must not be an extreme of T.
func signedRange[T kernel.Word](t *test, k T) (lo, span T, ok bool) {
	starts, ends := [3]T{kernel.Top[T](), k, k + 1}, [3]T{k - 1, k, kernel.Top[T]() - 1}
	first, last := 0, 2
	for i, holds := range t.holds {
		if holds && !t.holds[(i+2)%3] {
			first = i
		}
		if holds && !t.holds[(i+1)%3] {
			last = i
		}
	}
	return starts[first], ends[last] - starts[first], t.holds[first]
}

func (t *test) compareWide(m []uint64, values []exact.Int) {
	clear(m)
	outcomes := bit(t.holds[2]) | bit(t.holds[0])<<1 | bit(t.holds[1])<<2
	for i := range values {
		x := &values[i]
		d0, below := bits.Sub64(x[0], t.k[0], 0)
		d1, below := bits.Sub64(x[1], t.k[1], below)
		d2, below := bits.Sub64(x[2]^1<<63, t.k[2]^1<<63, below)
		m[uint(i)/64] |= outcomes >> ((below + 2*bit(d0|d1|d2 == 0)) & 3) & 1 << (uint(i) % 64)
	}
}

func bit(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}
