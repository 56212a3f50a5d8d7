package segment

import (
	"unsafe"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/schema"
)

// blockRows is how many records are transposed before the next column's turn:
// rows and columns of a block stay in the first-level cache.
const blockRows = 256

// A move is a column on its way out of rows.
type move struct {
	from int // of the value in a record
	size int // of a value
	kind schema.Kind
	to   []byte // where the values go, close together
	span span
}

// movesOf returns the columns of a schema, ts first, in all.
func movesOf(all *[columnsMax]move, s *schema.Schema) []move {
	moves := all[:1+s.NumFields()]
	for c := range moves {
		kind := columnField(s, c).Kind
		moves[c] = move{from: recordOffset(s, c), size: kind.Size(), kind: kind, span: empty(kind)}
	}
	return moves
}

// pullAll copies the values of whole records to where each column goes, and shows the
// records to h, unless that is nil.
func pullAll(moves []move, rows []byte, width int, h *heads) {
	var words packed.Words
	n := len(rows) / width
	for at := 0; at < n; at += blockRows {
		k := min(blockRows, n-at)
		block := rows[at*width:][:k*width]
		if h != nil {
			h.add(block, width, k)
		}
		if pullWords(moves, block, width, at, &words) {
			continue
		}
		for c := range moves {
			m := &moves[c]
			pull(m.to[at*m.size:], block[m.from:], width, k, m.size)
		}
	}
}

// pullWords is the same for a block, whose first value is a column's value at, where it is
// faster to take four words of a record at once; else it returns false.
func pullWords(moves []move, block []byte, width, at int, words *packed.Words) bool {
	const group = 32 // bytes
	n := len(block) / width
	for from := widthMin - 8; from < width; from += group {
		begin := min(from, width-group) // the last words of a record, if there are fewer than four
		if begin < 0 || !words.Load(block[begin:], width, n) {
			return false
		}
		for c := range moves {
			if m := &moves[c]; m.from >= from && m.from < from+group {
				words.Column(m.to[at*m.size:], m.from-begin, m.size, n)
			}
		}
	}
	return true
}

// A span is the smallest and largest value of a column, as ColumnInfo has them.
type span struct{ min, max int64 }

// empty returns the span of no value: any value widens it.
func empty(k schema.Kind) span {
	switch {
	case k == schema.U64:
		return span{-1, 0} // as unsigned: the largest, the smallest
	default:
		return span{1<<63 - 1, -1 << 63}
	}
}

// pull copies one field of n records to dst, close together. src begins at the
// first record's value and the next stands stride bytes on.
func pull(dst, src []byte, stride, n, size int) {
	if n == 0 {
		return
	}
	_, _ = dst[n*size-1], src[(n-1)*stride+size-1] // all that is touched below
	d, p := unsafe.Pointer(&dst[0]), unsafe.Pointer(&src[0])
	switch size {
	case 1:
		pullAs[uint8](d, p, stride, n)
	case 2:
		pullAs[uint16](d, p, stride, n)
	case 4:
		pullAs[uint32](d, p, stride, n)
	case 8:
		pullAs[uint64](d, p, stride, n)
	}
}

// pullAs is pull for one size, eight records a step. The caller has checked the
// bounds.
func pullAs[T Int](dst, src unsafe.Pointer, stride, n int) {
	var v T
	i := 0
	for ; i+8 <= n; i += 8 {
		p := unsafe.Add(src, i*stride)
		o := (*[8]T)(unsafe.Add(dst, i*int(unsafe.Sizeof(v))))
		o[0] = *(*T)(p)
		o[1] = *(*T)(unsafe.Add(p, stride))
		o[2] = *(*T)(unsafe.Add(p, 2*stride))
		o[3] = *(*T)(unsafe.Add(p, 3*stride))
		o[4] = *(*T)(unsafe.Add(p, 4*stride))
		o[5] = *(*T)(unsafe.Add(p, 5*stride))
		o[6] = *(*T)(unsafe.Add(p, 6*stride))
		o[7] = *(*T)(unsafe.Add(p, 7*stride))
	}
	for ; i < n; i++ {
		*(*T)(unsafe.Add(dst, i*int(unsafe.Sizeof(v)))) = *(*T)(unsafe.Add(src, i*stride))
	}
}

