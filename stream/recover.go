package stream

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// An OpenReport is what Open found and did.
type OpenReport struct {
	Clean      bool     // the stream had been closed: nothing was to be done
	Replayed   uint64   // records that only a journal held
	Cut        uint64   // records of an unfinished, unacknowledged batch that were cut
	Lost       []Range  // ranges written, never durable, and gone (Sealed, Os)
	Resealed   int      // segments sealed by recovery
	SetAside   []string // files moved to quarantine
	Returned   []Range  // of files with records that had been lost, and are there again
	Unlinked   []string // retired files that were there again
	Files      int      // sealed segments
	NextSeq    Seq      // the number that the next record gets
	DurableSeq Seq      // below, all is on disk
}

// A Range is the sequence numbers [From, To).
type Range struct{ From, To Seq }

// Report returns what Open found and did.
func (s *Stream) Report() OpenReport { return s.report }

// recover carries a plan out: steps 6 and 7 of docs/spec/format.md. Nobody else uses
// the stream yet. A crash at any point leads here again.
func (s *Stream) recover(v *dirState) error {
	p := v.plan
	s.gen, s.drops = v.newestGeneration(), v.drops
	s.session = max(v.cursor.Generation, p.Generation) + 1
	if v.rows != nil {
		s.ring.buffers.put(v.rows)
	}
	files := make([]sealed, len(v.files), len(v.files)+1)
	for i, f := range v.files {
		files[i] = newSealed(f, 0)
	}
	s.report.Files = len(files)
	s.show(files)
	if err := s.tidy(v); err != nil {
		return err
	}
	if err := s.setBadAside(v); err != nil {
		return err
	}
	if err := s.vacateJournals(v); err != nil {
		return err
	}
	for _, x := range p.Pieces {
		s.report.Replayed += x.To - x.From
	}
	s.report.Cut = p.Cut
	if p.Next > seqEnd {
		return fmt.Errorf("%w: the stream has no sequence numbers left: the next is %d; see verify and repair",
			ErrRange, p.Next)
	}
	if err := s.recallProducers(v); err != nil {
		return err
	}
	if err := s.unshareJournals(v); err != nil {
		return err
	}
	if p.Closed && s.resumable(v) && v.lastLive().StopDurable == p.Next {
		s.report.Clean = true
		return s.resume(v)
	}
	if p.Whole && s.resumable(v) && v.settled() {
		return s.resumeCrashed(v)
	}
	if err := s.rebuild(v); err != nil {
		return err
	}
	return s.openRing(v, true)
}

// tidy removes leftovers of replacements and retired files that came back, and takes out
// of drops.json what damage had taken and a file has again.
func (s *Stream) tidy(v *dirState) error {
	if len(v.returned) > 0 {
		if err := s.syncFiles(v.returned); err != nil { // who put them back may not have
			return err
		}
		if err := saveDrops(s.fsys, s.dir, s.drops); err != nil {
			return err
		}
		for _, f := range v.returned {
			s.report.Returned = append(s.report.Returned, Range{Seq(f.Header().First), Seq(f.Header().End())})
		}
	}
	for _, name := range slices.Concat(v.tmps, v.obsolete) {
		// A replacement since the scan may have used up a leftover of the same name.
		// One that can't be unlinked, as it is immutable say, stays until the next Open.
		if err := s.fsys.Remove(filepath.Join(s.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			s.emit(Event{Kind: EventRetained,
				Err: fmt.Errorf("%s is not removed; it will be retried at the next open: %w", name, err)})
		}
	}
	s.report.Unlinked = v.obsolete
	if len(v.obsolete) > 0 {
		return s.fsys.SyncDir(s.dir)
	}
	return nil
}

// resumable reports whether the live journals are of the stream's present
// capacity and mode, and follow all sealed files. One whose file is gone may stand before
// other files: rebuild gives it its place.
func (s *Stream) resumable(v *dirState) bool {
	for _, l := range v.plan.Live {
		h := l.Scan.Header
		if v.sizes[l.Scan.N] != journal.Size(s.info.Capacity, s.width) ||
			h.Mode != uint8(s.info.Durability) || l.First != h.First || l.First < v.sealedEnd() {
			return false
		}
	}
	return true
}

// lastLive is the journal that was in use.
func (d *dirState) lastLive() *journal.Scan { return d.plan.Live[len(d.plan.Live)-1].Scan }

// resume goes on where Close left off (step 6): all that the journals hold is on disk.
func (s *Stream) resume(v *dirState) error {
	p := v.plan
	if err := s.openRing(v, false); err != nil {
		return err
	}
	for i, l := range p.Live {
		m := s.recovered(s.ring.files[l.Scan.N], l.End-l.First)
		rows, ok := p.Rows(m.rows[:0], l.First, l.End)
		if !ok || len(rows) > len(m.rows) {
			return &CorruptError{Path: journal.Name(l.Scan.N), Offset: -1, From: l.First, To: l.End,
				Detail: "records are not where replay found them"}
		}
		m.n = len(rows) / s.width
		m.j.Resume(l.Scan.Header, l.Scan.Stop)
		s.restrict(m)
		s.begin(m, l.First)
		m.synced = m.end()
		if i < len(p.Live)-1 || m.n == m.limit {
			m.ended, s.active = true, nil
		}
	}
	s.takeUp(p.Next, p.Next)
	s.resetPage()
	return nil
}

// takeUp sets the cursors of a stream that begins to be used.
func (s *Stream) takeUp(next, durable uint64) {
	s.appended, s.durable = next, durable
	s.appendedAt.Store(next)
	s.durableNow.Store(durable)
	if s.commit {
		s.published.Store(durable)
	} else {
		s.published.Store(next)
	}
	s.report.NextSeq, s.report.DurableSeq = Seq(next), Seq(durable)
}

// setBadAside moves names of segments without their content to quarantine.
func (s *Stream) setBadAside(v *dirState) error {
	for _, b := range v.bad {
		to, err := streamdir.SetAside(s.fsys, s.dir, b.name)
		if err != nil {
			return err
		}
		s.report.SetAside = append(s.report.SetAside, to)
	}
	if len(v.bad) == 0 {
		return nil
	}
	return errors.Join(s.fsys.SyncDir(filepath.Join(s.dir, metafile.Quarantine)), s.fsys.SyncDir(s.dir))
}

// openRing opens the journals that exist and are of the right size; those of
// another size are free now, and made again when one is needed. All but the live
// ones are spare: opening them and touching their pages is not Open's to wait for.
func (s *Stream) openRing(v *dirState, rebuilt bool) error {
	live := make(map[int]bool)
	if !rebuilt {
		for _, l := range v.plan.Live {
			live[l.Scan.N] = true
		}
	}
	for n, size := range v.sizes {
		if size != journal.Size(s.info.Capacity, s.width) {
			continue
		}
		if s.ring.files[n] != nil { // taken into use by rejournal
			continue
		}
		if !live[n] { // free: the maker opens it in the background
			s.ring.spare[n] = true
			continue
		}
		j, err := s.openJournal(n)
		if err != nil {
			return err
		}
		s.ring.files[n] = j
	}
	return nil
}
