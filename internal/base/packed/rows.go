package packed

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/kernel"
)

// Packed rows are the records of a large batch in fewer bytes: in a journal's frames, and in
// the log of a cluster (ADR 0031). Records are taken for rows of 32-bit words, whatever their
// fields are; the number of the first stands for all. They are
//
//	0    8 first    number of the first record
//	8    8 records  how many, at least one
//
// then for each 1,024 records, and for those that are left, an entry for each word of a
// record from the third on,
//
//	0    4 min      the smallest of the values, which are taken as signed
//	4    1 width    bits of a value, less min; at 32, of the value
//	5    3 zero
//
// and after these each word's values, in as many bytes as Pack needs for so many. Bits that
// are left over are zero.
const (
	rowsHead  = 16
	rowsEntry = 8
	rowsMax   = 1<<28 - 1
	seqWords  = 2 // of a record, before those that are packed
	lanes     = 8 // of 32-bit values
)

// RowsFrom is how many records a batch has at least to be packed: fewer bytes of one with
// fewer records are written in no less time. Only tests change it.
var RowsFrom = 128

// rowsBytes returns what n values of width bits take.
func rowsBytes(n, width int) int {
	each := (n + lanes - 1) / lanes * width // bits of a lane
	return (each + 31) / 32 * 4 * lanes
}

// A RowPacker packs records, in memory of its own. The zero value is ready. One goroutine at a
// time may use it.
type RowPacker struct {
	out    []byte
	values [2][Block]uint32 // of two words of a record that stand next to each other
}

// Pack returns recs, whole records of width bytes whose numbers are dense, as packed rows; or
// nil where that isn't smaller by a quarter, or they are fewer than RowsFrom. It is valid until
// the next call.
func (p *RowPacker) Pack(recs []byte, width int) []byte {
	if len(recs) < RowsFrom*width {
		return nil
	}
	most := len(recs) / 4 * 3
	if need := most + Size(32); cap(p.out) < need { // room for a block more than counts
		p.out = make([]byte, need)
	}
	out, n := p.out[:cap(p.out)], len(recs)/width
	binary.LittleEndian.PutUint64(out, binary.LittleEndian.Uint64(recs))
	binary.LittleEndian.PutUint64(out[8:], uint64(n))
	at := rowsHead
	for len(recs) > 0 {
		k := min(Block, len(recs)/width)
		entries := out[at:]
		if at += (width/4 - seqWords) * rowsEntry; at > most {
			return nil
		}
		for w := seqWords; w < width/4; w += 2 {
			p.take(recs[4*w:], k, width)
			for i := range p.values {
				v := p.values[i][:k]
				lo, hi := kernel.MinMax(v, true)
				bit := Width(bits.Len32(hi-lo), 32)
				binary.LittleEndian.PutUint64(entries, uint64(lo)|uint64(bit)<<32)
				entries = entries[rowsEntry:]
				if bit == 0 {
					continue
				}
				if at > most {
					return nil
				}
				rest := lo // no bit of it is set, but at 32 bits
				if bit == 32 {
					rest = 0
				}
				for j := k; j < Block; j++ {
					p.values[i][j] = rest
				}
				Pack(out[at:], bytesOf(&p.values[i]), uint64(lo), bit, 32)
				at += rowsBytes(k, bit)
			}
		}
		recs = recs[k*width:]
	}
	if at > most {
		return nil
	}
	return out[:at]
}

// take fills values with the two words at the begin of src, and of k−1 records more.
func (p *RowPacker) take(src []byte, k, width int) {
	_ = src[(k-1)*width+7] // all that is touched below
	from := unsafe.Pointer(unsafe.SliceData(src))
	for i := range k {
		v := *(*uint64)(unsafe.Add(from, i*width))
		p.values[0][i], p.values[1][i] = uint32(v), uint32(v>>32)
	}
}

func bytesOf(v *[Block]uint32) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(v)), Size(32))
}

// Rows reads what packed rows of width bytes say of themselves. ok is false unless b is that,
// and whole.
func Rows(b []byte, width int) (first uint64, count int, ok bool) {
	if len(b) < rowsHead {
		return 0, 0, false
	}
	first, n := binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
	if n == 0 || n > rowsMax {
		return first, 0, false
	}
	at := rowsHead
	for left := int(n); left > 0; left -= Block {
		from := at
		if at += (width/4 - seqWords) * rowsEntry; at > len(b) {
			return first, 0, false
		}
		for entries := b[from:at]; len(entries) > 0; entries = entries[rowsEntry:] {
			e := binary.LittleEndian.Uint64(entries)
			if e>>40 != 0 || !Valid(int(e>>32), 32) {
				return first, 0, false
			}
			at += rowsBytes(min(Block, left), int(e>>32))
		}
		if at > len(b) {
			return first, 0, false
		}
	}
	return first, int(n), at == len(b)
}

// AppendRows appends the records of packed rows, for which Rows is ok.
func AppendRows(rows, b []byte, width int) []byte {
	first, n := binary.LittleEndian.Uint64(b), int(binary.LittleEndian.Uint64(b[8:]))
	var values [2][Block]uint32
	from := len(rows)
	rows = slices.Grow(rows, n*width)[:from+n*width]
	to := rows[from:]
	for b = b[rowsHead:]; n > 0; n -= Block {
		k := min(Block, n)
		for i := range k {
			binary.LittleEndian.PutUint64(to[i*width:], first+uint64(i))
		}
		entries := b[:(width/4-seqWords)*rowsEntry]
		b = b[len(entries):]
		for w := seqWords; w < width/4; w += 2 {
			for i := range values {
				e := binary.LittleEndian.Uint64(entries)
				entries = entries[rowsEntry:]
				size := rowsBytes(k, int(e>>32))
				unpackWords(&values[i], k, b, uint32(e), int(e>>32))
				b = b[size:]
			}
			put(to[4*w:], &values, k, width)
		}
		to, first = to[k*width:], first+uint64(k)
	}
	return rows
}

// put is the inverse of take.
func put(dst []byte, values *[2][Block]uint32, k, width int) {
	_ = dst[(k-1)*width+7] // all that is touched below
	to, high := unsafe.Pointer(unsafe.SliceData(dst)), values[1][:k]
	for i, low := range values[0][:k] {
		*(*uint64)(unsafe.Add(to, i*width)) = uint64(low) | uint64(high[i])<<32
	}
}

// unpackWords fills dst with the k values that b begins with, and may set those after them to anything.
func unpackWords(dst *[Block]uint32, k int, b []byte, lo uint32, width int) {
	if width == 0 {
		dst[0] = lo
		for done := 1; done < k; done *= 2 {
			copy(dst[done:k], dst[:done])
		}
		return
	}
	if len(b) < Size(width) { // fewer than a block
		var whole [Block]uint32
		copy(bytesOf(&whole), b)
		b = bytesOf(&whole)[:Size(width)]
	}
	v := View{Bits: b[:Size(width)], Width: width, Size: 32}
	v.Unpack(bytesOf(dst), uint64(lo))
}
