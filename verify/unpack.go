package verify

import (
	"encoding/binary"
	"fmt"
	"slices"

	"example.com/ledger/schema"
)

// A packed column, as docs/spec/format.md has it: read here value by value, and not by what
// packs them.
const (
	blockValues = 1024
	blockEntry  = 24 // of the directory, bytes
	laneStep    = 32 // bytes between two words of a lane, in all kinds
)

// widths are the bits that a packed value may have.
var widths = []byte{0, 1, 2, 4, 8, 12, 16, 20, 24, 32, 40, 48, 64}

// directorySize returns the bytes before the first block of n values.
func directorySize(n uint64) int64 {
	return int64((blocksOf(n)*blockEntry + alignment - 1) / alignment * alignment)
}

func blocksOf(n uint64) uint64 { return (n + blockValues - 1) / blockValues }

// A packedColumn is read block by block.
type packedColumn struct {
	kind      schema.Kind
	count     uint64
	directory []byte

	end         int64 // of the blocks that were read, from the column's begin
	least, most byte  // bits of a value
	seen        extent
	bad         string
}

// next returns the entry of block i, or nil where it can't be one: then p.bad says why.
func (p *packedColumn) next(i int) []byte {
	e := p.directory[i*blockEntry:][:blockEntry]
	width, at := e[20], int64(unsigned(e[16:20]))*alignment
	if !slices.Contains(widths, width) || int(width) > 8*p.kind.Size() || at != p.end || unsigned(e[21:]) != 0 {
		p.bad = fmt.Sprintf("block %d: %d bits at %d, want at %d", i, width, at, p.end)
		return nil
	}
	p.end += blockValues / 8 * int64(width)
	p.least, p.most = min(p.least, width), max(p.most, width)
	return e
}

// each calls f with the values of each block, as a plain column has them. read fills b
// with the column's bytes from at on. What is wrong with the column is in p.bad.
func (p *packedColumn) each(read func(b []byte, at int64) error, f func(values []byte)) error {
	var bits, values [blockValues * 8]byte
	size := p.kind.Size()
	p.end, p.least, p.seen = int64(len(p.directory)), 64, newExtent(p.kind)
	rest := p.count
	for i := 0; rest > 0; i++ {
		at := p.end
		e := p.next(i)
		if e == nil {
			return nil
		}
		b := bits[:p.end-at]
		if err := read(b, at); err != nil {
			return err
		}
		all := values[:blockValues*size]
		unpack(all, b, size, int(e[20]), unsigned(e[:8]))
		n := min(rest, blockValues)
		if p.check(i, e, all, int(n)); p.bad != "" {
			return nil
		}
		f(all[:int(n)*size])
		rest -= n
	}
	for _, c := range p.directory[blocksOf(p.count)*blockEntry:] {
		if c != 0 {
			p.bad = "the directory's end is not zero"
		}
	}
	return nil
}

// check compares the n values of block i, and those that fill it up, with its entry.
func (p *packedColumn) check(i int, entry, values []byte, n int) {
	x, after := newExtent(p.kind), newExtent(p.kind)
	x.last = p.seen.last
	x.add(values[:n*p.kind.Size()])
	p.seen.lo, p.seen.hi, p.seen.last = min(p.seen.lo, x.lo), max(p.seen.hi, x.hi), x.last
	p.seen.sorted = p.seen.sorted && x.sorted
	after.add(values[n*p.kind.Size():])
	lo, hi := int64(unsigned(entry[:8])), int64(unsigned(entry[8:16]))
	switch {
	case x.value(x.lo) != lo || x.value(x.hi) != hi:
		p.bad = fmt.Sprintf("block %d has %d to %d, its entry says %d to %d", i, x.value(x.lo), x.value(x.hi), lo, hi)
	case int(entry[20]) != widthOf(uint64(hi-lo), 8*p.kind.Size()):
		p.bad = fmt.Sprintf("block %d has %d bits per value, for %d to %d", i, entry[20], lo, hi)
	case n < blockValues && (after.lo != x.lo || after.hi != x.lo):
		p.bad = fmt.Sprintf("block %d is not padded with %d", i, lo)
	}
}

// widthOf returns the bits of packed values that differ by up to most; plain ones have size.
func widthOf(most uint64, size int) int {
	i := slices.IndexFunc(widths, func(w byte) bool { return most>>w == 0 })
	return min(int(widths[i]), size)
}

