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
		return selectSparse(dst, m[:n/64]), n
	}
	dst = slices.Grow(dst, count+8)
	selectAVX2(&dst[:cap(dst)][len(dst)], &m[0], n, &bitPositions)
	return dst[:len(dst)+count], n
}

// selectSparse lists the words that have bits first, so that no branch depends on whether a word has any.
func selectSparse(dst []uint32, m []uint64) []uint32 {
	var listed [256]uint8
	for from := 0; from < len(m); from += len(listed) {
		words, n := m[from:min(from+len(listed), len(m))], uint64(0)
		for i, w := range words {
			listed[uint8(n)] = uint8(i)
			n += (w | -w) >> 63
		}
		for _, i := range listed[:n] {
			base := uint32(64 * (from + int(i)))
			for w := words[i]; w != 0; w &= w - 1 {
				dst = append(dst, base+uint32(bits.TrailingZeros64(w)))
			}
		}
	}
	return dst
}
