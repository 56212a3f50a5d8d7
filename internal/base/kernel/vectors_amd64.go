//go:build !purego

package kernel

import (
	"math"
	"math/bits"
	"unsafe"
)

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

// Kernels by the logarithm of a value's size.
var (
	addKernels      = [...]func(dst, a, b *uint64, n int){add8AVX2, add16AVX2, add32AVX2, add64AVX2}
	subtractKernels = [...]func(dst, a, b *uint64, n int){subtract8AVX2, subtract16AVX2, subtract32AVX2, subtract64AVX2}
)

// combineFast does as many values as assembly can, and returns their number.
func combineFast[T Word](op byte, dst, a, b []T) int {
	size := bits.TrailingZeros(uint(unsafe.Sizeof(dst[0])))
	n := fast(len(dst) << size / 8)
	if n == 0 {
		return 0
	}
	to, x, y := ptr[uint64](dst), ptr[uint64](a), ptr[uint64](b)
	switch op {
	case '+':
		addKernels[size](to, x, y, n)
	case '-':
		subtractKernels[size](to, x, y, n)
	case '*':
		multiplySmallAVX2(to, x, y, n)
	case '/':
		divideSmallAVX2(to, x, y, n)
	case '&':
		andAVX2(to, x, y, n)
	default:
		orAVX2(to, x, y, n)
	}
	return 8 * n >> size
}

// remainderSmallFast rounds the reciprocal up, so that no product is below the true quotient's integer part. The
// product errs by less than 2^-50 of itself. That is less than 1/d, the least distance to the next integer.
func remainderSmallFast(dst, src []uint64, d float64) int {
	n := fast(len(dst))
	if n > 0 {
		remainderSmallAVX2(&dst[0], &src[0], n, math.Float64bits(d), math.Float64bits(math.Nextafter(1/d, 2)))
	}
	return n
}

func differenceInRangeFast[T Word](dst []uint64, a, b []T, lo, span T) int {
	n := fast(len(a))
	switch {
	case n == 0:
	case unsafe.Sizeof(lo) == 4:
		differenceInRange32AVX2(&dst[:n/64][0], ptr[uint32](a), ptr[uint32](b), n, uint32(lo), uint32(span))
	default:
		differenceInRange64AVX2(&dst[:n/64][0], ptr[uint64](a), ptr[uint64](b), n, uint64(lo), uint64(span))
	}
	return n
}

func appendDigitsFast(dst, src []uint64, radix uint32, base uint64) int {
	n := fast(len(dst))
	if n > 0 {
		appendDigitsAVX2(&dst[0], &src[0], n, uint64(radix), base)
	}
	return n
}

func appendPlacesFast[T Word](dst []uint16, src []T, base T, radix uint16) int {
	n := fast(len(dst))
	switch size := unsafe.Sizeof(base); {
	case n == 0:
	case size == 1:
		appendPlaces8AVX2(&dst[0], ptr[uint8](src), n, uint8(base), radix)
	case size == 2:
		appendPlaces16AVX2(&dst[0], ptr[uint16](src), n, uint16(base), radix)
	case size == 4:
		appendPlaces32AVX2(&dst[0], ptr[uint32](src), n, uint16(base), radix)
	default:
		appendPlaces64AVX2(&dst[0], ptr[uint64](src), n, uint16(base), radix)
	}
	return n
}

func absoluteFast(dst, src []uint64) int {
	n := fast(len(dst))
	if n > 0 {
		absoluteAVX2(&dst[0], &src[0], &src[0], n)
	}
	return n
}

func mixFast(dst, src []uint64) int {
	n := fast(len(dst))
	if n > 0 {
		mixAVX2(&dst[0], &src[0], n)
	}
	return n
}

func blendFast(dst, mask, yes, no []uint64) int {
	n := fast(len(dst))
	if n > 0 {
		blendAVX2(&dst[0], &mask[0], &yes[0], &no[0], n)
	}
	return n
}