// unpack puts the 1,024 values of a block, each of size bytes, close together.
func unpack(dst, block []byte, size, width int, least uint64) {
	if width == 8*size {
		least = 0 // it is the values themselves
	}
	for lane := 0; lane < laneStep; lane += size {
		at, shift := lane, 0 // of the value's lowest bit: its word, and the bit in it
		for to := lane; to < len(dst); to += laneStep {
			v := uint64(0)
			if width > 0 {
				v = word(block[at:], size) >> shift
			}
			if shift+width > 8*size { // its high bits are in the lane's next word
				v |= word(block[at+laneStep:], size) << (8*size - shift)
			}
			putWord(dst[to:], size, least+v&(1<<width-1))
			if shift += width; shift >= 8*size {
				at, shift = at+laneStep, shift-8*size
			}
		}
	}
}

func word(b []byte, size int) uint64 {
	switch size {
	case 1:
		return uint64(b[0])
	case 2:
		return uint64(binary.LittleEndian.Uint16(b))
	case 4:
		return uint64(binary.LittleEndian.Uint32(b))
	}
	return binary.LittleEndian.Uint64(b)
}

func putWord(b []byte, size int, v uint64) {
	switch size {
	case 1:
		b[0] = byte(v)
	case 2:
		binary.LittleEndian.PutUint16(b, uint16(v))
	case 4:
		binary.LittleEndian.PutUint32(b, uint32(v))
	default:
		binary.LittleEndian.PutUint64(b, v)
	}
}

// unpacked returns the n values of a packed column that is right.
func unpacked(b []byte, n uint64, k schema.Kind) []byte {
	p := packedColumn{kind: k, count: n, directory: b[:directorySize(n)]}
	out := make([]byte, 0, int(n)*k.Size())
	_ = p.each(func(to []byte, at int64) error { copy(to, b[at:]); return nil },
		func(values []byte) { out = append(out, values...) })
	return out
}

// packedSize returns the size of the packed column of n values that b begins with, or 0 if
// it doesn't begin with the directory of one.
func packedSize(b []byte, n uint64, k schema.Kind) int {
	if int64(len(b)) < directorySize(n) {
		return 0
	}
	p := packedColumn{kind: k, count: n, directory: b[:directorySize(n)], end: directorySize(n)}
	for i := range int(blocksOf(n)) {
		if p.next(i) == nil || p.end > int64(len(b)) {
			return 0
		}
	}
	return int(p.end)
}

// remake makes again what follows from the widths and the values of a packed column, which
// is all of b: the rest of its directory, zeros, and what fills up the last block. It
// returns the values' extent, and goes no further than the widths are right.
func remake(b []byte, n uint64, k schema.Kind) extent {
	var values [blockValues * 8]byte
	size, at := k.Size(), int(directorySize(n))
	x := newExtent(k)
	for i := range int(blocksOf(n)) {
		e := b[i*blockEntry:][:blockEntry]
		width := int(e[20])
		if width > 8*size || blockValues/8*width > len(b)-at {
			return x
		}
		block, used := b[at:][:blockValues/8*width], int(min(n-uint64(i)*blockValues, blockValues))
		unpack(values[:blockValues*size], block, size, width, unsigned(e[:8]))
		one := newExtent(k)
		one.add(values[:used*size])
		fillUp(block, size, width, used, uint64(one.value(one.lo)))
		binary.LittleEndian.PutUint64(e, uint64(one.value(one.lo)))
		binary.LittleEndian.PutUint64(e[8:], uint64(one.value(one.hi)))
		binary.LittleEndian.PutUint32(e[16:], uint32(at/alignment))
		clear(e[21:])
		x.add(values[:used*size])
		at += len(block)
	}
	clear(b[blocksOf(n)*blockEntry : directorySize(n)])
	return x
}

// fillUp puts the least value after the first n of a block.
func fillUp(block []byte, size, width, n int, least uint64) {
	if width == 8*size {
		for at := n * size; at < len(block); at += size {
			putWord(block[at:], size, least)
		}
		return
	}
	for lane := 0; lane < laneStep; lane += size {
		bits := (n*size - lane + laneStep - 1) / laneStep * width // of the lane's first values
		at, shift := lane+bits/(8*size)*laneStep, bits%(8*size)
		for ; at < len(block); at, shift = at+laneStep, 0 {
			putWord(block[at:], size, word(block[at:], size)&(1<<shift-1))
		}
	}
}
