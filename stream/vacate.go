package stream

import (
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// EventQuarantined reports that a foreign file had the name of a segment or WAL file that the stream was about to
// write, and was moved to quarantine. Err names the file.
const EventQuarantined EventKind = "quarantined"

// vacate moves a foreign file with the given name to quarantine, as streamdir.Vacate does, and emits an event.
func (s *Stream) vacate(name string, rule streamdir.Rule) error {
	to, err := streamdir.Vacate(s.fsys, s.dir, name, rule)
	if to != "" {
		s.emit(Event{Kind: EventQuarantined,
			Err: fmt.Errorf("%s was not written by this stream; it is in quarantine as %s", name, to)})
	}
	return err
}

// nameSegment renames the sealed file tmp to path. It overwrites only a file with the same records, which a failed
// attempt can leave there. Any other file at path is quarantined.
func (s *Stream) nameSegment(tmp, path string) error {
	err := s.vacate(filepath.Base(path), func(e disk.Entry) (bool, error) {
		if !e.Regular {
			return false, nil
		}
		old, err := segment.OpenOn(s.fsys, path, s.schema, s.tag)
		if err != nil {
			return false, err
		}
		f, err := segment.OpenOn(s.fsys, tmp, s.schema, s.tag)
		return err == nil && f.Header().Count == old.Header().Count && f.Header().CRC == old.Header().CRC, err
	})
	if err != nil {
		return err
	}
	return s.fsys.Rename(tmp, path)
}

// createJournal creates WAL file n. It overwrites only a WAL file of this stream, and quarantines any other file. The
// writes are throttled until the given channel is closed, which signals that the file is needed now.
func (s *Stream) createJournal(n int, awaited <-chan struct{}) error {
	name := journal.Name(n)
	if err := s.vacate(name+disk.TempSuffix, streamdir.Regular); err != nil {
		return err
	}
	err := s.vacate(name, func(e disk.Entry) (bool, error) {
		if !e.Regular {
			return false, nil
		}
		head, size, err := streamdir.ReadHead(s.fsys, filepath.Join(s.dir, name), journal.FramesAt)
		return err == nil && !s.foreignJournal(newJournalFile(head), size), err
	})
	if err != nil {
		return err
	}
	return journal.Make(s.fsys, s.dir, n, s.info.Capacity, s.width, awaited)
}

// foreignJournal reports whether f has content but is not a WAL file of this stream. An unused WAL file has no header,
// so only its size identifies it.
func (s *Stream) foreignJournal(f journalFile, size int64) bool {
	if f.valid || f.err != nil {
		return f.err != nil || f.header.ID != s.id
	}
	// This runs without mu, so it must not copy s.info, which Alter may be changing.
	h := Info{Schema: s.schema, History: s.info.History}.Versions()
	for n := 1; n <= h.Len(); n++ {
		if _, fits := journal.Capacity(size, h.Version(n).Stored.Width()); fits {
			return false
		}
	}
	return size > 0
}

// vacateJournals quarantines foreign files that have the names of WAL files, before recovery clears or reuses them.
func (s *Stream) vacateJournals(v *dirState) error {
	for n, f := range v.journals {
		if !s.foreignJournal(f, v.sizes[n]) {
			continue
		}
		never := func(disk.Entry) (bool, error) { return false, nil }
		to, err := streamdir.Vacate(s.fsys, s.dir, journal.Name(n), never)
		if err != nil {
			return err
		}
		s.report.SetAside = append(s.report.SetAside, to)
		v.journals[n], v.sizes[n] = journalFile{}, -1
	}
	return nil
}
