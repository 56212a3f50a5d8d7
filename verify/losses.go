package verify

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// journalsAndLosses plans what becomes of the journals and which numbers are
// named as lost. Where the engine's own recovery will find all that there is,
// the journals are left to it; where it would refuse, or drop what a journal
// still has, their records are sealed.
func (r *planner) journalsAndLosses() error {
	slices.SortFunc(r.seen, func(a, b journal.Sealed) int { return cmp.Compare(a.First, b.First) })
	scans := r.brokenJournals()
	found := r.frames(scans)
	if r.do.backup != nil {
		if err := r.fromBackup(found, max(r.plan.Next, r.plan.Watermark, r.used)); err != nil {
			return err
		}
		slices.SortFunc(r.seen, func(a, b journal.Sealed) int { return cmp.Compare(a.First, b.First) })
	}
	all := r.have
	for _, x := range found {
		all = all.Add(x.from, x.to)
	}
	e := journal.Evidence{Sealed: r.seen, Drops: r.gone, Scans: scans,
		Cursor: r.cursor.Durable, Commit: r.commit()}
	w := max(journal.Recover(e).Watermark, r.plan.Watermark, r.used)
	sealedEnd := uint64(0)
	for _, s := range r.seen {
		sealedEnd = max(sealedEnd, s.End)
	}
	lost := all.Gaps(0, max(w, sealedEnd))
	e.Drops = journal.Union(slices.Concat(r.gone, lost))
	p := journal.Recover(e)
	if r.trusted(scans) && dense(p.Live, sealedEnd) && len(p.Missing) == 0 && len(p.Lost) == 0 &&
		(r.commit() || p.Next == p.Stop) {
		r.headerCopies()
	} else {
		lost = r.seal(found, w, sealedEnd)
	}
	r.brokenSizes()
	r.keepUnreadable(lost)
	return r.dropsFile(lost)
}

// keepUnreadable plans a copy of each journal that may have had some of the lost numbers:
// its next life writes over the frames that can't be read.
func (r *planner) keepUnreadable(lost []journal.Range) {
	for _, j := range r.journals {
		if !j.ok || r.took[j.name] {
			continue
		}
		room := max(r.stream.Capacity, roomFor(j.data, j.header, r.stream.Capacity))
		for _, l := range lost {
			if l.From < j.header.First+uint64(room) && j.scan.End < l.To {
				r.do.away = append(r.do.away, move{copy: true, Action: Action{Op: OpQuarantine,
					File: j.name, FromSeq: l.From, ToSeq: l.To,
					Detail: "a copy, because its unreadable frames may hold these records"}})
				break
			}
		}
	}
}

// dense reports whether the journals in use follow each other without a gap, above
// all sealed files: so they are after any crash. Where damage left them
// otherwise their records are sealed, and the writer finds nothing unusual.
func dense(live []journal.Live, sealedEnd uint64) bool {
	for i, l := range live {
		if i == 0 && l.First < sealedEnd || i > 0 && l.First != live[i-1].End {
			return false
		}
	}
	return true
}

// brokenJournals sets aside the journals that aren't of this stream or that
// nothing can be read of, and returns the others.
func (r *planner) brokenJournals() []*journal.Scan {
	var scans []*journal.Scan
	for _, j := range r.journals {
		if j.ok {
			scans = append(scans, j.scan)
			continue
		}
		for _, p := range r.report.Problems {
			if p.File == j.name {
				r.aside(j.name, 0, 0, p.Detail)
			}
		}
	}
	return scans
}

// trusted reports whether no journal in use has a size or a hole that recovery
// doesn't mind but verify does, and none is a link.
func (r *planner) trusted(scans []*journal.Scan) bool {
	for _, s := range scans {
		for _, p := range r.report.Problems {
			if p.File == journal.Name(s.N) && (p.Kind == KindSize || p.Kind == KindHole ||
				p.Kind == KindType) {
				return false
			}
		}
	}
	return true
}

// brokenSizes sets aside the journals that were cut short, whose records are
// sealed by now.
func (r *planner) brokenSizes() {
	for _, p := range r.report.Problems {
		if _, ok := journal.ParseName(p.File); ok && p.Kind == KindSize {
			r.aside(p.File, 0, 0, p.Detail)
		}
	}
}

// headerCopies plans to write a journal's damaged header again from its other copy.
func (r *planner) headerCopies() {
	for _, p := range r.report.Problems {
		for _, j := range r.journals {
			if p.File == j.name && p.Kind == KindHeader && j.ok {
				r.do.headers = append(r.do.headers, rewrite{at: p.Offset, data: j.header.Append(nil),
					Action: Action{Op: OpRebuild, File: j.name,
						Detail: fmt.Sprintf("header at byte %d, from its other copy", p.Offset)}})
			}
		}
	}
}

// A journalRun is records of a journal that no file has.
type journalRun struct {
	scan     *journal.Scan
	frame    journal.Frame
	from, to uint64
}

