// Package kernel has the inner loops of query, and of sealing: comparisons that yield bit masks,
// sums, smallest and largest values, and dot products, over contiguous values
// of one width.
//
// Each has a plain Go form, which is the fallback and the oracle, and on amd64
// with AVX2 an assembly form, chosen when the process starts. Those for ranges,
// sums, extremes and dot products have one on arm64, too. All give the
// same results, bit for bit. Build with the tag purego to leave assembly out.
//
// A mask has one bit a value: bit i%64 of word i/64. Masks passed in may have
// any bits after the last value; masks written have zeros there. Functions
// don't keep their arguments and may be called by any number of goroutines.
package kernel

import (
	"math/bits"
	"sync/atomic"
	"unsafe"
)

//go:generate go -C gen run . -out ../kernel_amd64.s -stubs ../stubs_amd64.go -pkg kernel
//go:generate go -C gen run ./neon ../kernel_arm64.s ../../packed/kernel_arm64.s

// A Word is a column's value as stored: its bits without a sign.
type Word interface {
	uint8 | uint16 | uint32 | uint64
}

// chunk is the number of values that a call of a kernel may have: the lanes of
// the 16-bit sum hold no more.
const chunk = 1 << 18

var useSIMD atomic.Bool

func init() { useSIMD.Store(canSIMD) }

// SetFast chooses between assembly and plain Go where the machine has both, and
// returns whether assembly was in use. It is for tests; what runs meanwhile uses
// either, with the same result.
func SetFast(on bool) bool { return useSIMD.Swap(on && canSIMD) }

// fast returns how many of n values the assembly may have.
func fast(n int) int {
	if !useSIMD.Load() {
		return 0
	}
	return n &^ 63
}

// Words returns the length of a mask for n values.
func Words(n int) int { return (n + 63) / 64 }

// FillMask sets the first n bits of m and clears the rest of their last word.
func FillMask(m []uint64, n int) {
	for i := range n / 64 {
		m[i] = ^uint64(0)
	}
	if r := n % 64; r != 0 {
		m[n/64] = 1<<r - 1
	}
}

// Count returns how many of the first n bits of m are set.
func Count(m []uint64, n int) int {
	c := 0
	for _, w := range m[:n/64] {
		c += bits.OnesCount64(w)
	}
	if r := n % 64; r != 0 {
		c += bits.OnesCount64(m[n/64] << (64 - r))
	}
	return c
}

// Select appends the positions of the bits set among the first n of m to dst.
func Select(dst []uint32, m []uint64, n int) []uint32 {
	dst, done := selectFast(dst, m, n)
	for i := done / 64; i < Words(n); i++ {
		w := selected(m, 64*i, n)
		for base := uint32(64 * i); w != 0; w &= w - 1 {
			dst = append(dst, base+uint32(bits.TrailingZeros64(w)))
		}
	}
	return dst
}

// top is the sign bit of a width: flipping it turns the order of signed values
// into that of unsigned ones, and back.
func top[T Word]() T {
	var z T
	return ^z ^ (^z >> 1)
}

// Top returns the sign bit of T.
func Top[T Word]() T { return top[T]() }

// signed returns the value of x as a two's complement number.
func signed[T Word](x T) int64 {
	switch unsafe.Sizeof(x) { // the compiler keeps one case, and extends the sign as it loads
	case 1:
		return int64(int8(x))
	case 2:
		return int64(int16(x))
	case 4:
		return int64(int32(x))
	}
	return int64(x)
}
