package verify

import (
	"bytes"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// excusePowerCut turns the problems into notes if a power cut explains them all: they concern only records that were
// never synced, and the next writer records those as a gap. Repair still acts on them, because it keeps the records
// that follow the gap.
func (a *audit) excusePowerCut(fsys disk.FS) {
	hasRebooted, isKnown := a.hasRebooted(fsys)
	if isKnown && !hasRebooted {
		return
	}
	isExplained := func(p Problem) bool {
		if p.Kind == KindHole {
			return hasRebooted || a.hasUnwrittenSector()
		}
		return hasRebooted && (p.Kind == KindGap || a.isOfTornSegment(p))
	}
	if a.report.OK || slices.ContainsFunc(a.report.Problems, func(p Problem) bool { return !isExplained(p) }) {
		return
	}
	torn := map[string]bool{}
	for _, p := range a.report.Problems {
		if a.isOfTornSegment(p) {
			if !torn[p.File] {
				a.note(p.File, "is incomplete: it was not synced before a power loss; the next writer quarantines it, "+
					"and lists its records as lost unless a write-ahead log still has them")
			}
			torn[p.File] = true
			continue
		}
		a.note(p.File, "has a gap at record %d, which was not synced before a power loss; the next writer lists the "+
			"gap as lost, and repair --apply before that keeps the readable records after it", p.FromSeq)
	}
	for _, r := range a.plan.Stranded() {
		a.report.Records -= r.To - r.From
	}
	a.report.Problems, a.report.OK = []Problem{}, true
}

// isOfTornSegment reports whether a problem is about the bytes of a segment that an Os stream has sealed without a
// sync. A power cut may leave any of that file's sectors unwritten.
func (a *audit) isOfTornSegment(p Problem) bool {
	isOfBytes := !slices.Contains([]string{KindRead, KindVersion, KindForeign, KindOverlap}, p.Kind)
	i := slices.IndexFunc(a.segments, func(f *segmentFile) bool { return f.name == p.File })
	if !isOfBytes || i < 0 || a.stream.Durability != streamdir.Durabilities[2] {
		return false
	}
	f, proven := a.segments[i], a.proven()
	if f.walk == nil || (f.walk.headOK && f.walk.header.Flags&segment.FlagDurable != 0) {
		return false
	}
	if f.first >= proven {
		return true
	}
	// The sync may have been that of a journal. But Close syncs the segments too.
	had, _ := a.rangeOf(f)
	wasClosed := len(a.cursorPage) == metafile.CursorSize && metafile.Closer(a.cursorPage) != 0
	return !wasClosed && a.held(f.first, max(f.first+1, min(had.To, proven)))
}

// hasRebooted reports whether the last writer ran before the system's start, and whether that is known.
func (a *audit) hasRebooted(fsys disk.FS) (hasRebooted, isKnown bool) {
	if len(a.cursorPage) != metafile.CursorSize {
		return false, false
	}
	then, now := metafile.DecodeSession(a.cursorPage).Boot, disk.BootID(fsys)
	isKnown = then != [16]byte{} && now != [16]byte{}
	return isKnown && then != now, isKnown
}

// hasUnwrittenSector reports whether a journal has a sector of zeros between good frames, as a power cut leaves it.
func (a *audit) hasUnwrittenSector() bool {
	const sector = 512
	return slices.ContainsFunc(a.journals, func(j *journalFile) bool {
		if !j.ok || len(j.scan.Trailing) == 0 {
			return false
		}
		hole := j.data[max(j.scan.Stop, journal.FramesAt):j.scan.Trailing[0].Offset]
		return bytes.Contains(hole, make([]byte, sector))
	})
}
