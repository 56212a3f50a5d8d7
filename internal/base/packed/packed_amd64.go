//go:build !purego

package packed

import (
	"unsafe"

	"golang.org/x/sys/cpu"
)

// fast chooses assembly; tests turn it off.
var fast = cpu.X86.HasAVX2

// The following report false where there is no kernel. Slices have their full lengths.

func packFast(dst, src []byte, base uint64, width, size int) bool {
	return packAVX2(&dst[0], &src[0], base, width, size)
}

func unpackFast(dst, src []byte, base uint64, width, size int) bool {
	return unpackAVX2(&dst[0], &src[0], base, width, size)
}

func inRangeFast(mask *[Block / 64]uint64, src []byte, lo, n uint64, width, size int) bool {
	least := uint64(1) << (size - 1) // the smallest signed number
	return inRangeAVX2(&mask[0], &src[0], least-lo, least+n+1, width, size)
}

func loadFast(w *Words, src *byte, stride, n int) bool {
	wordsAVX2(&w[0][0], src, stride, n)
	return true
}

func narrowFast(dst *byte, src *uint64, shift, size, n int) {
	switch size {
	case 1:
		narrow8AVX2(dst, src, uint64(shift), n)
	case 2:
		narrow16AVX2(dst, src, uint64(shift), n)
	default:
		narrow32AVX2(dst, src, uint64(shift), n)
	}
}

func dotFast(a, b *View, mask *[Block / 64]uint64, scratch *[2]Pairs) (sa, sb, ab int64, ok bool) {
	if !fast {
		return 0, 0, 0, false
	}
	x, y := a.pairs(&scratch[0]), b.pairs(&scratch[1])
	var out [24]uint32
	if mask == nil {
		dotPairsAVX2(x, y, &out)
	} else {
		dotPairsMaskedAVX2(x, y, &mask[0], &out)
	}
	for i := range 8 {
		sa, sb, ab = sa+int64(out[i]), sb+int64(out[8+i]), ab+int64(out[16+i])
	}
	return sa, sb, ab, true
}

// pairs returns the packed values as Pairs, which those of 16 bits are.
func (v *View) pairs(scratch *Pairs) *byte {
	bits, to := v.Bits[:Size(v.Width)], (*byte)(unsafe.Pointer(scratch))
	switch {
	case v.Width == 0:
		clear(scratch[:])
	case v.Width == 16:
		return &bits[0]
	default:
		pairsAVX2(to, &bits[0], v.Width, v.Size)
	}
	return to
}
