package verify

import (
	"bytes"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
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
		return p.Kind == KindGap && hasRebooted
	}
	if a.report.OK || slices.ContainsFunc(a.report.Problems, func(p Problem) bool { return !isExplained(p) }) {
		return
	}
	for _, p := range a.report.Problems {
		a.note(p.File, "has a gap at record %d, which was not synced before a power loss; the next writer lists the "+
			"gap as lost, and repair --apply before that keeps the readable records after it", p.FromSeq)
	}
	for _, r := range a.plan.Stranded() {
		a.report.Records -= r.To - r.From
	}
	a.report.Problems, a.report.OK = []Problem{}, true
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
