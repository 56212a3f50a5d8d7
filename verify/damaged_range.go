package verify

import (
	"cmp"
	"math"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// rangeOf returns the range of sequence numbers of a corrupt segment. If the end cannot be determined, known is false
// and the range is the largest possible. Accuracy matters because Repair declares the range lost and continues after
// it: too large a range would invent a loss, and too small a range would reuse numbers.
func (a *audit) rangeOf(f *segmentFile) (had journal.Range, known bool) {
	h, err := segment.DecodeHeader(f.raw)
	if err == nil && !h.Legacy && a.ownTag(h.Tag) {
		return journal.Range{From: h.First, To: h.End()}, true
	}
	n, known := a.countOf(f)
	return journal.Range{From: f.first, To: f.first + n}, known
}

// countOf estimates the number of records in a segment that has no valid header. The file's size gives only an upper
// bound: columns are padded, and a packed segment can have any count.
func (a *audit) countOf(f *segmentFile) (n uint64, known bool) {
	if f.count > 0 {
		return f.count, true
	}
	if f.schema == nil {
		return 0, true // the file cannot be read without a schema, so count no records for it
	}
	layout := a.layoutOf(f)
	most := uint64(a.stream.Capacity)
	if layout != segment.Packed {
		most = min(most, countBySize(f.schema, layout, f.size))
	}
	if next, ok := a.nextStart(f); ok {
		return min(most, next-f.first), true // sequence numbers have no gaps, so f ends where its successor starts
	}
	written := max(a.writtenEnd(), f.first) - f.first
	fits := func(n uint64) bool {
		return n > 0 && n <= most && (layout == segment.Packed || segment.Size(f.schema, layout, n) == f.size)
	}
	// Trust the count that a.writtenEnd implies if it fits the file's size, or if a.writtenEnd cannot lag behind f. It
	// cannot lag on a Commit stream, or if a write-ahead log holds f's first record.
	if fits(written) || written > 0 && (a.commit() || a.held(f.first, f.first+1)) {
		return min(most, written), true
	}
	// Most corruption of a header leaves its record count (bytes 16 to 23) intact, so use that count if it fits.
	if len(f.raw) == headerSize && fits(unsigned(f.raw[16:24])) {
		return unsigned(f.raw[16:24]), true
	}
	return most, false
}

// layoutOf returns the layout that a corrupt header names, or else the stream's.
func (a *audit) layoutOf(f *segmentFile) segment.Layout {
	if len(f.raw) >= 6 && string(f.raw[:4]) == "OXLS" && f.raw[5] == 0 {
		switch f.raw[4] {
		case 1:
			return segment.Rows
		case 2:
			return segment.Columns
		case 3:
			return segment.Packed
		}
	}
	layout, _ := segment.ParseLayout(a.stream.Layout) // cannot fail: checkStream has validated the layout
	return layout
}

// nextStart returns the first sequence number of the segment, write-ahead log or dropped range that follows f.
func (a *audit) nextStart(f *segmentFile) (uint64, bool) {
	next := uint64(math.MaxUint64)
	i, _ := slices.BinarySearchFunc(a.segments, f.first,
		func(o *segmentFile, first uint64) int { return cmp.Compare(o.first, first) })
	if i+1 < len(a.segments) {
		next = a.segments[i+1].first
	}
	for _, j := range a.journals {
		if j.ok && j.header.First > f.first {
			next = min(next, j.header.First)
		}
	}
	if dropped, ok := a.gone.Next(f.first + 1); ok {
		next = min(next, dropped)
	}
	return next, next < math.MaxUint64
}

// writtenEnd returns the stream's end, according to the write-ahead logs and the writer's saved durable position.
func (a *audit) writtenEnd() uint64 {
	end := a.cursor.Durable
	for _, j := range a.journals {
		if j.ok {
			end = max(end, j.scan.Durable, j.scan.End)
		}
	}
	return end
}

// countBySize returns the largest number of records that fit in a segment file of the given size.
func countBySize(s *schema.Schema, l segment.Layout, size int64) uint64 {
	lo, hi := uint64(0), uint64(max(size, 0))/8+1 // lo records fit in size bytes, and hi records do not
	for hi-lo > 1 {
		mid := lo + (hi-lo)/2
		if n := segment.Size(s, l, mid); n >= 0 && n <= size {
			lo = mid
		} else {
			hi = mid
		}
	}
	return lo
}
