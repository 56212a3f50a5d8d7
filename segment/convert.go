package segment

import (
	"unsafe"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/schema"
)

// Converted reports whether the values are converted on read because of a schema change: the field was added later and
// reads as its default, or is stored as another kind. Copy is about as fast for converted values as for stored ones.
func (v *Values) Converted() bool { return v.converted }

// asStored returns a view of converted values in the kind in which they are stored. v must not be a constant.
func (v *Values) asStored() Values {
	stored := *v
	stored.kind, stored.converted = v.source, false
	return stored
}

func (v *Values) convertedAt(i int) int64 {
	if uint(i) >= uint(v.n) {
		panic(errIndex)
	}
	switch {
	case v.source == 0:
		return v.constant
	case v.packed != nil:
		return v.unpack(i)
	}
	return v.source.Int(v.base[i*v.stride:])
}

// copyConverted implements Copy for converted values. dst must not be empty.
func (v *Values) copyConverted(dst []byte, lo int) {
	size := v.kind.Size()
	if lo < 0 || lo+len(dst)/size > v.n {
		panic(errIndex)
	}
	if v.source == 0 {
		putValue(dst, v.constant, size)
		for done := size; done < len(dst); {
			done += copy(dst[done:], dst[:done])
		}
		return
	}
	stored := v.asStored()
	if values, ok := stored.Slice(); ok {
		convert(dst, values[lo*v.source.Size():], size, v.source)
		return
	}
	var scratch [packed.Block]uint64
	buffer := unsafe.Slice((*byte)(unsafe.Pointer(&scratch)), len(scratch)*8)
	for len(dst) > 0 {
		n := min(len(dst)/size, stored.BlockEnd(lo)-lo)
		values := buffer[:n*v.source.Size()]
		stored.Copy(values, lo)
		convert(dst[:n*size], values, size, v.source)
		dst, lo = dst[n*size:], lo+n
	}
}

// convert copies integers of the given kind from src to dst, resizing each to size bytes. All values must fit.
func convert(dst, src []byte, size int, from schema.Kind) {
	switch from {
	case schema.I8:
		convertFrom[int8, uint8](dst, src, size)
	case schema.U8:
		convertFrom[uint8, uint8](dst, src, size)
	case schema.I16:
		convertFrom[int16, uint16](dst, src, size)
	case schema.U16:
		convertFrom[uint16, uint16](dst, src, size)
	case schema.I32:
		convertFrom[int32, uint32](dst, src, size)
	case schema.U32:
		convertFrom[uint32, uint32](dst, src, size)
	default:
		resize(dst, valuesIn[uint64](src, len(dst)/size), size)
	}
}

// convertFrom implements convert for source values of type T. Bits is the unsigned type of the same size as T.
func convertFrom[T Int, Bits uint8 | uint16 | uint32](dst, src []byte, size int) {
	n := len(dst) / size
	if size == 8 {
		kernel.Widen(valuesIn[uint64](dst, n), valuesIn[Bits](src, n), kindFor[T]().Signed())
		return
	}
	resize(dst, valuesIn[T](src, n), size)
}

// resize stores src in dst as values of 1, 2 or 4 bytes.
func resize[T Int](dst []byte, src []T, size int) {
	switch size {
	case 1:
		assign(valuesIn[uint8](dst, len(src)), src)
	case 2:
		assign(valuesIn[uint16](dst, len(src)), src)
	default:
		assign(valuesIn[uint32](dst, len(src)), src)
	}
}

func assign[To, From Int](dst []To, src []From) {
	dst = dst[:len(src)]
	for i, v := range src {
		dst[i] = To(v)
	}
}

// valuesIn reinterprets b as a slice of n values, without copying. b must be aligned for T, and n must not be 0.
func valuesIn[T Int](b []byte, n int) []T {
	var v T
	_ = b[n*int(unsafe.Sizeof(v))-1]
	return unsafe.Slice((*T)(unsafe.Pointer(&b[0])), n)
}
