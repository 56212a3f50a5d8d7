//go:build !purego

package kernel

import (
	"math/bits"
	"slices"
)

// inBitmapFast does as many values as assembly can, and returns their number.
func inBitmapFast(dst, src []uint64, b *Bitmap) int {
	n := fast(len(src))
	if n > 0 {
		inBitmapAVX2(&dst[0], &src[0], n, &b.Words[0], b.Base, b.Factor, uint64(b.Shift), b.Last)
	}
	return n
}

// bitPositions has the positions of each byte's set bits, one per byte.
var bitPositions = func() (table [256]uint64) {
	for b := 1; b < len(table); b++ {
		table[b] = table[b&(b-1)]<<8 | uint64(bits.TrailingZeros(uint(b)))
	}
	return table
}()

// selectFast does as many bits as assembly can, and returns their number.
func selectFast(dst []uint32, m []uint64, n int) ([]uint32, int) {
	n = fast(n)
	count := Count(m, n)
	if count <= n/64 {
		return dst, 0
	}
	dst = slices.Grow(dst, count+8)
	selectAVX2(&dst[:cap(dst)][len(dst)], &m[0], n, &bitPositions)
	return dst[:len(dst)+count], n
}
