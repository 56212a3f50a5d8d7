package index

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/klauspost/crc32"
)

// A slotCodec converts between the sorted pairs of a slot and its bytes: a CRC, their number, and the Rice codes of
// their differences. The CRC is seeded with the run and the slot, so a wrong offset or a replaced file fails it too.
type slotCodec struct {
	digest       uint32
	hashShift    uint // from the top of a pair to the bottom
	positionBits uint
	valueBits    uint // of a hash and a position, without the bits that choose the slot
	riceBits     uint
	segments     uint64
}

func newSlotCodec(h *head, digest uint32) slotCodec {
	c := slotCodec{digest: digest, hashShift: uint(64 - h.HashBits), segments: uint64(h.Segments)}
	c.positionBits = uint(bits.Len32(h.Segments - 1))
	c.valueBits = uint(h.HashBits-h.SlotBits) + c.positionBits
	c.riceBits = c.valueBits - min(c.valueBits, uint(bits.Len64(h.Pairs>>h.SlotBits)))
	return c
}

func (c *slotCodec) checksum(slot uint64, b []byte) uint32 {
	return crc32.Update(c.digest+uint32(slot), castagnoli, b)
}

// append appends the bytes of a slot. Bits are written lowest first, a word at a time: the word at the end is written
// again with each code, and no code needs a branch.
func (c *slotCodec) append(b []byte, slot uint64, pairs []pair) []byte {
	start := len(b)
	b = binary.AppendUvarint(le.AppendUint32(b, 0), uint64(len(pairs)))
	riceBits, positionBits, hashShift := c.riceBits&63, c.positionBits&63, c.hashShift&63 // as in decode
	zerosMax := 1 << (c.valueBits - riceBits)                                             // of all codes together
	at := uint(len(b))
	b = append(b, make([]byte, (len(pairs)*int(riceBits+1)+zerosMax)/8+16)...)
	previous, low := slot<<c.valueBits, uint64(1)<<riceBits-1
	var pending uint64 // the bits from byte at on
	var n uint         // how many those are
	for _, p := range pairs {
		value := p>>hashShift<<positionBits | uint64(positionOf(p))
		difference := value - previous
		previous = value
		n += uint(difference >> riceBits)
		if n+1+riceBits > 63 { // the zeros end in a later byte, and those before it are complete
			at += n / 8
			pending, n = 0, n&7
		}
		pending |= (difference&low<<1 | 1) << (n & 63)
		n += 1 + riceBits
		le.PutUint64(b[at:], pending)
		at += n / 8
		pending >>= n & 56
		n &= 7
	}
	b = b[:at+(n+7)/8]
	le.PutUint32(b[start:], c.checksum(slot, b[start+crcSize:]))
	return b
}

// bitsAt returns at least 57 bits of b from a bit on. Those beyond its end are 0.
func bitsAt(b []byte, at uint) uint64 {
	if at/8+8 <= uint(len(b)) {
		return le.Uint64(b[at/8:]) >> (at % 8)
	}
	var rest [8]byte
	copy(rest[:], b[min(at/8, uint(len(b))):])
	return le.Uint64(rest[:]) >> (at % 8)
}

// allHashes makes decode read a whole slot.
const allHashes = math.MaxUint64

// decode appends the pairs of a slot to dst, up to those of the hash last.
func (c *slotCodec) decode(dst []pair, slot, last uint64, b []byte) ([]pair, error) {
	if len(b) <= crcSize || le.Uint32(b) != c.checksum(slot, b[crcSize:]) {
		return nil, ErrUnusable
	}
	count, n := binary.Uvarint(b[crcSize:])
	if n <= 0 {
		return nil, ErrUnusable
	}
	at, end := 8*uint(crcSize+n), 8*uint(len(b))
	value, limit := slot<<c.valueBits, (slot+1)<<c.valueBits
	// The masks change no count. They save the compiler a check in each shift of this loop, where lookups spend most.
	riceBits, positionBits, hashShift := c.riceBits&63, c.positionBits&63, c.hashShift&63
	low, positions := uint64(1)<<riceBits-1, uint64(1)<<positionBits-1
	highest := last>>hashShift<<positionBits | positions
	for range count {
		word := bitsAt(b, at)
		zeros := uint(bits.TrailingZeros64(word))
		word >>= (zeros + 1) & 63
		if zeros+riceBits > 56 { // the code does not fit in one load
			zeros = zerosAt(b, at)
			word = bitsAt(b, at+zeros+1)
		}
		value += uint64(zeros)<<riceBits | word&low
		at += zeros + 1 + riceBits
		if at > end || zeros > slotPairs || value >= limit || value&positions >= c.segments {
			return nil, ErrUnusable
		}
		if value > highest {
			break
		}
		dst = append(dst, value>>positionBits<<hashShift|value&positions)
	}
	return dst, nil
}

// zerosAt counts the zeros from a bit on, until they are more than a code can have.
func zerosAt(b []byte, at uint) (zeros uint) {
	for zeros <= slotPairs && bitsAt(b, at+zeros)&1 == 0 {
		zeros++
	}
	return zeros
}
