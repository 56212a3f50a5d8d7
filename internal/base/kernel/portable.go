package kernel

import "math/bits"

// The plain Go twins. bench/arm64 counts their instructions.

func inRangeGo[T Word](dst []uint64, src []T, lo, span T) {
	for at := 0; at < len(src); at += 64 {
		values := src[at:min(at+64, len(src))]
		var w uint64
		for i := len(values) - 1; i >= 0; i-- {
			var bit uint64
			if values[i]-lo <= span {
				bit = 1
			}
			w = w<<1 | bit
		}
		dst[at/64] = w
	}
}

// sumGo wraps for 64 bits.
func sumGo[T Word](src []T, isSigned bool) (sum int64) {
	flip := int64(flipFor[T](isSigned))
	for _, x := range src {
		sum += int64(x) ^ flip
	}
	return sum - int64(len(src))*flip
}

// selected returns the bits of a mask for the values from at on, a multiple of 64, and before n.
func selected(mask []uint64, at, n int) uint64 { return mask[at/64] & (1<<uint(n-at) - 1) }

func sumMaskedGo[T Word](src []T, mask []uint64, isSigned bool) (sum int64) {
	flip := int64(flipFor[T](isSigned))
	for at := 0; at < len(src); at += 64 {
		for w := selected(mask, at, len(src)); w != 0; w &= w - 1 {
			sum += (int64(src[at+bits.TrailingZeros64(w)]) ^ flip) - flip
		}
	}
	return sum
}

// minMaxGo needs len(src) > 0. The order is that of x^flip, unsigned.
func minMaxGo[T Word](src []T, flip T) (lo, hi T) {
	lo, hi = src[0]^flip, src[0]^flip
	for _, x := range src {
		x ^= flip
		lo, hi = min(lo, x), max(hi, x)
	}
	return lo ^ flip, hi ^ flip
}

func minMaxMaskedGo[T Word](src []T, mask []uint64, flip T) (lo, hi T) {
	lo, hi = ^T(0), 0
	for at := 0; at < len(src); at += 64 {
		for w := selected(mask, at, len(src)); w != 0; w &= w - 1 {
			x := src[at+bits.TrailingZeros64(w)] ^ flip
			lo, hi = min(lo, x), max(hi, x)
		}
	}
	return lo ^ flip, hi ^ flip
}

func dotSumGo[T Word](a, b []T) (dot, sum int64) {
	b = b[:len(a)]
	for i, x := range a {
		q := signed(b[i])
		sum += q
		dot += signed(x) * q
	}
	return dot, sum
}

func dotSumMaskedGo[T Word](a, b []T, mask []uint64) (dot, sum int64) {
	b = b[:len(a)]
	for at := 0; at < len(a); at += 64 {
		for w := selected(mask, at, len(a)); w != 0; w &= w - 1 {
			i := at + bits.TrailingZeros64(w)
			q := signed(b[i])
			sum += q
			dot += signed(a[i]) * q
		}
	}
	return dot, sum
}
