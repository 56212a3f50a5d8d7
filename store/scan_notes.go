package store

import (
	"context"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// These are the warnings of a scan. Warnings about the range come before the first batch, so that an HTTP server can
// send them as headers.
const (
	storedNote = "there are busts or corrections, and all records are read as stored; " +
		"--amendments apply gives the net records"
	followedNote = "a bust or correction is passed on as stored; " +
		"a read that does not follow gives the net records with --amendments apply"
	tombstonesNote = "compaction has removed expired tombstones, which may be later than --since; " +
		"a reader that continues from that time may miss deletions, and should start again from the beginning"
)

func noNotes(string) {}

// warn passes a warning to the store's user only once, so that a service that repeats a call does not fill its log.
func (s *Stream) warn(text string) {
	if w, ok := s.store.backend.(warner); ok {
		if _, given := s.noted.LoadOrStore(text, true); !given {
			w.Warn(s.name + ": " + s.store.reword(text, scanNames))
		}
	}
}

// noteEvent passes on a scan's warning unless it was given before. Some kinds of warning quote the request, so
// remembering all their texts would take unlimited memory. For each such kind, only the latest text is remembered.
func (s *Stream) noteEvent(e report.Event) {
	if e.Kind == report.NoteUnknownString || e.Kind == report.NoteResult {
		if last, ok := s.noted.Swap(e.Kind, e.Note); ok && last != e.Note {
			s.noted.Delete(last)
		}
	}
	s.warn(e.Note)
}

// noteOnly returns a callback that passes warnings of one kind to noteEvent, and drops the others.
func (s *Stream) noteOnly(kind report.NoteKind) func(report.Event) {
	return func(e report.Event) {
		if e.Kind == kind {
			s.noteEvent(e)
		}
	}
}

// receiver returns the callback for the scan's warnings: OnEvent if set, or else a wrapper of OnNote, or else nil.
func (r ScanRequest) receiver() func(report.Event) {
	if r.OnEvent != nil || r.OnNote == nil {
		return r.OnEvent
	}
	return func(e report.Event) { r.OnNote(e.Note) }
}

func (s *scanner) note(kind report.NoteKind, text string) {
	if s.request.OnEvent != nil {
		s.request.OnEvent(report.Event{Note: text, Kind: kind})
	}
}

// checkRange refuses a condition that cannot mean what it says, and gives the notes about the scan's records.
func (s *scanner) checkRange(ctx context.Context, v *report.View) error {
	r := s.request
	if len(r.Resume) == 0 {
		c := report.Condition{Where: r.Where, Since: r.Since, Until: r.Until}
		notes, err := c.CheckScan(ctx, r.From, r.To, s.source, v, s.loader())
		if err != nil {
			return err
		}
		for _, note := range notes {
			s.note(report.NoteResult, note)
		}
	}
	if r.OnEvent != nil {
		s.noteRecords(ctx, v)
	}
	return nil
}

// noteRecords tells of expired tombstones, and of busts that the scan will not apply.
func (s *scanner) noteRecords(ctx context.Context, v *report.View) {
	r := s.request
	if r.Since != nil && len(r.Resume) == 0 && r.From == nil && r.To == nil && !r.Reverse {
		expired := func(snap *stream.Snapshot) bool { return expiredSince(ctx, snap, *r.Since) }
		if slices.ContainsFunc(v.Snapshots, expired) {
			s.note(report.NoteTombstones, tombstonesNote)
		}
	}
	if r.Amendments != "" || !canBeAmended(v.Snapshots[0]) {
		return
	}
	if r.Follow {
		s.watchesFlags = true
		return
	}
	for i, span := range s.cursor {
		if queries.SelectsAmendment(ctx, s.filter, v.Snapshots[i], span.Next.Seq, span.End) {
			s.watchesFlags = r.Limit > 0 // the scan may end before the amendment
			if !s.watchesFlags {
				s.note(report.NoteAmendments, storedNote)
			}
			return
		}
	}
}

func canBeAmended(snap *stream.Snapshot) bool {
	s := snap.Schema()
	_, hasFlags := s.Index("flags")
	return hasFlags && (query.ApplyAmendments.Applies(s) || query.HoldsExecutions(snap.Versions(), s))
}

// expiredSince reports whether a scan that starts at the given ts may miss a deletion, because compaction may have
// removed a tombstone with that ts or a later one.
func expiredSince(ctx context.Context, snap *stream.Snapshot, since int64) bool {
	base, err := snap.Base()
	if err != nil || base.Purge == 0 { // an error is left for the scan itself to report
		return false
	}
	earlier := query.From(snap).Seqs(base.Purge, snap.End()).Where(query.Lt("ts", since))
	for _, err := range earlier.Limit(1).Rows(ctx, "ts") {
		return err != nil
	}
	return true
}

// noteDelivered gives a note when a scan first delivers a bust or correction.
func (s *scanner) noteDelivered(r Records) {
	_ = disk.Guard(func() error { // ignore an error: the caller gets it again when it reads the records
		field, _ := r.Segment.Schema().Index("flags")
		flags, err := r.Segment.Values(field)
		if err != nil {
			return err
		}
		s.watchesFlags = !slices.ContainsFunc(r.At, func(i uint32) bool {
			return flags.At(int(i))&(shapes.FlagBust|shapes.FlagCorrect) != 0
		})
		return nil
	})
	switch {
	case s.watchesFlags:
	case s.request.Follow:
		s.note(report.NoteAmendments, followedNote)
	default:
		s.note(report.NoteAmendments, storedNote)
	}
}