// extend widens the span by n values that stand close together, aligned to their
// size as columns are.
func (s *span) extend(values []byte, n int, k schema.Kind) {
	if n == 0 {
		return
	}
	_ = values[n*k.Size()-1]
	p := unsafe.Pointer(&values[0])
	switch k {
	case schema.I8:
		lo, hi := kernel.MinMax(unsafe.Slice((*uint8)(p), n), true)
		s.widen(int64(int8(lo)), int64(int8(hi)), false)
	case schema.U8:
		lo, hi := kernel.MinMax(unsafe.Slice((*uint8)(p), n), false)
		s.widen(int64(lo), int64(hi), false)
	case schema.I16:
		lo, hi := kernel.MinMax(unsafe.Slice((*uint16)(p), n), true)
		s.widen(int64(int16(lo)), int64(int16(hi)), false)
	case schema.U16:
		lo, hi := kernel.MinMax(unsafe.Slice((*uint16)(p), n), false)
		s.widen(int64(lo), int64(hi), false)
	case schema.I32:
		lo, hi := kernel.MinMax(unsafe.Slice((*uint32)(p), n), true)
		s.widen(int64(int32(lo)), int64(int32(hi)), false)
	case schema.U32:
		lo, hi := kernel.MinMax(unsafe.Slice((*uint32)(p), n), false)
		s.widen(int64(lo), int64(hi), false)
	default:
		lo, hi := kernel.MinMax(unsafe.Slice((*uint64)(p), n), k == schema.I64)
		s.widen(int64(lo), int64(hi), k == schema.U64)
	}
}

// widen makes the span hold lo and hi, too.
func (s *span) widen(lo, hi int64, unsigned bool) {
	if unsigned {
		s.min = int64(min(uint64(s.min), uint64(lo)))
		s.max = int64(max(uint64(s.max), uint64(hi)))
		return
	}
	s.min, s.max = min(s.min, lo), max(s.max, hi)
}

// load reads a little-endian value.
func load[T Int](p unsafe.Pointer) T {
	return *(*T)(p)
}

// push is the way back: it copies n values that stand close together to one
// field of n records. dst begins at the first record's value.
func push(dst, src []byte, stride, n, size int) {
	if n == 0 {
		return
	}
	_, _ = src[n*size-1], dst[(n-1)*stride+size-1] // all that is touched below
	d, p := unsafe.Pointer(&dst[0]), unsafe.Pointer(&src[0])
	switch size {
	case 1:
		pushAs[uint8](d, p, stride, n)
	case 2:
		pushAs[uint16](d, p, stride, n)
	case 4:
		pushAs[uint32](d, p, stride, n)
	case 8:
		pushAs[uint64](d, p, stride, n)
	}
}

func pushAs[T Int](dst, src unsafe.Pointer, stride, n int) {
	var v T
	i := 0
	for ; i+8 <= n; i += 8 {
		p := (*[8]T)(unsafe.Add(src, i*int(unsafe.Sizeof(v))))
		o := unsafe.Add(dst, i*stride)
		*(*T)(o) = p[0]
		*(*T)(unsafe.Add(o, stride)) = p[1]
		*(*T)(unsafe.Add(o, 2*stride)) = p[2]
		*(*T)(unsafe.Add(o, 3*stride)) = p[3]
		*(*T)(unsafe.Add(o, 4*stride)) = p[4]
		*(*T)(unsafe.Add(o, 5*stride)) = p[5]
		*(*T)(unsafe.Add(o, 6*stride)) = p[6]
		*(*T)(unsafe.Add(o, 7*stride)) = p[7]
	}
	for ; i < n; i++ {
		*(*T)(unsafe.Add(dst, i*stride)) = *(*T)(unsafe.Add(src, i*int(unsafe.Sizeof(v))))
	}
}

// number writes the sequence numbers from first on into n records.
func number(dst []byte, width, n int, first uint64) {
	for i := range n {
		schema.PutSeq(dst[i*width:], first+uint64(i))
	}
}

// heads is what the sequence numbers and the order of times of a run of records
// say.
type heads struct {
	next  uint64 // the number that the next record must have
	wrong uint64 // not 0: one had another
	last  int64  // the time of the last record
	falls bool   // a time was below the one before
}

// add takes in n more records.
func (h *heads) add(rows []byte, width, n int) {
	if n == 0 {
		return
	}
	_ = rows[(n-1)*width+widthMin-1] // all that is touched below
	p := unsafe.Pointer(&rows[0])
	s := *h // in registers
	for i := range n {
		rec := unsafe.Add(p, i*width)
		ts := load[int64](unsafe.Add(rec, 8))
		s.wrong |= load[uint64](rec) ^ (s.next + uint64(i))
		if ts < s.last {
			s.falls = true
		}
		s.last = ts
	}
	s.next += uint64(n)
	*h = s
}
