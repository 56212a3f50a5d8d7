package packed

import "example.com/ledger/internal/base/kernel"

// Small reports whether Dot takes values of 32 bits that differ by up to a and b in their
// blocks: each fits 15 bits, and eight sums of their products 32 bits.
func Small(a, b uint64) bool { return max(a, b) < 1<<15 && a*b < 1<<25 }

// Pairs are a block's packed values in 16 bits each. Words of 32 bits have value i and,
// above it, value i+8.
type Pairs [Block]uint16

// Dot returns the sums of a, b and a*b over the packed values of two blocks that are
// Small, for the records whose bit in mask is set, or for all if mask is nil.
func Dot(a, b *View, mask *[Block / 64]uint64, scratch *[2]Pairs) (sa, sb, ab int64) {
	if sa, sb, ab, ok := dotFast(a, b, mask, scratch); ok {
		return sa, sb, ab
	}
	var x, y [Block]uint32
	a.Unpack(bytesOf(&x), 0)
	b.Unpack(bytesOf(&y), 0)
	if mask == nil {
		ab, sb = kernel.DotSum(x[:], y[:])
		return kernel.Sum(x[:], false), sb, ab
	}
	ab, sb = kernel.DotSumMasked(x[:], y[:], mask[:])
	return kernel.SumMasked(x[:], mask[:], false), sb, ab
}
