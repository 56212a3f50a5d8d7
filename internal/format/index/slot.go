package index

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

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

// append appends the bytes of a slot. It overwrites pairs.
//
// Here and in decode, each step has a loop in a function of its own. Together they need more registers than there
// are. The masks of the shifts change no count, but save the compiler a check.
func (c *slotCodec) append(b []byte, slot uint64, pairs []pair) []byte {
	start := len(b)
	b = binary.AppendUvarint(le.AppendUint32(b, 0), uint64(len(pairs)))
	toDifferences(pairs, slot<<c.valueBits, c.hashShift-c.positionBits)
	zerosMax := 1 << (c.valueBits - c.riceBits) // of all codes together
	at := len(b)
	b = append(b, make([]byte, (len(pairs)*int(c.riceBits+1)+zerosMax)/8+16)...)
	b = b[:at+putCodes(b[at:], pairs, c.riceBits)]
	le.PutUint32(b[start:], c.checksum(slot, b[start+crcSize:]))
	return b
}

// toDifferences closes the gap of so many bits in each pair, and subtracts the value before.
//
//go:noinline
func toDifferences(pairs []pair, previous uint64, gap uint) {
	for i, p := range pairs {
		position := p % segmentsMax
		value := (p-position)>>(gap&63) | position
		pairs[i], previous = value-previous, value
	}
}

// putCodes writes Rice codes into zeros, and returns their size. Bits are written lowest first, a word at a time: the
// word at the end is written again with each code, and no code needs a branch.
func putCodes(b []byte, differences []uint64, riceBits uint) int {
	low := uint64(1)<<riceBits - 1
	var pending uint64 // the bits from byte at on
	var at, n uint     // n is how many those are
	for _, difference := range differences {
		n += uint(difference >> (riceBits & 63))
		if n+riceBits > 62 { // the zeros end in a later byte, and those before it are complete
			at += n / 8
			pending, n = 0, n&7
		}
		pending |= (difference&low<<1 + 1) << (n & 63)
		n += 1 + riceBits
		le.PutUint64(b[at:at+8:at+8], pending)
		at += n / 8
		pending >>= n & 56
		n &= 7
	}
	return int(at + (n+7)/8)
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
	b = b[crcSize+n:]
	if count > 8*uint64(len(b)) {
		return nil, ErrUnusable
	}
	positions, up := uint64(1)<<c.positionBits-1, (c.hashShift-c.positionBits)&63
	first, limit := slot<<c.valueBits, (slot+1)<<c.valueBits
	dst = slices.Grow(dst, int(count))
	values := dst[len(dst):][:count]
	n, ok := getValues(values, b, c.riceBits, first, min(last>>up|positions, limit-1))
	if !ok || (n < len(values) && values[n] >= limit) {
		return nil, ErrUnusable
	}
	for i, value := range values[:n] {
		position := value & positions
		if position >= c.segments {
			return nil, ErrUnusable
		}
		values[i] = (value-position)<<up | position
	}
	return dst[:len(dst)+n], nil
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
