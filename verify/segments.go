package verify

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/journal"
	"example.com/ledger/internal/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// auditSegments checks each sealed file for itself, and whether it belongs here.
func (a *audit) auditSegments() {
	a.report.Segments = len(a.segments)
	proven := a.proven()
	for _, f := range a.segments {
		a.auditSegment(f, proven)
	}
}

// proven is the number below which all is known to have been on disk.
func (a *audit) proven() uint64 {
	w := a.cursor.Durable
	for _, j := range a.journals {
		if j.ok {
			w = max(w, j.scan.Durable)
		}
	}
	for _, f := range a.segments {
		if f.walk != nil && f.walk.headOK && f.walk.header.Flags&segment.FlagDurable != 0 &&
			a.ownTag(f.walk.header.Tag) {
			w = max(w, f.end())
		}
	}
	return w
}

func (a *audit) auditSegment(f *segmentFile, proven uint64) {
	if f.err != nil && !a.obsolete(f) {
		kind := KindRead
		if f.err == errShrunk {
			kind = KindSize
		}
		first, end := f.first, f.first+a.countOf(f)
		a.problem(Problem{File: f.name, Kind: kind, Offset: -1, FromSeq: first, ToSeq: end,
			Detail: reasonOf(f.err)})
		a.claim(f, first, end)
		return
	}
	if a.obsolete(f) {
		a.note(f.name, "drops.json lists its records as dropped; the next writer removes it, or quarantines it if "+
			"they were lost to corruption")
		return
	}
	switch h := f.walk.header; {
	case !f.walk.headOK:
		a.auditBadHeader(f, proven)
	case h.Legacy:
		a.problem(Problem{File: f.name, Kind: KindHeader, Offset: 60, FromSeq: h.First, ToSeq: f.end(),
			Detail: "a header of the original engine, without a CRC, is not valid in a stream"})
		a.claim(f, h.First, f.end())
	case a.known && !a.ownTag(h.Tag):
		a.problem(Problem{File: f.name, Kind: KindForeign, Offset: 56,
			Detail: fmt.Sprintf("tag is %08x, the stream's %08x: it belongs to another stream or schema", h.Tag, a.tag)})
	default:
		a.auditGoodHeader(f, proven)
	}
}

// obsolete reports whether a file is one that retention or a repair took and that
// is there again, as after a power loss, or still, as while a snapshot holds it.
// One that isn't right any more is told by its name.
func (a *audit) obsolete(f *segmentFile) bool {
	if f.walk == nil {
		return a.gone.Has(f.first)
	}
	h := f.walk.header
	right := f.walk.headOK && !h.Legacy && a.ownTag(h.Tag) && h.First == f.first &&
		f.schema != nil && h.Size(f.schema) == f.size
	if !right {
		return a.gone.Has(f.first)
	}
	return a.gone.Covers(h.First, h.End())
}

// claim notes the records that a damaged file has, or had.
func (a *audit) claim(f *segmentFile, first, end uint64) {
	if first < end {
		a.claimed = append(a.claimed, claim{name: f.name, first: first, end: end})
	}
}

// auditBadHeader checks a file whose header doesn't say what it has. Its records are
// counted from its size.
func (a *audit) auditBadHeader(f *segmentFile, proven uint64) {
	end := f.first + a.countOf(f)
	if (f.blank || a.unsyncedEnd(f)) && (f.first >= proven || a.held(f.first, f.first+1)) {
		a.note(f.name,
			"the content is missing: it was not synced before a power loss; the next writer quarantines it")
		return
	}
	for _, r := range f.walk.ranges {
		if r.Check == Bad {
			r.from, r.to = f.first, end
			a.ranges(f.name, []Range{r})
		}
	}
	if f.written || f.first < proven {
		a.claim(f, f.first, end)
	}
}

// unsyncedEnd reports whether a file is what a power loss leaves of one that was
// given its name without a sync, as on an Os stream: it is empty, or zeros, or
// shorter than it says.
func (a *audit) unsyncedEnd(f *segmentFile) bool {
	if a.stream.Durability != streamdir.Durabilities[2] {
		return false
	}
	if !f.walk.headOK {
		return f.size < headerSize || len(f.raw) == headerSize && [headerSize]byte(f.raw) == [headerSize]byte{}
	}
	return f.walk.header.Flags&segment.FlagDurable == 0 && f.schema != nil &&
		f.size < f.walk.header.Size(f.schema)
}

