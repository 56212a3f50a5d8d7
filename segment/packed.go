package segment

import (
	"encoding/binary"
	"math/bits"
	"unsafe"

	"example.com/ledger/internal/base/packed"
	"example.com/ledger/schema"
)

// A packed column has its values in blocks of 1,024, packed as package internal/base/packed
// says; the last block is filled up with its least value. First comes a directory, with
// an entry for each block, and zeros up to a multiple of 64:
//
//	offset size field
//	     0    8 min    the block's smallest value: signed, for u64 unsigned
//	     8    8 max    its largest
//	    16    4 at     where its bits begin in the column, / 64
//	    20    1 width  bits of a value, less min; at the kind's own width, of the value
//	    21    3 zero
//
// Then the blocks follow each other without a gap, in order.
const (
	offBlockMin   = 0
	offBlockMax   = 8
	offBlockAt    = 16
	offBlockWidth = 20
	offBlockZero  = 21
	blockEntry    = 24
)

// blocksOf returns how many blocks n values have.
func blocksOf(n uint64) uint64 { return n/packed.Block + min(n%packed.Block, 1) }

// directorySize returns the bytes before the first block of n values.
func directorySize(n uint64) int64 { return alignUp(int64(blocksOf(n)) * blockEntry) }

// A packedBlock is an entry of the directory.
type packedBlock struct {
	min, max int64  // bit patterns for U64
	at       uint32 // of its bits in the column, / 64
	width    uint8
}

// A packedColumn is a column whose directory was read and checked. The directory is a
// copy: bytes that change under the mapping give other values then, never a fault.
type packedColumn struct {
	bytes  []byte // all of the column
	kind   schema.Kind
	blocks []packedBlock
}

// decodePacked reads the directory of a column of n values. An error's offset counts from
// the column's begin.
func decodePacked(b []byte, n uint64, k schema.Kind) (*packedColumn, *CorruptError) {
	c := &packedColumn{bytes: b, kind: k, blocks: make([]packedBlock, blocksOf(n))}
	le, at := binary.LittleEndian, int(directorySize(n))
	for i := range c.blocks {
		e := b[i*blockEntry:][:blockEntry]
		p := packedBlock{int64(le.Uint64(e[offBlockMin:])), int64(le.Uint64(e[offBlockMax:])),
			le.Uint32(e[offBlockAt:]), e[offBlockWidth]}
		off, width := int64(i)*blockEntry, int(p.width)
		switch {
		case !packed.Valid(width, 8*k.Size()) || !allZero(e[offBlockZero:]):
			return nil, corrupt(off+offBlockWidth, "width", "%d bits for %v", width, k)
		case int64(p.at)*alignment != int64(at) || packed.Size(width) > len(b)-at:
			return nil, corrupt(off+offBlockAt, "at", "block %d is at %d, want %d of %d", i,
				int64(p.at)*alignment, at, len(b))
		case below(p.max, p.min, k):
			return nil, corrupt(off+offBlockMin, "min", "above max")
		case width != packed.Width(bits.Len64(uint64(p.max-p.min)), 8*k.Size()): // queries rely on it
			return nil, corrupt(off+offBlockWidth, "width", "%d bits for values from %d to %d", width, p.min, p.max)
		}
		c.blocks[i], at = p, at+packed.Size(width)
	}
	if at != len(b) {
		return nil, corrupt(int64(at), "column", "%d bytes follow the last block", len(b)-at)
	}
	return c, nil
}

// below reports whether a < b for values of a kind.
func below(a, b int64, k schema.Kind) bool {
	if k == schema.U64 {
		return uint64(a) < uint64(b)
	}
	return a < b
}

// view returns block i.
func (c *packedColumn) view(i int) packed.View {
	b := &c.blocks[i]
	at := int(b.at) * alignment
	return packed.View{Bits: c.bytes[at : at+packed.Size(int(b.width))], Width: int(b.width),
		Size: 8 * c.kind.Size(), Min: b.min, Max: b.max}
}

// at returns value i, as Values.At does.
func (c *packedColumn) at(i int) int64 {
	v := c.view(i / packed.Block)
	x := int64(v.Value(i%packed.Block)) + v.Base()
	shift := 64 - v.Size
	if c.kind.Signed() {
		return x << shift >> shift
	}
	return int64(uint64(x) << shift >> shift)
}

// fewValues is up to how many values are unpacked one by one.
const fewValues = 32

// copyTo fills dst with the values from lo on, close together. It begins where they may
// be stored.
func (c *packedColumn) copyTo(dst []byte, lo int) {
	size := c.kind.Size()
	for len(dst) > 0 {
		i, from := lo/packed.Block, lo%packed.Block
		n := min(packed.Block-from, len(dst)/size)
		switch {
		case n == packed.Block:
			v := c.view(i)
			v.Unpack(dst, uint64(v.Min))
		case n <= fewValues:
			for k := range n {
				putValue(dst[k*size:], c.at(lo+k), size)
			}
		default:
			c.part(dst[:n*size], i, from)
		}
		dst, lo = dst[n*size:], lo+n
	}
}

// part fills dst with values of block i, from one on.
func (c *packedColumn) part(dst []byte, i, from int) {
	var scratch [packed.Block]uint64
	values, v := unsafe.Slice((*byte)(unsafe.Pointer(&scratch)), len(scratch)*8), c.view(i)
	v.Unpack(values, uint64(v.Min))
	copy(dst, values[from*c.kind.Size():])
}

// putValue stores the lowest size bytes of v.
func putValue(dst []byte, v int64, size int) {
	switch size {
	case 1:
		dst[0] = byte(v)
	case 2:
		binary.LittleEndian.PutUint16(dst, uint16(v))
	case 4:
		binary.LittleEndian.PutUint32(dst, uint32(v))
	default:
		binary.LittleEndian.PutUint64(dst, uint64(v))
	}
}

// audit unpacks the column to values, and returns an error unless each block's smallest
// and largest value are those of its entry, and the last block is filled up with the
// smallest. An error's offset counts from the column's begin.
func (c *packedColumn) audit(values []byte) *CorruptError {
	c.copyTo(values, 0)
	size := c.kind.Size()
	for i, b := range c.blocks {
		of := values[i*packed.Block*size:]
		n := min(packed.Block, len(of)/size)
		for k := n; k < packed.Block; k++ {
			if v := c.at(i*packed.Block + k); v != b.min {
				return corrupt(int64(i)*blockEntry, "block", "%d after the last record, want %d", v, b.min)
			}
		}
		got := spanOf(of, n, c.kind)
		if got.min != b.min || got.max != b.max {
			return corrupt(int64(i)*blockEntry, "block", "values from %d to %d, want %d to %d",
				b.min, b.max, got.min, got.max)
		}
	}
	return nil
}
