package abi

import "math"

// A numbering is the order in which a table gives out its symbols.
type numbering uint8

const (
	from1       numbering = iota
	from256               // for two bytes, in a process without narrower symbols
	downFrom127           // and then up from 128, so that it meets the low bytes of from256 late

	// An assignment to a narrower field keeps the low half of a symbol. In these two, that half counts down from 255,
	// and changes only when the high half has had all its values. So a narrowed symbol is a number that the narrower
	// table gives out last or never, and is refused. The symbols that fit a signed field come first. With two bytes:
	//
	//	0x01ff, 0x02ff ... 0x7fff, 0x01fe ... 0x7f00, and then 0x80ff ... 0xff00
	halvesOf8
	halvesOf16
)

func (n numbering) halfBits() uint {
	if n == halvesOf8 {
		return 8
	}
	return 16
}

// outOfRange is the result for a symbol or an index that a numbering does not have.
const outOfRange = math.MaxUint64

func (n numbering) symbolAt(index uint64) uint64 {
	switch {
	case n == from256:
		return index + 256
	case n == downFrom127 && index < 127:
		return 127 - index
	case n == from1, n == downFrom127:
		return index + 1
	}
	bits := n.halfBits()
	values := uint64(1) << bits
	firstHigh, highs := uint64(1), values/2-1
	if signed := highs * values; index >= signed {
		index -= signed
		firstHigh, highs = values/2, values/2
	}
	if index >= highs*values {
		return outOfRange
	}
	low := (255 - index/highs) & (values - 1)
	return (firstHigh+index%highs)<<bits | low
}

// indexOf is the inverse of symbolAt. It runs for each value of an append.
func (n numbering) indexOf(symbol uint64) uint64 {
	switch {
	case n == from256:
		return symbol - 256
	case n == downFrom127 && symbol-1 < 127:
		return 127 - symbol
	case n == from1, n == downFrom127:
		return symbol - 1
	}
	bits := n.halfBits()
	half := uint64(1) << bits / 2
	high, round := symbol>>bits, (255-symbol)&(2*half-1)
	if high-1 < half-1 {
		return round*(half-1) + high - 1
	}
	if high-half < half {
		return (half-1)<<bits + round*half + high - half
	}
	return outOfRange
}
