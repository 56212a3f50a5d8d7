package segment

import (
	"unsafe"

	"example.com/ledger/internal/base/packed"
)

// groupBytes is the part of a record that packed.Interleave writes.
const groupBytes = 32

// interleave is pushColumns with vectors, for the first records of the run. A record has at least groupBytes.
func (seg *Segment) interleave(out []byte, records int) {
	width := seg.s.Width()
	var scratch packed.Words
	for at := 0; at < records; at += blockRows {
		n := min(blockRows, records-at)
		for from := 0; from < width; from += groupBytes {
			begin := min(from, width-groupBytes) // the last words of a record, if there are fewer than four
			var columns [4][]byte
			for w := range columns {
				columns[w] = seg.wordsAt(begin+8*w, at, scratch[w][:n])
			}
			packed.Interleave(out[at*width+begin:], width, &columns, n)
		}
	}
}

// wordsAt returns the 8 bytes at an offset of as many records as scratch has words, from record at of the run on. They
// are in the file if one column has them all, and otherwise in scratch.
func (seg *Segment) wordsAt(offset, at int, scratch []uint64) []byte {
	joined := unsafe.Slice((*byte)(unsafe.Pointer(&scratch[0])), 8*len(scratch))
	if offset == 0 {
		packed.Count(scratch, seg.first+uint64(at))
		return joined
	}
	var keep uint64 // of what scratch has: nothing until it has the first field
	for c := range seg.v.cols {
		p := &seg.v.cols[c]
		if p.target&^7 != offset {
			continue
		}
		values := seg.v.data[p.off+(seg.lo+at)*p.size:][:len(scratch)*p.size]
		if p.size == 8 {
			return values
		}
		packed.Join(scratch, values, p.target-offset, p.size, keep)
		keep = ^uint64(0)
	}
	if keep == 0 { // only padding
		clear(scratch)
	}
	return joined
}
