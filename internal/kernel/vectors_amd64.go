//go:build !purego

package kernel

import "unsafe"

// widenFast does as many values as assembly can, and returns their number.
func widenFast[T Word](dst []uint64, src []T, isSigned bool) int {
	n := fast(len(src))
	switch size := unsafe.Sizeof(src[0]); {
	case n == 0:
	case size == 1 && isSigned:
		widenI8AVX2(&dst[0], ptr[uint8](src), n)
	case size == 1:
		widenU8AVX2(&dst[0], ptr[uint8](src), n)
	case size == 2 && isSigned:
		widenI16AVX2(&dst[0], ptr[uint16](src), n)
	case size == 2:
		widenU16AVX2(&dst[0], ptr[uint16](src), n)
	case isSigned:
		widenI32AVX2(&dst[0], ptr[uint32](src), n)
	default:
		widenU32AVX2(&dst[0], ptr[uint32](src), n)
	}
	return n
}

// combineFast does as many values as assembly can, and returns their number.
func combineFast(op byte, dst, a, b []uint64) int {
	n := fast(len(dst))
	switch {
	case n == 0:
	case op == '+':
		add64AVX2(&dst[0], &a[0], &b[0], n)
	case op == '-':
		subtract64AVX2(&dst[0], &a[0], &b[0], n)
	case op == '&':
		and64AVX2(&dst[0], &a[0], &b[0], n)
	default:
		or64AVX2(&dst[0], &a[0], &b[0], n)
	}
	return n
}
