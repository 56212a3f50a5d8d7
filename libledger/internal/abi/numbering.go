package abi

import "math"

// A numbering is the order in which a table gives out its symbols. The value 0 counts from 1. Any other is the number
// of bits in the low half of a symbol, which is what an assignment to a narrower field keeps.
//
// The low half counts down from 255, and changes only when the high half has had all its values. So a narrowed symbol
// is a number that the narrower table gives out last or never, and is refused. The symbols that fit a signed field
// come first. With 8 bits:
//
//	0x01ff, 0x02ff ... 0x7fff, 0x01fe ... 0x7f00, and then 0x80ff ... 0xff00
type numbering uint8

// outOfRange is the result for a symbol or an index that a numbering does not have.
const outOfRange = math.MaxUint64

func (n numbering) symbolAt(index uint64) uint64 {
	if n == 0 {
		return index + 1
	}
	values := uint64(1) << n
	firstHigh, highs := uint64(1), values/2-1
	if signed := highs * values; index >= signed {
		index -= signed
		firstHigh, highs = values/2, values/2
	}
	if index >= highs*values {
		return outOfRange
	}
	low := (255 - index/highs) & (values - 1)
	return (firstHigh+index%highs)<<n | low
}

// indexOf is the inverse of symbolAt. It runs for each value of an append.
func (n numbering) indexOf(symbol uint64) uint64 {
	if n == 0 {
		return symbol - 1
	}
	half := uint64(1) << n / 2
	high, round := symbol>>n, (255-symbol)&(2*half-1)
	if high-1 < half-1 {
		return round*(half-1) + high - 1
	}
	if high-half < half {
		return (half-1)<<n + round*half + high - half
	}
	return outOfRange
}
