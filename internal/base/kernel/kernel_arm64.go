//go:build !purego

package kernel

import (
	"unsafe"

	"golang.org/x/sys/cpu"
)

var canSIMD = cpu.ARM64.HasASIMD

// The kernels take n values of size bytes, n a positive multiple of 64. A nil mask takes every value.
// sign and flip are those of flipFor.

//go:noescape
func sumNEON(src unsafe.Pointer, n int, size uintptr, mask *uint64, sign uint64) (sum int64)

//go:noescape
func minMaxNEON(src unsafe.Pointer, n int, size uintptr, mask *uint64, flip uint64) (lo, hi uint64)

//go:noescape
func dotSumNEON(a unsafe.Pointer, n int, size uintptr, mask *uint64, b unsafe.Pointer) (dot, sum int64)

//go:noescape
func inRangeNEON(src unsafe.Pointer, n int, size uintptr, dst *uint64, lo, span uint64)

func inRangeFast[T Word](dst []uint64, src []T, lo, span T) {
	inRangeNEON(unsafe.Pointer(&src[0]), len(src), unsafe.Sizeof(lo), &dst[:len(src)/64][0], uint64(lo), uint64(span))
}

func sumFast[T Word](src []T, mask []uint64, isSigned bool) int64 {
	sign := flipFor[T](isSigned)
	return sumNEON(unsafe.Pointer(&src[0]), len(src), unsafe.Sizeof(sign), maskFor(mask, len(src)), uint64(sign))
}

func minMaxFast[T Word](src []T, mask []uint64, flip T) (lo, hi T) {
	l, h := minMaxNEON(unsafe.Pointer(&src[0]), len(src), unsafe.Sizeof(flip), maskFor(mask, len(src)), uint64(flip))
	return T(l), T(h)
}

func dotSumFast[T uint32 | uint64](a, b []T, mask []uint64) (dot, sum int64) {
	return dotSumNEON(unsafe.Pointer(&a[0]), len(a), unsafe.Sizeof(a[0]), maskFor(mask, len(a)), unsafe.Pointer(&b[0]))
}
