package kernel

import "math/bits"

// A Bitmap is a set of values. That of x is the bit at Position(x).
type Bitmap struct {
	Words        []uint64
	Base, Factor uint64
	Shift        uint   // less than 64
	Last         uint64 // the highest position
}

// Position returns the number of the bit that stands for x.
func (b *Bitmap) Position(x uint64) uint64 { return min((x-b.Base)*b.Factor>>(b.Shift&63), b.Last) }

// Test sets bit i of dst to the bit of src[i]. It writes Words(len(src)) words.
func (b *Bitmap) Test(dst, src []uint64) {
	dst, _ = dst[:Words(len(src))], b.Words[b.Last/64]
	n := inBitmapFast(dst, src, b)
	clear(dst[n/64:])
	for i := n; i < len(src); i++ {
		at := b.Position(src[i])
		dst[i/64] |= b.Words[at/64] >> (at % 64) & 1 << (i % 64)
	}
}

// sparse reports whether a mask seems to select so few of n values that single loads beat vectors,
// which would fetch all cache lines near them.
func sparse(mask []uint64, n int) bool {
	sample := min(n, 2048)
	return n > 0 && Count(mask, sample) <= sample/128
}

// sumSparse collects positions before it loads, so that the cache misses overlap.
func sumSparse[T Word](src []T, mask []uint64, isSigned bool) (sum int64) {
	var at [256]uint32
	flip, n := flipFor[T](isSigned), 0
	for i := range Words(len(src)) {
		for w := selected(mask, 64*i, len(src)); w != 0; w &= w - 1 {
			at[n] = uint32(64*i + bits.TrailingZeros64(w))
			n++
		}
		if n > len(at)-64 || 64*i+64 >= len(src) {
			for _, p := range at[:n] {
				sum += int64(src[p]^flip) - int64(flip)
			}
			n = 0
		}
	}
	return sum
}
