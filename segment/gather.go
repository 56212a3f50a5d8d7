package segment

import (
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/schema"
)

// Record appends record i to dst in row form. It does not allocate if dst has
// room. It panics unless 0 ≤ i < Len.
func (seg Segment) Record(dst []byte, i int) ([]byte, error) {
	if uint(i) >= uint(seg.n) {
		panic(errIndex)
	}
	if err := seg.lease.Err(); err != nil {
		return dst, err
	}
	if seg.m != nil {
		return seg.Slice(i, i+1).projectedRows(dst)
	}
	width := seg.s.Width()
	if seg.v == nil {
		return append(dst, seg.rows[(seg.lo+i)*width:][:width]...), nil
	}
	seg.first += uint64(i)
	seg.lo += i
	seg.n = 1
	return seg.copyTo(dst)
}

// Record is Segment.Record for all records of the file, which must be acquired.
func (f *File) Record(dst []byte, i int) ([]byte, error) {
	v := f.view.Load()
	if v == nil {
		return dst, in(f.path, 0, 0, errUnmapped)
	}
	return v.all.Record(dst, i)
}

// Rows appends records [lo, hi) to dst in row form, padding zeroed. Every column
// is checked first. Where a mapped file can't be read it is disk.ErrFault, and
// dst comes back as it was. It panics unless 0 ≤ lo ≤ hi ≤ Len.
func (seg Segment) Rows(dst []byte, lo, hi int) ([]byte, error) {
	seg = seg.Slice(lo, hi)
	if err := seg.lease.Err(); err != nil {
		return dst, err
	}
	if seg.m != nil {
		return seg.projectedRows(dst)
	}
	if seg.v == nil {
		width := seg.s.Width()
		return append(dst, seg.rows[seg.lo*width:][:seg.n*width]...), nil
	}
	return seg.copyTo(dst)
}

// copyTo appends the run of a file to dst in row form.
func (seg *Segment) copyTo(dst []byte) ([]byte, error) {
	f := seg.v.f
	if err := f.checkAll(seg.context(), seg.v); err != nil {
		return dst, err
	}
	size := seg.n * seg.s.Width()
	out := slices.Grow(dst, size)[:len(dst)+size]
	err := disk.Guard(func() error {
		seg.gather(out[len(dst):])
		return nil
	})
	if err != nil {
		return dst, in(f.path, f.h.First, f.h.End(), err)
	}
	return out, nil
}

// gather fills out with the run, checked before.
func (seg *Segment) gather(out []byte) {
	width := seg.s.Width()
	if seg.v.geo.Layout == Rows {
		copy(out, seg.rows[seg.lo*width:])
		return
	}
	if seg.v.packed != nil {
		seg.gatherPacked(out)
		return
	}
	if packed.Interleaves() && width >= groupBytes && seg.n > fewValues {
		n := seg.n - seg.n%packed.InterleaveStep
		seg.interleave(out, n)
		rest := seg.Slice(n, seg.n)
		seg, out = &rest, out[n*width:]
	}
	seg.pushColumns(out)
}

// pushColumns is gather for a file of plain columns, one field after the other.
func (seg *Segment) pushColumns(out []byte) {
	width := seg.s.Width()
	if seg.s.Padded() {
		clear(out)
	}
	if seg.n == 1 || !isAligned(out) {
		for i := range seg.n {
			seg.gatherOne(out[i*width:], i)
		}
		return
	}
	for at := 0; at < seg.n; at += blockRows {
		n := min(blockRows, seg.n-at)
		rows := out[at*width:][:n*width]
		number(rows, width, n, seg.first+uint64(at))
		cols := seg.v.cols
		for c := range cols {
			p := &cols[c]
			push(rows[p.target:], seg.v.data[p.off+(seg.lo+at)*p.size:], width, n, p.size)
		}
	}
}

// gatherOne writes record i of the run to rec, wherever that begins. The columns' memory is mostly
// in no cache. The processor asks for all of it at once only if the instructions from the first
// load to the last are few enough for it to look ahead: hence no slices here. What they would
// check holds: Open has compared the file's size with its count, and i is below that.
func (seg *Segment) gatherOne(rec []byte, i int) {
	schema.PutSeq(rec, seg.first+uint64(i))
	at := seg.lo + i
	_ = rec[seg.s.Width()-1]
	data, out := unsafe.Pointer(unsafe.SliceData(seg.v.data)), unsafe.Pointer(unsafe.SliceData(rec))
	cols := seg.v.cols
	for c := range cols {
		p := &cols[c]
		src, dst := unsafe.Add(data, p.off+at*p.size), unsafe.Add(out, p.target)
		switch p.size {
		case 1:
			*(*byte)(dst) = *(*byte)(src)
		case 2:
			*(*[2]byte)(dst) = *(*[2]byte)(src)
		case 4:
			*(*[4]byte)(dst) = *(*[4]byte)(src)
		default:
			*(*[8]byte)(dst) = *(*[8]byte)(src)
		}
	}
}

// gatherPacked is gather for a packed file.
func (seg *Segment) gatherPacked(out []byte) {
	width := seg.s.Width()
	if seg.s.Padded() {
		clear(out)
	}
	if seg.n <= fewValues || !isAligned(out) {
		for i := range seg.n {
			seg.gatherOnePacked(out[i*width:], i)
		}
		return
	}
	var scratch [packed.Block]uint64
	values := unsafe.Slice((*byte)(unsafe.Pointer(&scratch)), len(scratch)*8)
	for at := 0; at < seg.n; {
		lo := seg.lo + at
		n := min(packed.Block-lo%packed.Block, seg.n-at) // up to the block's end
		rows := out[at*width:][:n*width]
		number(rows, width, n, seg.first+uint64(at))
		for c := range seg.v.n {
			p := &seg.v.cols[c]
			if column := seg.v.column(c); column != nil {
				column.copyTo(values[:n*p.size], lo)
				push(rows[p.target:], values, width, n, p.size)
			} else {
				push(rows[p.target:], seg.v.data[p.off+lo*p.size:], width, n, p.size)
			}
		}
		at += n
	}
}

// gatherOnePacked is gatherOne for a packed file. Blocks are found for several columns
// first, and then their values, so that the memory is asked for all of them at once.
func (seg *Segment) gatherOnePacked(rec []byte, i int) {
	schema.PutSeq(rec, seg.first+uint64(i))
	block, at := (seg.lo+i)/packed.Block, (seg.lo+i)%packed.Block
	var blocks [8]packed.View
	for from := 0; from < seg.v.n; from += len(blocks) {
		cols := seg.v.cols[from:min(from+len(blocks), seg.v.n)]
		for c := range cols {
			if column := seg.v.column(from + c); column != nil {
				blocks[c] = column.view(block)
			} else {
				blocks[c].Size = 0
			}
		}
		for c := range cols {
			p, b := &cols[c], &blocks[c]
			if b.Size > 0 {
				putValue(rec[p.target:], int64(b.Value(at))+b.Base(), p.size)
			} else {
				copy(rec[p.target:][:p.size], seg.v.data[p.off+(seg.lo+i)*p.size:])
			}
		}
	}
}