// held reports whether a journal has the records [first, end), so that what is
// proven to be on disk may be that.
func (a *audit) held(first, end uint64) bool {
	return slices.ContainsFunc(a.journals, func(j *journalFile) bool {
		return j.ok && j.header.First <= first && end <= j.scan.End
	})
}

// auditGoodHeader checks a file of this stream.
func (a *audit) auditGoodHeader(f *segmentFile, proven uint64) {
	h := f.walk.header
	if a.unsyncedEnd(f) && (h.End() > proven || a.held(h.First, h.End())) {
		a.note(f.name, "truncated: it was not synced before a power loss")
		return
	}
	a.ranges(f.name, f.walk.ranges)
	if m := f.walk.footer; m != nil && a.known && (m.Meta.ID != a.id || !m.Meta.Schema.Equal(f.schema)) {
		a.problem(Problem{File: f.name, Kind: KindForeign,
			Offset:  f.size - int64(streamEntry+columnEntry*len(m.Columns)),
			FromSeq: h.First, ToSeq: h.End(), Detail: "the footer's id or columns are not the stream's"})
	}
	if a.known && int(h.Width) != f.schema.Width() && h.Layout() == segment.Rows {
		a.problem(Problem{File: f.name, Kind: KindHeader, Offset: 6, FromSeq: h.First, ToSeq: h.End(),
			Detail: fmt.Sprintf("width is %d, the stream's %d", h.Width, f.schema.Width())})
	}
	for from, ok := a.gone.Next(h.First); ok && from < h.End(); {
		to := min(a.gone.Skip(from), h.End())
		a.problem(Problem{File: f.name, Kind: KindOverlap, Offset: -1, FromSeq: from, ToSeq: to,
			Detail: "these records are here, and drops.json lists them as dropped"})
		from, ok = a.gone.Next(to)
	}
	a.claimed = append(a.claimed, claim{name: f.name, first: h.First, end: h.End(), right: true})
	a.sealed = append(a.sealed, journal.Sealed{First: h.First, End: h.End(),
		Durable: h.Flags&segment.FlagDurable != 0})
	if !f.bad() {
		a.report.Records += h.Count
	}
}

// countOf returns how many records a file whose header is damaged has: as many
// as it proves, or as many as its size allows and as are below the next file.
func (a *audit) countOf(f *segmentFile) uint64 {
	if f.count > 0 {
		return f.count
	}
	n := min(a.countBySize(f), uint64(a.stream.Capacity))
	i, _ := slices.BinarySearchFunc(a.segments, f.first,
		func(o *segmentFile, first uint64) int { return cmp.Compare(o.first, first) })
	if i++; i < len(a.segments) {
		n = min(n, a.segments[i].first-f.first)
	}
	return n
}

// countBySize returns the largest number of records that a file's size allows:
// in the layout that its header says, if it says any, or else in the stream's. That of a
// packed file allows any, but its header may be right.
func (a *audit) countBySize(f *segmentFile) uint64 {
	if f.schema == nil {
		return 0
	}
	if h, err := segment.DecodeHeader(f.raw); err == nil && h.Layout() == segment.Packed {
		return h.Count
	}
	l, _ := segment.ParseLayout(a.stream.Layout)
	if len(f.raw) >= 6 && string(f.raw[:4]) == "OXLS" && f.raw[5] == 0 {
		switch f.raw[4] {
		case 1:
			l = segment.Rows
		case 2:
			l = segment.Columns
		case 3:
			l = segment.Packed
		}
	}
	if l == segment.Packed {
		return math.MaxUint64
	}
	return countBySize(f.schema, l, f.size)
}

// countBySize returns the largest number of records whose file is not larger
// than size.
func countBySize(s *schema.Schema, l segment.Layout, size int64) uint64 {
	lo, hi := uint64(0), uint64(max(size, 0))/8+1 // lo fits, hi doesn't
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
