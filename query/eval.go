package query

import (
	"math/bits"

	"example.com/ledger/internal/base/kernel"
)

// maskAt returns the mask of a depth, made when it is first wanted.
func (b *block) maskAt(depth int) []uint64 {
	for len(b.mask) <= depth {
		b.mask = append(b.mask, make([]uint64, kernel.Words(blockColumns)))
	}
	return b.mask[depth][:kernel.Words(b.n)]
}

// eval returns the mask of the window's records for which t holds, with zeros
// after the last. It is valid until the next call.
func (b *block) eval(t *tree) []uint64 {
	m := b.maskAt(0)
	b.evalInto(t, m, nil, 1)
	return m
}

// evalInto fills m. Only the bits that are set in among count, unless that is nil.
func (b *block) evalInto(t *tree, m, among []uint64, depth int) {
	switch t.op {
	case opIn:
		if t.col == colSeq && !b.copied {
			b.seqsInto(t.set, m)
			return
		}
		if b.blocks != nil && b.packedInto(t, m, among) || b.sparseInto(t, m, among, depth) {
			return
		}
		b.leafInto(t, b.values(t.col), m, depth)
		return
	case opIDs:
		b.idsInto(t.ids, m, among, depth)
		return
	case opTest:
		if !b.testDifference(t.test, m, among, depth) {
			b.testInto(t.test, m, depth)
		}
		return
	case opAnd:
		kernel.FillMask(m, b.n)
	default:
		clear(m)
	}
	for i, k := range t.kids {
		if i == 0 {
			b.evalInto(k, m, among, depth)
			continue
		}
		tmp := b.maskAt(depth)
		if t.op == opAnd {
			if isZero(m) {
				return
			}
			b.evalInto(k, tmp, m, depth+1)
			for j := range m {
				m[j] &= tmp[j]
			}
			continue
		}
		b.evalInto(k, tmp, among, depth+1)
		for j := range m {
			m[j] |= tmp[j]
		}
	}
}

// seqsInto sets the bits of the records whose sequence numbers are in x. They are consecutive in a window.
func (b *block) seqsInto(x set, m []uint64) {
	clear(m)
	if b.n == 0 {
		return
	}
	first := b.g.SeqAt(b.lo)
	last := first + uint64(b.n-1)
	for _, s := range x.from(first) {
		if s.lo > last {
			return
		}
		from, to := max(s.lo, first)-first, min(s.hi, last)-first+1
		for ; from < to; from = from/64*64 + 64 {
			m[from/64] |= (1<<(to-from) - 1) << (from % 64)
		}
	}
}

// sparseBytes is the mean distance between values above which it is faster to fetch only those than to scan all.
const sparseBytes = 256

// sparseInto is leafInto for the few values that have a bit in among. It reports whether they are few.
func (b *block) sparseInto(t *tree, m, among []uint64, depth int) bool {
	if len(t.set) > spansMax || !b.listFew(among, t.col) {
		return false
	}
	found := b.maskAt(depth)[:kernel.Words(len(b.among))]
	b.leafInto(t, b.takeFew(t.col, 0), found, depth+1)
	b.spreadFew(m, found)
	return true
}

// listFew reports whether among has bits, but so few that it is faster to fetch only their values of a column. It
// then lists their positions in b.among.
func (b *block) listFew(among []uint64, col int) bool {
	c := b.col(col)
	if among == nil || c.stored == nil || kernel.Count(among, b.n)*sparseBytes > b.n*c.kind.Size() {
		return false
	}
	b.among = kernel.Select(b.among[:0], among, b.n)
	return len(b.among) > 0
}

// takeFew returns a column's values at b.among, in the scratch memory of the first or the second operand.
func (b *block) takeFew(col, operand int) vec {
	return take(b.values(col), b.among, sized(&b.amongValues[operand], len(b.among)))
}

// spreadFew sets m to found, which has one bit for each position in b.among.
func (b *block) spreadFew(m, found []uint64) {
	clear(m)
	for i, at := range b.among {
		m[at/64] |= found[i/64] >> (i % 64) & 1 << (at % 64)
	}
}

func isZero(m []uint64) bool {
	for _, w := range m {
		if w != 0 {
			return false
		}
	}
	return true
}

// spansMax is the number of spans up to which each is compared with all values.
const spansMax = 8

// leafInto fills m with the comparison of v with a leaf's set.
func (b *block) leafInto(t *tree, v vec, m []uint64, depth int) {
	if v.n == 0 {
		return
	}
	if t.rest != nil && len(t.rest) <= spansMax {
		b.spansInto(t.rest, v, m, depth)
		for i := range m {
			m[i] = ^m[i]
		}
		if r := v.n % 64; r != 0 {
			m[len(m)-1] &= 1<<r - 1
		}
		return
	}
	x := t.set
	if len(x) <= spansMax {
		b.spansInto(x, v, m, depth)
		return
	}
	if table := t.members(); table != nil {
		table.into(m, b.values64(t.col))
		return
	}
	compareSpan(x.hull(), v, m)
	isSigned := v.kind.Signed()
	for i, w := range m {
		for rest := w; rest != 0; rest &= rest - 1 {
			bit := rest & -rest
			if !x.has(order(bitsAt(v, i*64+bits.TrailingZeros64(rest)), isSigned)) {
				w &^= bit
			}
		}
		m[i] = w
	}
}

func (b *block) spansInto(x set, v vec, m []uint64, depth int) {
	compareSpan(x[0], v, m)
	for _, s := range x[1:] {
		tmp := b.maskAt(depth)
		compareSpan(s, v, tmp)
		for j := range m {
			m[j] |= tmp[j]
		}
	}
}

// compareSpan sets the bits of the values in s.
func compareSpan(s span, v vec, m []uint64) {
	lo := order(s.lo, v.kind.Signed()) // order turns numbers back, too
	n := s.hi - s.lo
	switch v.kind.Size() {
	case 1:
		kernel.InRange(m, words[uint8](v), uint8(lo), uint8(n))
	case 2:
		kernel.InRange(m, words[uint16](v), uint16(lo), uint16(n))
	case 4:
		kernel.InRange(m, words[uint32](v), uint32(lo), uint32(n))
	default:
		kernel.InRange(m, words[uint64](v), lo, n)
	}
}

// bitsAt returns value i of v, widened to 64 bits.
func bitsAt(v vec, i int) uint64 {
	isSigned := v.kind.Signed()
	switch v.kind.Size() {
	case 1:
		x := words[uint8](v)[i]
		if isSigned {
			return uint64(int8(x))
		}
		return uint64(x)
	case 2:
		x := words[uint16](v)[i]
		if isSigned {
			return uint64(int16(x))
		}
		return uint64(x)
	case 4:
		x := words[uint32](v)[i]
		if isSigned {
			return uint64(int32(x))
		}
		return uint64(x)
	}
	return words[uint64](v)[i]
}

// selected appends the positions in the window where t holds.
func (b *block) selected(dst []uint32, t *tree) []uint32 {
	if t == always {
		for i := range b.n {
			dst = append(dst, uint32(i))
		}
		return dst
	}
	return kernel.Select(dst, b.eval(t), b.n)
}
