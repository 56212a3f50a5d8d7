package verify

import (
	"bytes"
	"context"
	"encoding/binary"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"github.com/klauspost/crc32"
)

// A salvage is what a damaged sealed file still proves.
type salvage struct {
	image  []byte // the file as it was, every check of which holds
	header segment.Header
}

// salvageSegment tries to prove the records of a damaged sealed file of a stream, and
// makes the file again around them: its header, footer and padding follow from
// the records and from what the stream is. named is what the file's name says is
// its first number; a header that is whole may say another. It is false if
// something that holds records can't be proven.
//
// Whatever the header says of the count, the file's size says it too.
func salvageSegment(b []byte, s *schema.Schema, m metafile.Stream, named uint64) (salvage, bool) {
	if len(b) < headerSize {
		return salvage{}, false
	}
	first := named
	if h, err := segment.DecodeHeader(b); err == nil && !h.Legacy {
		first = h.First
		if n := h.Size(s); n > 0 && n < int64(len(b)) {
			b = b[:n] // what follows the end belongs to nothing
		}
	}
	if x, ok := salvagePacked(b, s, m, first); ok {
		return x, true
	}
	for _, l := range []segment.Layout{segment.Columns, segment.Rows} {
		// Columns begin at multiples of 64, so that up to eight counts give a size.
		for n := countBySize(s, l, int64(len(b))); n > 0 && segment.Size(s, l, n) == int64(len(b)); n-- {
			r := newRebuilder(b, s, m, first, n)
			if h, ok := r.layout(l, nil); ok && sound(r.new, s, first) {
				return salvage{r.new, h}, true
			}
		}
	}
	return salvage{}, false
}

// sound reports whether every check of an image holds.
func sound(image []byte, s *schema.Schema, first uint64) bool {
	w := &segmentWalk{schema: s, quiet: true, name: segment.Name(first),
		src: &source{ctx: context.Background(), r: bytes.NewReader(image), size: int64(len(image))}}
	if w.run() != nil {
		return false
	}
	for _, r := range w.ranges {
		if r.Check == Bad {
			return false
		}
	}
	return true
}

// A rebuilder is one try to rebuild a file.
type rebuilder struct {
	old, new     []byte
	schema       *schema.Schema
	stream       metafile.Stream
	id           [16]byte
	first, count uint64
}

func newRebuilder(b []byte, s *schema.Schema, m metafile.Stream, first, count uint64) *rebuilder {
	r := &rebuilder{old: b, new: bytes.Clone(b), schema: s, stream: m, first: first, count: count}
	r.id, _ = metafile.ParseID(m.ID)
	return r
}

// stored returns a field of the old header.
func (r *rebuilder) stored(off, n int) uint64 { return unsigned(r.old[off : off+n]) }

// layout makes the file again in a layout. Of a packed one stored has the size and the
// form of each column.
func (r *rebuilder) layout(l segment.Layout, stored []segment.ColumnInfo) (segment.Header, bool) {
	h := segment.Header{Version: 2, Width: uint16(r.schema.Width()), First: r.first, Count: r.count,
		Flags: uint32(r.stored(44, 4)), SealedAt: int64(r.stored(48, 8)), Tag: r.schema.Tag(r.id)}
	if l == segment.Packed {
		h.Version, h.Flags = 3, h.Flags&15 // the others are the footer's offset
		h.FooterAt = int64(len(r.old)) - h.FooterSize(r.schema)
	}
	if h.Flags > segment.FlagSorted|segment.FlagDurable {
		h.Flags = 0
	}
	var proven bool
	var t extent
	if l == segment.Rows {
		h.Version = 1
		h.CRC = crc32.ChecksumIEEE(r.old[headerSize:])
		proven = h.CRC == uint32(r.stored(40, 4))
		a := rowAudit{width: r.schema.Width(), next: r.first, time: newExtent(schema.I64)}
		if a.add(r.old[headerSize:]); a.bad != "" {
			return h, false
		}
		t = a.time
	} else {
		h.CRC, t, proven = r.columns(stored)
	}
	h.MinTime, h.MaxTime = t.lo, t.hi
	h.Flags &^= segment.FlagSorted
	if t.sorted {
		h.Flags |= segment.FlagSorted
	}
	copy(r.new, h.Append(nil))
	// Where one field of the header was damaged, its CRC proves the rest.
	whole := binary.LittleEndian.Uint32(r.new[60:]) == uint32(r.stored(60, 4))
	if r.stored(8, 8) != r.first && !whole {
		return h, false // nothing but its name says where the file belongs
	}
	return h, proven || whole
}

