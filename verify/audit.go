package verify

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/streamdir"
)

// An audit is a report in the making.
type audit struct {
	*dirState
	report  *Report
	gone    journal.Ranges // drops.json
	sealed  []journal.Sealed
	claimed []claim
	plan    *journal.Plan

	returned bool // files have records that drops.json names as lost

	recovered map[string]rewrite // sidecars that other copies can complete, by name
}

// A claim is a file's, right or damaged, to hold the records of a range.
type claim struct {
	name       string
	first, end uint64
	right      bool // its header is
}

// auditDir finds what is wrong with what was read.
func auditDir(d *dirState) *audit {
	a := &audit{dirState: d, report: &Report{Dir: d.dir, Problems: []Problem{}},
		gone: streamdir.Dropped(d.drops)}
	a.auditMetadata()
	a.auditUnread()
	a.auditSchemas()
	a.auditSidecars()
	a.auditKeys()
	a.auditState()
	a.auditLostDictionary()
	a.auditQuarantined()
	a.auditEvidence()
	a.auditConsumers()
	a.auditProducers()
	a.auditNames()
	a.takeBack()
	a.auditSegments()
	a.auditBase()
	a.auditOverlaps()
	a.auditJournals()
	a.auditRecovery()
	a.noteTiered()
	sortProblems(a.report.Problems)
	a.report.OK = len(a.report.Problems) == 0
	return a
}

func (a *audit) problem(p Problem) { a.report.Problems = append(a.report.Problems, p) }

func (a *audit) note(file, format string, args ...any) {
	a.report.Notes = append(a.report.Notes, Note{File: file, Detail: fmt.Sprintf(format, args...)})
}

// ranges reports the bad ones among the ranges of a file.
func (a *audit) ranges(file string, rs []Range) {
	for _, r := range rs {
		if r.Check == Bad {
			a.problem(Problem{File: file, Kind: r.kind, Offset: r.Offset, FromSeq: r.from, ToSeq: r.to,
				Detail: r.Meaning + ": " + r.Detail})
		}
	}
}

// auditMetadata checks stream.json, drops.json and the cursors page.
func (a *audit) auditMetadata() {
	switch {
	case a.streamErr == errUnread:
	case notExist(a.streamErr):
		a.problem(Problem{File: metafile.StreamFile, Kind: KindMissing, Offset: -1,
			Detail: "the file is missing, but the directory has other files of a stream"})
	case a.streamErr != nil:
		a.problem(Problem{File: metafile.StreamFile, Kind: kindOfError(a.streamErr, KindMetadata),
			Offset: -1, Detail: detailOf(a.streamErr)})
	}
	switch {
	case a.dropsErr == errUnread:
	case a.dropsErr != nil:
		a.problem(Problem{File: metafile.DropsFile, Kind: kindOfError(a.dropsErr, KindMetadata),
			Offset: -1, Detail: detailOf(a.dropsErr)})
	case a.drops.ID == "" && len(a.drops.Ranges) > 0:
		a.problem(Problem{File: metafile.DropsFile, Kind: KindMetadata, Offset: -1, Detail: "the stream ID is missing"})
	case a.drops.ID != "" && a.known && a.drops.ID != metafile.FormatID(a.id):
		a.problem(Problem{File: metafile.DropsFile, Kind: KindForeign, Offset: -1,
			Detail: "belongs to stream " + a.drops.ID})
		a.gone = nil
	}
	rs := describeCursors(a.cursorPage)
	a.ranges(metafile.CursorFile, rs)
	if c, ok, err := metafile.DecodeCursors(a.cursorPage); ok && err == nil && a.known && c.ID != a.id {
		a.problem(Problem{File: metafile.CursorFile, Kind: KindForeign, Offset: 16,
			Detail: "belongs to stream " + metafile.FormatID(c.ID)})
	} else if id := idOf(a.cursorPage); !ok && err == nil && a.known && id != nil &&
		string(id) != string(a.id[:]) && !tornFromZeros(id, string(a.id[:])) {
		// Writers never change the id, so that it holds whatever the CRC does.
		a.problem(Problem{File: metafile.CursorFile, Kind: KindCursors, Offset: 16,
			Detail: fmt.Sprintf("id: %x is not the stream's", id)})
	}
}

// auditSidecars checks the sidecars.
func (a *audit) auditSidecars() {
	id := ""
	if a.known {
		id = metafile.FormatID(a.id)
	}
	for name, b := range a.sidecars {
		err := metafile.CheckSidecar(name, b, id)
		switch {
		case errors.Is(err, metafile.ErrForeign):
			a.problem(Problem{File: name, Kind: KindForeign, Offset: -1, Detail: err.Error()})
		case err != nil:
			a.problem(Problem{File: name, Kind: kindOfError(err, KindMetadata), Offset: -1,
				Detail: detailOf(err)})
		case dictfile.Torn(b):
			a.note(name, "ends with an unfinished write, of a running writer or from a crash; the next write removes it")
		}
	}
}

