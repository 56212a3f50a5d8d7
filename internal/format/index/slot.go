package index

import (
	"math"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/klauspost/crc32"
)

// entrySizeMin lets an entry be loaded and stored as one word, because the slot's CRC follows the last one.
const entrySizeMin = 8 - crcSize

// A slotCodec converts between the pairs of a slot and its bytes: entries of one size in no order, and a CRC. The CRC
// is seeded with the run and the slot, so a wrong offset or a replaced file fails it too.
//
// A value is a pair without the gap between its hash and its position. An entry has its low valueBits, and the bits
// above those are the number of the slot.
type slotCodec struct {
	digest       uint32
	gap          uint
	positionBits uint
	positions    uint64 // a mask of those bits
	valueBits    uint
	entrySize    int
	segments     uint64

	isRice   bool // the run has version 1, which is only read
	riceBits uint
}

func newSlotCodec(h *head, digest uint32) slotCodec {
	c := slotCodec{digest: digest, segments: uint64(h.Segments), isRice: h.Magic == riceMagic}
	c.positionBits = uint(bits.Len32(h.Segments - 1))
	c.positions = 1<<c.positionBits - 1
	c.gap = uint(64-h.HashBits) - c.positionBits
	c.valueBits = uint(h.HashBits-h.SlotBits) + c.positionBits
	c.entrySize = max(entrySizeMin, int(c.valueBits+7)/8)
	c.riceBits = c.valueBits - min(c.valueBits, uint(bits.Len64(h.Pairs>>h.SlotBits)))
	return c
}

func (c *slotCodec) checksum(slot uint64, b []byte) uint32 {
	return crc32.Update(c.digest+uint32(slot), castagnoli, b)
}

// encode deals pairs into the slots from first on, and returns their bytes in the memory of b. There is one slot for
// each element of ends, which gets the slot's end. Their number is a power of two, and first is a multiple of it.
func (c *slotCodec) encode(b []byte, pairs []pair, first uint64, ends []uint32) []byte {
	countParts(ends, pairs, c.gap+c.valueBits)
	size := uint32(0)
	for i, count := range ends {
		ends[i] = size
		size += count*uint32(c.entrySize) + crcSize
	}
	b = slices.Grow(b[:0], int(size))[:size]
	c.putEntries(b, ends, pairs)
	start := uint32(0)
	for i, end := range ends {
		le.PutUint32(b[end:], c.checksum(first+uint64(i), b[start:end]))
		start = end + crcSize
		ends[i] = start
	}
	return b
}

// putEntries writes each pair at the place of its slot, and advances that place. In its caller, the loop would lose its
// registers. The masks of the shifts change no count, but save the compiler a check.
//
//go:noinline
func (c *slotCodec) putEntries(b []byte, places []uint32, pairs []pair) {
	gap, down, entrySize := c.gap&63, (c.gap+c.valueBits)&63, uint32(c.entrySize)
	hashMask, slotMask := c.hashMask(), uint64(len(places)-1)
	for _, p := range pairs {
		place := &places[p>>down&slotMask]
		at := *place
		*place = at + entrySize
		le.PutUint64(wordAt(b, uint(at)), p>>gap&hashMask|p%segmentsMax)
	}
}

// hashMask has the bits of an entry that come from the hash.
func (c *slotCodec) hashMask() uint64 { return (1<<c.valueBits - 1) &^ c.positions }

// wordAt returns the eight bytes from an entry on. It checks only the first, which nearly doubles the speed of a loop.
func wordAt(b []byte, entry uint) []byte { return (*[8]byte)(unsafe.Pointer(&b[entry]))[:] }

// count checks a slot, and returns the number of its entries.
func (c *slotCodec) count(slot uint64, b []byte) (int, error) {
	size := len(b) - crcSize
	if size < 0 || size%c.entrySize != 0 || le.Uint32(b[size:]) != c.checksum(slot, b[:size]) {
		return 0, ErrUnusable
	}
	return size / c.entrySize, nil
}

// decode appends the pairs of a slot to dst.
func (c *slotCodec) decode(dst []pair, slot uint64, b []byte) ([]pair, error) {
	if c.isRice {
		return c.decodeRice(dst, slot, math.MaxUint64, b)
	}
	count, err := c.count(slot, b)
	if err != nil {
		return nil, err
	}
	dst = slices.Grow(dst, count)
	if highest := c.getEntries(dst[len(dst):][:count], b, slot); highest >= c.segments {
		return nil, ErrUnusable
	}
	return dst[:len(dst)+count], nil
}

// getEntries fills pairs from the entries of a slot, and returns their highest position.
//
//go:noinline
func (c *slotCodec) getEntries(pairs []pair, b []byte, slot uint64) (highest uint64) {
	positions, gap, entrySize := c.positions, c.gap&63, uint(c.entrySize)
	hashMask, ofSlot := c.hashMask(), slot<<c.valueBits<<gap
	at := uint(0)
	for i := range pairs {
		entry := le.Uint64(wordAt(b, at))
		pairs[i] = ofSlot | entry&hashMask<<gap | entry&positions
		highest = max(highest, entry&positions)
		at += entrySize
	}
	return highest
}
