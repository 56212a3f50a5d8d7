package index

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// A slot of version 1 is a CRC, the number of its values, and the Rice codes of their differences in ascending order.

// decodeRice is decode for such a slot. It ends after the pairs of the hash last.
func (c *slotCodec) decodeRice(dst []pair, slot, last uint64, b []byte) ([]pair, error) {
	if len(b) <= crcSize || le.Uint32(b) != c.checksum(slot, b[crcSize:]) {
		return nil, ErrUnusable
	}
	count, n := binary.Uvarint(b[crcSize:])
	if n <= 0 {
		return nil, ErrUnusable
	}
	b = b[crcSize+n:]
	if count > 8*uint64(len(b)) {
		return nil, ErrUnusable
	}
	first, limit := slot<<c.valueBits, (slot+1)<<c.valueBits
	dst = slices.Grow(dst, int(count))
	values := dst[len(dst):][:count]
	n, ok := getValues(values, b, c.riceBits, first, min(last>>c.gap|c.positions, limit-1))
	if !ok || (n < len(values) && values[n] >= limit) {
		return nil, ErrUnusable
	}
	for i, value := range values[:n] {
		position := value & c.positions
		if position >= c.segments {
			return nil, ErrUnusable
		}
		values[i] = (value-position)<<c.gap | position
	}
	return dst[:len(dst)+n], nil
}

// searchRice is search for such a slot.
func (c *slotCodec) searchRice(found []pair, slot uint64, hashes []uint64, b []byte) ([]pair, error) {
	found, err := c.decodeRice(found[:0], slot, hashes[len(hashes)-1], b)
	down := c.gap + c.positionBits
	first, _ := slices.BinarySearch(found, hashes[0]>>down<<down)
	found = slices.Delete(found, 0, first)
	return slices.DeleteFunc(found, func(p pair) bool { return !c.hasOneOf(p, hashes) }), err
}

// bitsAt returns at least 57 bits of b from a bit on. Those beyond its end are 0.
func bitsAt(b []byte, at uint) uint64 {
	first := at / 8
	if first+8 <= uint(len(b)) {
		return le.Uint64(b[first:first+8:first+8]) >> (at % 8)
	}
	var word uint64
	for i := uint(len(b)); i > first; i-- { // a call of copy would make the callers spill their registers
		word = word<<8 | uint64(b[i-1])
	}
	return word >> (at % 8)
}

// getValues adds up Rice codes from a value on, and stops after the first sum above highest. It returns how many
// precede that one.
func getValues(values []uint64, b []byte, riceBits uint, value, highest uint64) (n int, ok bool) {
	unit, at := uint64(1)<<riceBits, uint(0)
	for ; n < len(values); n++ {
		word := bitsAt(b, at)
		zeros := uint(bits.TrailingZeros64(word | 1<<63))
		word = word >> (zeros & 63) >> 1
		if zeros+riceBits > 56 { // the code does not fit in one load
			zeros = zerosAt(b, at)
			word = bitsAt(b, at+zeros+1)
			if zeros > slotPairs {
				return 0, false
			}
		}
		value += uint64(zeros)*unit | word&(unit-1)
		at += zeros + 1 + riceBits
		values[n] = value
		if value > highest {
			break
		}
	}
	return n, at <= 8*uint(len(b))
}

// zerosAt counts the zeros from a bit on, until they are more than a code can have.
func zerosAt(b []byte, at uint) (zeros uint) {
	for ; at/8 < uint(len(b)) && zeros <= slotPairs; at, zeros = at+1, zeros+1 {
		if b[at/8]>>(at%8)&1 != 0 {
			return zeros
		}
	}
	return slotPairs + 1
}
