package kernel

import (
	"math"
	"math/bits"
)

// Widen extends the values of src to 64 bits.
func Widen[T uint8 | uint16 | uint32](dst []uint64, src []T, isSigned bool) {
	n, flip := widenFast(dst[:len(src)], src, isSigned), flipFor[T](isSigned)
	dst = dst[n:len(src)]
	for i, x := range src[n:] {
		dst[i] = uint64(x^flip) - uint64(flip)
	}
}

// Combine sets dst[i] to a[i] op b[i], where op is one of + - & |. dst may be a or b.
func Combine[T Word](op byte, dst, a, b []T) {
	a, b = a[:len(dst)], b[:len(dst)]
	for i := combineFast(op, dst, a, b); i < len(dst); i++ {
		switch op {
		case '+':
			dst[i] = a[i] + b[i]
		case '-':
			dst[i] = a[i] - b[i]
		case '&':
			dst[i] = a[i] & b[i]
		default:
			dst[i] = a[i] | b[i]
		}
	}
}

// MultiplySmall sets dst[i] to a[i]*b[i], for signed values within the int32 range. dst may be a or b.
func MultiplySmall(dst, a, b []uint64) {
	a, b = a[:len(dst)], b[:len(dst)]
	for i := combineFast('*', dst, a, b); i < len(dst); i++ {
		dst[i] = a[i] * b[i]
	}
}

// DivideSmallMax is the magnitude that the operands of DivideSmall must stay below.
const DivideSmallMax = 1 << 51

// DivideSmall sets dst[i] to the signed a[i]/b[i], rounded half to even, for b[i] > 0. dst may be a or b.
//
// Floating point is exact here. A quotient that is not halfway between two integers is at least 1/(2b) away from
// there, and the division errs by less than 1/(4b).
func DivideSmall(dst, a, b []uint64) {
	a, b = a[:len(dst)], b[:len(dst)]
	for i := combineFast('/', dst, a, b); i < len(dst); i++ {
		quotient := float64(int64(a[i])) / float64(int64(b[i]))
		dst[i] = uint64(int64(math.RoundToEven(quotient)))
	}
}

// remainderSmallMax is the magnitude below which remainders are exact in floating point.
const remainderSmallMax = 1 << 50

// Remainder sets dst[i] to the signed src[i] % d, for d > 0. No magnitude in src exceeds largest. dst may be src.
func Remainder(dst, src []uint64, d uint64, largest float64) {
	src = src[:len(dst)]
	if largest < remainderSmallMax && d < remainderSmallMax {
		n := remainderSmallFast(dst, src, float64(d))
		dst, src = dst[n:], src[n:]
	}
	reciprocal := math.MaxUint64 / d
	for i, a := range src {
		sign := uint64(int64(a) >> 63)
		size := (a ^ sign) - sign
		quotient, _ := bits.Mul64(size, reciprocal) // too small by at most 1
		rest := size - quotient*d
		dst[i] = (min(rest, rest-d) ^ sign) - sign
	}
}

// DifferenceInRange is InRange for the values a[i]-b[i], which wrap around.
func DifferenceInRange[T uint32 | uint64](dst []uint64, a, b []T, lo, span T) {
	b = b[:len(a)]
	for i := differenceInRangeFast(dst, a, b, lo, span); i < len(a); i += 64 {
		var word uint64
		for k := min(i+64, len(a)) - 1; k >= i; k-- {
			var bit uint64
			if a[k]-b[k]-lo <= span {
				bit = 1
			}
			word = word<<1 | bit
		}
		dst[i/64] = word
	}
}

// AppendDigits sets dst[i] to uint32(dst[i])*radix + src[i] - base.
func AppendDigits(dst, src []uint64, radix uint32, base uint64) {
	src = src[:len(dst)]
	for i := appendDigitsFast(dst, src, radix, base); i < len(dst); i++ {
		dst[i] = uint64(uint32(dst[i]))*uint64(radix) + src[i] - base
	}
}

// AppendPlaces sets dst[i] to dst[i]*radix + uint16(src[i]-base).
func AppendPlaces[T Word](dst []uint16, src []T, base T, radix uint16) {
	src = src[:len(dst)]
	for i := appendPlacesFast(dst, src, base, radix); i < len(dst); i++ {
		dst[i] = dst[i]*radix + uint16(src[i]-base)
	}
}

// Absolute sets dst[i] to the magnitude of the signed src[i]. dst may be src.
func Absolute(dst, src []uint64) {
	src = src[:len(dst)]
	for i := absoluteFast(dst, src); i < len(dst); i++ {
		dst[i] = uint64(max(int64(src[i]), -int64(src[i])))
	}
}

// MixOne is the finalizer of SplitMix64. Stored hashes depend on it.
func MixOne(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Mix sets dst[i] to MixOne(dst[i] ^ src[i]).
func Mix(dst, src []uint64) {
	src = src[:len(dst)]
	for i := mixFast(dst, src); i < len(dst); i++ {
		dst[i] = MixOne(dst[i] ^ src[i])
	}
}

// Blend sets dst[i] to yes[i] where the mask has bit i, and to no[i] elsewhere. dst may be either.
func Blend(dst, mask, yes, no []uint64) {
	mask, yes, no = mask[:Words(len(dst))], yes[:len(dst)], no[:len(dst)]
	for i := blendFast(dst, mask, yes, no); i < len(dst); i++ {
		dst[i] = no[i] ^ (no[i]^yes[i])&-(mask[i/64]>>(i%64)&1)
	}
}
