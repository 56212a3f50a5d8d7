package verify

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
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
		had, _ := a.rangeOf(f)
		a.problem(Problem{File: f.name, Kind: kind, Offset: -1, FromSeq: had.From, ToSeq: had.To,
			Detail: reasonOf(f.err)})
		a.claim(f, had.From, had.To)
		return
	}
	if a.obsolete(f) {
		a.note(f.name, "drops.json lists its records as dropped; the next writer removes or quarantines it")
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

// auditBadHeader checks a file whose header doesn't say what it has.
func (a *audit) auditBadHeader(f *segmentFile, proven uint64) {
	had, _ := a.rangeOf(f)
	if (f.blank || a.unsyncedEnd(f)) && (f.first >= proven || a.held(f.first, f.first+1)) {
		a.note(f.name,
			"the content is missing: it was not synced before a power loss; the next writer quarantines it")
		return
	}
	for _, r := range f.walk.ranges {
		if r.Check == Bad {
			r.from, r.to = had.From, had.To
			a.ranges(f.name, []Range{r})
		}
	}
	if f.written || f.first < proven {
		a.claim(f, had.From, had.To)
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
	if m := f.walk.footer; m != nil && a.known && (m.Meta.ID != a.id || !m.Meta.Schema.StoredAs(f.schema)) {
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
