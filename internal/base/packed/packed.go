// Package packed packs the values of columns: blocks of 1,024, of which each has the
// differences from its least value, in as many bits as the largest of them needs
// (ADR 0031).
//
// Values of T bits stand in 256/T lanes: value i is in lane i mod (256/T), and a lane
// is one run of bits, low ones first, cut into words of T bits that stand next to the
// other lanes'. So packing and unpacking are loads, shifts and masks of whole vectors:
// by assembly on amd64 with AVX2 (and on arm64, for unpacking), by plain Go elsewhere, to the same bits.
//
// Functions don't keep their arguments and may be called by any number of goroutines.
// Bytes begin where values of their size may be stored.
package packed

import (
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/kernel"
)

//go:generate go -C gen run . -out ../kernel_amd64.s -stubs ../stubs_amd64.go -pkg packed -find ../find_amd64.go

// Block is the number of values that are packed together.
const Block = 1024

// widths are those that a packed value may have, in bits.
var widths = []int{0, 1, 2, 4, 8, 12, 16, 20, 24, 32, 40, 48, 64}

// Width returns the bits that a packed value gets where the largest difference has
// need bits, and plain values have size: 8, 16, 32 or 64. Where that is size, values
// are kept as they are.
func Width(need, size int) int {
	i, _ := slices.BinarySearch(widths, need)
	return min(widths[i], size)
}

// Valid reports whether values of size bits may be packed with width bits each.
func Valid(width, size int) bool { return width <= size && slices.Contains(widths, width) }

// Size returns the bytes of a block of values of that width.
func Size(width int) int { return Block / 8 * width }

// Pack packs 1,024 values of size bits, none of which is more than what width bits hold
// above base. dst gets Size(width) bytes. At their own width it copies them, whatever base is.
func Pack(dst, src []byte, base uint64, width, size int) {
	dst, src = dst[:Size(width)], src[:Size(size)]
	switch {
	case width == 0:
	case width == size:
		copy(dst, src)
	case fast && packFast(dst, src, base, width, size):
	case size == 8:
		packGo(of[uint8](dst), of[uint8](src), uint8(base), width)
	case size == 16:
		packGo(of[uint16](dst), of[uint16](src), uint16(base), width)
	case size == 32:
		packGo(of[uint32](dst), of[uint32](src), uint32(base), width)
	default:
		packGo(of[uint64](dst), of[uint64](src), base, width)
	}
}

// A View is a packed block, to be read.
type View struct {
	Bits  []byte // Size(Width) of them
	Width int    // of a packed value, bits
	Size  int    // of a plain one
	// Min and Max are the smallest and the largest value, of 64 bits unsigned ones
	// their bit patterns.
	Min, Max int64
}

// Base returns what the packed values are less: Min, or 0 where they are kept as they are.
func (v *View) Base() int64 {
	if v.Width == v.Size {
		return 0
	}
	return v.Min
}

// Unpack fills dst with the 1,024 packed values, and adds base to each unless they are
// kept as they are.
func (v *View) Unpack(dst []byte, base uint64) {
	dst, src := dst[:Size(v.Size)], v.Bits[:Size(v.Width)]
	switch {
	case v.Width == v.Size:
		copy(dst, src)
	case v.Width > 0 && fast && unpackFast(dst, src, base, v.Width, v.Size):
	case v.Size == 8:
		unpackGo(of[uint8](dst), of[uint8](src), uint8(base), v.Width)
	case v.Size == 16:
		unpackGo(of[uint16](dst), of[uint16](src), uint16(base), v.Width)
	case v.Size == 32:
		unpackGo(of[uint32](dst), of[uint32](src), uint32(base), v.Width)
	default:
		unpackGo(of[uint64](dst), of[uint64](src), base, v.Width)
	}
}

// Value returns packed value i, without unpacking others.
func (v *View) Value(i int) uint64 {
	switch {
	case v.Width == 0:
		return 0
	case v.Size == 8:
		return uint64(value(of[uint8](v.Bits), i, v.Width))
	case v.Size == 16:
		return uint64(value(of[uint16](v.Bits), i, v.Width))
	case v.Size == 32:
		return uint64(value(of[uint32](v.Bits), i, v.Width))
	}
	return value(of[uint64](v.Bits), i, v.Width)
}

// InRange sets the bits of the packed values from lo to lo+n, and clears the others. As
// in package kernel it counts upwards from lo and wraps round where they are kept as
// they are; else neither lo nor lo+n may have more than Width bits.
func (v *View) InRange(mask *[Block / 64]uint64, lo, n uint64) {
	values := v.Bits[:Size(v.Width)]
	if v.Width < v.Size {
		if v.Width > 0 && fast && inRangeFast(mask, values, lo, n, v.Width, v.Size) {
			return
		}
		var room [Block]uint64
		values = unsafe.Slice((*byte)(unsafe.Pointer(&room)), Size(v.Size))
		v.Unpack(values, 0)
	}
	switch v.Size {
	case 8:
		kernel.InRange(mask[:], of[uint8](values), uint8(lo), uint8(n))
	case 16:
		kernel.InRange(mask[:], of[uint16](values), uint16(lo), uint16(n))
	case 32:
		kernel.InRange(mask[:], of[uint32](values), uint32(lo), uint32(n))
	default:
		kernel.InRange(mask[:], of[uint64](values), lo, n)
	}
}

// of returns bytes as values.
func of[T kernel.Word](b []byte) []T {
	var v T
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), len(b)/int(unsafe.Sizeof(v)))
}

// Words are four neighbouring words of 8 bytes of up to 256 records: first each record's first
// one, then each one's second. With vectors columns are cut out of them faster than out of the
// records, field by field.
type Words [4][256]uint64

// InterleaveStep is how many records Count, Join and Interleave take in a turn.
const InterleaveStep = 8

// Load copies the first four words of each of n records, which begin stride bytes apart. It
// does nothing and reports false where the machine has no vectors for that, or n is no multiple
// of 32.
func (w *Words) Load(src []byte, stride, n int) bool {
	if !fast || n%32 != 0 || n == 0 {
		return false
	}
	_, _ = w[0][n-1], src[(n-1)*stride+31] // all that is touched below
	return loadFast(w, &src[0], stride, n)
}

// Column copies the field of size bytes at offset at of the n records' words to dst, its
// values close together.
func (w *Words) Column(dst []byte, at, size, n int) {
	src := w[at/8][:n]
	if size == 8 {
		copy(dst, unsafe.Slice((*byte)(unsafe.Pointer(&src[0])), 8*n))
		return
	}
	_ = dst[n*size-1]
	narrowFast(&dst[0], &src[0], at%8*8, size, n)
}