// auditProducers checks what the stream remembers of numbered batches.
func (a *audit) auditProducers() {
	if a.producers == nil && a.stream.Numbered {
		a.problem(Problem{File: metafile.ProducersFile, Kind: KindMissing, Offset: -1,
			Detail: "the producer state for idempotent appends is lost"})
	}
	if a.producers == nil || !a.known {
		return
	}
	if _, err := producer.Decode(a.producers, a.id); err != nil {
		a.problem(Problem{File: metafile.ProducersFile, Kind: kindOfError(err, KindMetadata),
			Offset: -1, Detail: detailOf(err)})
	}
}

// idOf returns the id in a cursors page, or nil where there is no whole page.
func idOf(page []byte) []byte {
	if len(page) != metafile.CursorSize {
		return nil
	}
	return page[16:32]
}

// auditNames notes what doesn't belong to a stream, and counts what does.
func (a *audit) auditNames() {
	for _, e := range a.entries {
		switch {
		case e.Dir && metafile.StreamFolder(e.Name):
		case disk.IsLockFile(e):
		case e.Socket && e.Name == metafile.ControlSocket: // a writer's, or left by one that died
		case streamdir.OwnsTemp(e.Name) && e.Regular:
			a.note(e.Name, "left by an interrupted replacement; the next writer removes it")
		case !e.Regular && metafile.Sidecar(e.Name):
			a.note(e.Name, "not a regular file; it is never read")
		case !e.Regular && streamdir.Owns(e.Name), !e.Dir &&
			(e.Name == metafile.Quarantine || e.Name == metafile.Consumers):
			a.problem(Problem{File: e.Name, Kind: KindType, Offset: -1, Detail: typeDetail(e)})
		case e.Regular && strings.HasSuffix(e.Name, ".seg"+pending):
			a.note(e.Name, "left by an interrupted repair; the next repair quarantines it")
		case !streamdir.Owns(e.Name):
			a.note(e.Name, "not a file of a stream; it is never touched")
		default:
			a.report.Bytes += e.Size
		}
	}
}

// typeDetail says what is wrong with a name that has something else than it should.
func typeDetail(e disk.Entry) string {
	switch {
	case e.Name == metafile.Quarantine || e.Name == metafile.Consumers:
		return "not a directory, or a link to one; it is never followed"
	case e.Link:
		return "a link, which writers do not follow; replace it with the file"
	}
	return "not a regular file; it is never read"
}

// takeBack counts what damage took as there again where a valid file has it.
func (a *audit) takeBack() {
	if len(a.gone) == 0 { // nothing is, or drops.json doesn't count
		return
	}
	for _, f := range a.segments {
		if f.err != nil || !a.valid(f) {
			continue
		}
		h := f.walk.header
		if next, ok := streamdir.Lost(a.drops).Next(h.First); ok && next < h.End() {
			a.note(f.name, "has records that drops.json lists as lost; the next writer restores them")
			a.drops = a.drops.Without(h.First, h.End())
			a.returned = true
		}
	}
	if a.returned {
		a.gone = streamdir.Dropped(a.drops)
	}
}

// valid reports whether a sealed file has nothing wrong and is of this stream.
func (a *audit) valid(f *segmentFile) bool {
	return !f.bad() && f.walk.headOK && !f.walk.header.Legacy && a.ownTag(f.walk.header.Tag) &&
		f.walk.header.First == f.first
}

// auditOverlaps reports numbers that two files have.
func (a *audit) auditOverlaps() {
	cs := slices.Clone(a.claimed)
	slices.SortStableFunc(cs, func(x, y claim) int { return cmp.Compare(x.first, y.first) })
	for i := 1; i < len(cs); i++ {
		x, y := cs[i-1], cs[i]
		if x.end > y.first {
			a.problem(Problem{File: y.name, Kind: KindOverlap, Offset: -1, FromSeq: y.first,
				ToSeq:  min(x.end, y.end),
				Detail: "these records are in " + x.name + " too"})
		}
		if x.end > y.end {
			cs[i] = x
		}
	}
}