// columns makes padding and footer again, and returns the footer's CRC. The
// columns are proven if that is what the header says, or if the old footer is
// this stream's and has the CRC of each of them. stored is nil but for a packed file.
func (r *rebuilder) columns(stored []segment.ColumnInfo) (sum uint32, t extent, proven bool) {
	f := segment.Footer{Meta: segment.Meta{ID: r.id, Capacity: uint32(r.stream.Capacity), Schema: r.schema}}
	at := headerSize
	for c := range 1 + r.schema.NumFields() {
		k := columnField(r.schema, c).Kind
		var info segment.ColumnInfo
		var e extent
		plain := int(r.count) * k.Size()
		next := (at + plain + alignment - 1) / alignment * alignment
		if stored != nil {
			f.Count, info = r.count, stored[c]
			next = at + int(info.Size)
		}
		b := r.new[at:next]
		if info.Packed {
			e = remake(b, r.count, k)
		} else {
			clear(b[plain:])
			e = newExtent(k)
			e.add(b[:plain])
		}
		if stored == nil {
			b = b[:plain] // its CRC isn't of the padding
		}
		if c == 0 {
			t = e
		}
		info.Min, info.Max, info.CRC = e.value(e.lo), e.value(e.hi), crc32.ChecksumIEEE(b)
		f.Columns = append(f.Columns, info)
		at = next
	}
	old, err := segment.DecodeFooter(r.old[at:])
	stands := err == nil && old.Meta.ID == r.id && old.Meta.Schema.StoredAs(r.schema) && old.Count == f.Count
	if stands {
		f.Meta.Capacity = old.Meta.Capacity
	}
	for c := range f.Columns {
		stands = stands && old.Columns[c].CRC == f.Columns[c].CRC
	}
	footer := f.Append(nil)
	copy(r.new[at:], footer)
	sum = crc32.ChecksumIEEE(footer)
	return sum, t, stands || sum == uint32(r.stored(40, 4))
}

// rowsOf appends the records [from, to) of a sound image in row form.
func rowsOf(dst, image []byte, s *schema.Schema, h segment.Header, from, to uint64) []byte {
	width := s.Width()
	if h.Layout() == segment.Rows {
		at := func(seq uint64) int { return headerSize + int(seq-h.First)*width }
		return append(dst, image[at(from):at(to)]...)
	}
	columns := plainColumns(image, s, h)
	start := len(dst)
	dst = append(dst, make([]byte, int(to-from)*width)...)
	for i, seq := 0, from; seq < to; i, seq = i+1, seq+1 {
		rec := dst[start+i*width:]
		schema.PutSeq(rec, seq)
		for c := range 1 + s.NumFields() {
			n, off := columnField(s, c).Kind.Size(), 8
			if c > 0 {
				off = s.Offset(c - 1)
			}
			copy(rec[off:off+n], columns[c][int(seq-h.First)*n:])
		}
	}
	return dst
}

// plainColumns returns the values of each column of a sound image, close together.
func plainColumns(image []byte, s *schema.Schema, h segment.Header) (columns [][]byte) {
	geo, _ := segment.Locate(s, segment.Columns, h.Count)
	var foot *segment.Footer
	if h.Layout() == segment.Packed {
		foot, _ = segment.DecodeFooter(image[h.FooterAt:])
		geo, _ = foot.Locate(h)
	}
	for c := range 1 + s.NumFields() {
		b, k := image[geo.Offset(c):], columnField(s, c).Kind
		if foot != nil && foot.Columns[c].Packed {
			b = unpacked(b, h.Count, k)
		}
		columns = append(columns, b)
	}
	return columns
}