// frames returns the records of journals that are neither in a file nor in
// drops.json, by number: also those of good frames after a bad one. A journal
// that a newer one has taken the place of is not read.
func (r *planner) frames(scans []*journal.Scan) []journalRun {
	scans = slices.Clone(scans)
	slices.SortFunc(scans, func(a, b *journal.Scan) int {
		return cmp.Compare(a.Header.Generation,
			b.Header.Generation)
	})
	var out []journalRun
	have := r.have
	for i, s := range scans {
		superseded := slices.ContainsFunc(scans[i+1:],
			func(n *journal.Scan) bool { return n.Header.First <= s.Header.First })
		if superseded {
			continue
		}
		for _, f := range slices.Concat(s.Frames, s.Trailing) {
			for _, g := range have.Gaps(f.First, f.End()) {
				out = append(out, journalRun{s, f, g.From, g.To})
				have = have.Add(g.From, g.To)
			}
		}
	}
	slices.SortFunc(out, func(a, b journalRun) int { return cmp.Compare(a.from, b.from) })
	return out
}

// seal plans to seal what the journals hold, and returns the numbers below its
// end that are lost. w is the number below which all was durable.
func (r *planner) seal(all []journalRun, w, sealedEnd uint64) []journal.Range {
	have := r.have
	for _, x := range all {
		have = have.Add(x.from, x.to)
	}
	// On a Commit stream what follows a hole above w was never
	// acknowledged: numbers go on at the hole. Elsewhere all of it was.
	end := max(have.Skip(w), sealedEnd)
	if n := len(have); n > 0 && !r.commit() {
		end = max(end, have[n-1].To)
	}
	end = max(wholeBatches(all, end), w, sealedEnd)

	flags := uint32(0)
	if r.stream.Durability != streamdir.Durabilities[2] {
		flags = segment.FlagDurable
	}
	layout, _ := segment.ParseLayout(r.stream.Layout)
	for i := 0; i < len(all); {
		k := i + 1
		for k < len(all) && all[k].scan == all[i].scan && all[k].from == all[k-1].to {
			k++
		}
		run := slices.Clone(all[i:k])
		i = k
		g := journal.Range{From: run[0].from, To: min(run[len(run)-1].to, end)}
		if g.From >= g.To {
			continue
		}
		r.write(r.schema, layout, flags, r.do.now.UnixMilli(), g, "from "+journal.Name(run[0].scan.N),
			func() ([]byte, error) { return rowsOfFrames(run, end), nil })
	}
	return r.have.Gaps(0, end)
}

// wholeBatches returns end, or where its last batch began if that goes on in a
// frame that isn't there.
func wholeBatches(all []journalRun, end uint64) uint64 {
	for _, x := range slices.Backward(all) {
		if x.from >= end {
			continue
		}
		if x.to != end || x.to != x.frame.End() || !x.frame.More {
			break
		}
		end = x.from
	}
	return end
}

// rowsOfFrames returns the records of a run below end.
func rowsOfFrames(run []journalRun, end uint64) []byte {
	var rows []byte
	for _, x := range run {
		to := min(x.to, end)
		if x.from >= to {
			continue
		}
		width := uint64(x.scan.Header.Width)
		b := x.scan.Records(x.frame)
		rows = append(rows, b[(x.from-x.frame.First)*width:(to-x.frame.First)*width]...)
	}
	return rows
}

// beforeFirst returns the numbers below the stream's first record, if they are about to be declared
// lost. Only drops.json says that they never existed, so the backup's copy is asked, and then what is
// legible of a corrupt one.
func (r *planner) beforeFirst(lost []journal.Range) (metafile.Drop, bool) {
	if len(lost) == 0 || lost[0].From > 0 {
		return metafile.Drop{}, false
	}
	var ranges []metafile.Drop
	if r.do.backup != nil {
		ranges = r.do.backup.drops.Ranges
	}
	var legible metafile.Drops
	if json.Unmarshal(r.dropsBytes, &legible) == nil && legible.ID == metafile.FormatID(r.id) {
		ranges = slices.Concat(ranges, legible.Ranges)
	}
	for _, d := range ranges {
		if d.Reason == metafile.ReasonBefore && d.From == 0 && d.To > 0 && d.To <= lost[0].To {
			return d, true
		}
	}
	return metafile.Drop{}, false
}

// dropsFile plans to write drops.json, if it can't be read or if numbers are lost.
func (r *planner) dropsFile(lost []journal.Range) error {
	old, unread := r.drops, ""
	switch {
	case r.dropsErr == nil && old.ID == "" && len(old.Ranges) > 0:
		unread = "with the stream's id"
	case r.dropsErr != nil || old.ID != "" && old.ID != metafile.FormatID(r.id):
		old, unread = r.withBase(metafile.Drops{Lineages: r.lineages()}),
			"it cannot be read, so it is rebuilt from the gaps between the remaining files"
	}
	if before, ok := r.beforeFirst(lost); ok {
		old = old.Add(before)
		lost[0].From = before.To
		if lost[0].From == lost[0].To {
			lost = lost[1:]
		}
		unread = cmp.Or(unread, "with the stream's first sequence number")
	}
	if len(lost) == 0 && unread == "" && !r.returned {
		return nil
	}
	old.ID = metafile.FormatID(r.id)
	for _, l := range lost {
		old = old.Add(metafile.Drop{From: l.From, To: l.To, Reason: metafile.ReasonRepair, At: r.do.now})
		r.do.lost = append(r.do.lost, Action{Op: OpDrop, File: metafile.DropsFile, FromSeq: l.From, ToSeq: l.To,
			Detail: "lost: no good file and no journal has them"})
	}
	b, err := old.Encode()
	if err != nil {
		return err
	}
	r.do.drops = &rewrite{at: -1, data: b, Action: Action{Op: OpRebuild,
		File: metafile.DropsFile, Detail: unread}}
	return nil
}
