package columns

import (
	"slices"
	"unsafe"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// denseStride is the mean distance between wanted values up to which copying their whole range is
// cheaper than reading them one by one.
const denseStride = 16

// A Reader copies columns of selected records, of any kind and layout, into 64-bit integers.
// The zero value is ready for SelectRange or Select.
type Reader struct {
	g       segment.Segment
	lo, hi  int      // the range that contains the selected records
	at      []uint32 // nil if the whole range is selected, in order
	scratch []int64
}

// SelectRange selects the records [lo, hi) of g.
func (r *Reader) SelectRange(g segment.Segment, lo, hi int) { r.g, r.lo, r.hi, r.at = g, lo, hi, nil }

// Select selects the records of g at the given positions, of which there is at least one.
func (r *Reader) Select(g segment.Segment, at []uint32) {
	r.SelectRange(g, int(at[0]), int(at[0])+len(at))
	for i, k := range at {
		if int(k) != r.lo+i {
			r.lo, r.hi, r.at = int(slices.Min(at)), int(slices.Max(at))+1, at
			return
		}
	}
}

// Read fills dst, which has one element per selected record, as segment.Values.At would. number is
// a Column's. Read may fault on a mapped file.
func (r *Reader) Read(dst []int64, number int) error {
	if number == Seq {
		r.seqs(dst)
		return nil
	}
	v, err := r.g.Values(number)
	if err != nil || len(dst) == 0 {
		return err
	}
	size, n := v.Kind().Size(), r.hi-r.lo
	src, inPlace := v.Slice()
	switch {
	case size == 8 && r.at == nil:
		v.Copy(bytesOf(dst), r.lo)
		return nil
	case inPlace:
		src = src[r.lo*size : r.hi*size]
	case n > denseStride*len(dst):
		for i, k := range r.at {
			dst[i] = v.At(int(k))
		}
		return nil
	default:
		r.scratch = slices.Grow(r.scratch[:0], n)[:n]
		src = bytesOf(r.scratch)[:n*size]
		v.Copy(src, r.lo)
	}
	wideners[v.Kind()](dst, src, r.at, uint32(r.lo))
	return nil
}

func (r *Reader) seqs(dst []int64) {
	g, lo := r.g, r.lo
	for i, k := range r.at {
		dst[i] = int64(g.SeqAt(int(k)))
	}
	if r.at == nil {
		for i := range dst {
			dst[i] = int64(g.SeqAt(lo + i))
		}
	}
}

func bytesOf(values []int64) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(&values[0])), 8*len(values))
}

// Widen fills dst with the first values of src.
func Widen(dst []int64, src []byte, kind schema.Kind) { wideners[kind](dst, src, nil, 0) }

var wideners = [...]func(dst []int64, src []byte, at []uint32, base uint32){
	schema.I8: widen[int8], schema.U8: widen[uint8], schema.I16: widen[int16], schema.U16: widen[uint16],
	schema.I32: widen[int32], schema.U32: widen[uint32], schema.I64: widen[int64], schema.U64: widen[int64],
}

func widen[T segment.Int](dst []int64, src []byte, at []uint32, base uint32) {
	size := int(unsafe.Sizeof(T(0)))
	values := unsafe.Slice((*T)(unsafe.Pointer(&src[0])), len(src)/size)
	switch {
	case at != nil:
		for i, k := range at[:len(dst)] {
			dst[i] = int64(values[k-base])
		}
	case size == 8:
		copy(bytesOf(dst), src)
	default:
		i := 0
		for ; i+8 <= len(dst); i += 8 {
			d, v := (*[8]int64)(dst[i:i+8]), (*[8]T)(values[i:i+8])
			d[0], d[1], d[2], d[3] = int64(v[0]), int64(v[1]), int64(v[2]), int64(v[3])
			d[4], d[5], d[6], d[7] = int64(v[4]), int64(v[5]), int64(v[6]), int64(v[7])
		}
		for ; i < len(dst); i++ {
			dst[i] = int64(values[i])
		}
	}
}