// auditJournals checks what doesn't depend on the other journals.
func (a *audit) auditJournals() {
	a.report.Journals = len(a.journals)
	for _, j := range a.journals {
		h := j.header
		switch {
		case j.err != nil && j.data == nil:
			if e, ok := a.entry(j.name); !ok || e.Regular { // or auditNames reports it
				a.problem(Problem{File: j.name, Kind: KindRead, Offset: -1, Detail: reasonOf(j.err)})
			}
		case h.Generation != 0 && a.known && h.ID != a.id:
			a.problem(Problem{File: j.name, Kind: KindForeign, Offset: 40,
				Detail: fmt.Sprintf("belongs to stream %x", h.ID)})
		case a.earlierJournal(h):
		case h.Generation != 0 && a.known && (h.Tag != a.tag || int(h.Width) != a.schema.Width()):
			a.problem(Problem{File: j.name, Kind: KindForeign, Offset: 56,
				Detail: fmt.Sprintf("tag is %08x, width %d, the stream's %08x and %d", h.Tag,
					h.Width, a.tag, a.schema.Width())})
		case h.Generation == 0 && a.known && len(j.data) >= journal.FramesAt:
			if !a.journalSize(j.size) {
				a.problem(Problem{File: j.name, Kind: KindSize, Offset: j.size,
					Detail: fmt.Sprintf("%d bytes is not a valid journal size for records of %d bytes",
						j.size, a.schema.Width())})
			}
		}
	}
}

// auditRecovery checks the journals and the numbers as a whole, as the engine's
// recovery would find them.
func (a *audit) auditRecovery() {
	if !a.known {
		for _, j := range a.journals {
			a.ranges(j.name, describeJournal(j.data, facts{}, 0, true))
		}
		return
	}
	// A damaged file counts as having its records: what is wrong with it is said,
	// and the others are checked as if it were right.
	e := journal.Evidence{Sealed: a.sealed, Drops: a.gone, Cursor: a.cursor.Durable, Commit: a.commit()}
	for _, c := range a.claimed {
		if !c.right {
			e.Sealed = append(e.Sealed, journal.Sealed{First: c.first, End: c.end})
		}
	}
	slices.SortStableFunc(e.Sealed, func(x, y journal.Sealed) int { return cmp.Compare(x.First, y.First) })
	var headers []journal.Header
	for _, j := range a.journals {
		if j.ok {
			e.Scans = append(e.Scans, j.scan)
			headers = append(headers, j.header)
		}
	}
	a.plan = journal.Recover(e)
	covered := slices.Clone([]journal.Range(a.gone))
	for _, s := range e.Sealed {
		covered = append(covered, journal.Range{From: s.First, To: s.End})
	}
	found := slices.Clone(covered) // and what some journal has
	for _, p := range a.plan.Pieces {
		a.report.Records += p.To - p.From
		found = append(found, journal.Range{From: p.From, To: p.To})
	}
	stranded := a.plan.Stranded()
	for _, r := range stranded {
		a.report.Records += r.To - r.From
	}
	for _, j := range a.journals {
		if j.data == nil || j.header.Generation != 0 && j.err == nil && !j.ok {
			continue // not read, or of another stream
		}
		f := facts{watermark: a.plan.Watermark, covered: journal.Union(found), scan: j.scan, stranded: stranded}
		if j.ok {
			f.superseded = superseded(j.header, j.scan.End, headers, journal.Union(covered))
		}
		a.ranges(j.name, describeJournal(j.data, f, a.stream.Capacity, true))
	}
	a.auditGaps()
}

// auditGaps reports the numbers that are nowhere, but for those that a journal's own
// problem names already.
func (a *audit) auditGaps() {
	var said []journal.Range
	for _, p := range a.report.Problems {
		if p.Kind == KindLost || p.Kind == KindHole {
			said = append(said, journal.Range{From: p.FromSeq, To: p.ToSeq})
		}
	}
	report := func(rs []journal.Range, kind, detail string) {
		if a.dropsErr != nil {
			detail += "; drops.json may explain this, but cannot be read"
		}
		for _, r := range rs {
			for _, g := range journal.Union(said).Gaps(r.From, r.To) {
				file, at := a.place(g.From)
				a.problem(Problem{File: file, Kind: kind, Offset: at, FromSeq: g.From,
					ToSeq: g.To, Detail: detail})
				said = append(said, g)
			}
		}
	}
	report(a.plan.Absent(), KindLost, "durable records are missing")
	report(a.plan.Lost, KindGap, "records that are neither in a file nor in drops.json")
	if !a.commit() && a.plan.Next > a.plan.Stop {
		report(a.plan.Stranded().Gaps(a.plan.Stop, a.plan.Next), KindHole,
			"records cannot be read, but valid frames follow them")
	}
}

// place is the journal that ends at a number, and where.
func (a *audit) place(seq uint64) (file string, at int64) {
	for _, j := range a.journals {
		if j.ok && j.scan.End == seq {
			return j.name, j.scan.Stop
		}
	}
	return "", -1
}
