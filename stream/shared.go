package stream

import (
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
)

// unshareJournals replaces journals that have another name, too, by copies: a stream
// that was copied by hard links is another stream, and journals are written in place.
func (s *Stream) unshareJournals(v *dirState) error {
	for n, size := range v.sizes {
		path := filepath.Join(s.dir, journal.Name(n))
		if size < 0 || !disk.Shared(s.fsys, path) {
			continue
		}
		b, err := streamdir.Read(s.fsys, path, streamdir.JournalMax())
		if err == nil {
			err = streamdir.Replace(s.fsys, s.dir, journal.Name(n), disk.Pages(b))
		}
		if err != nil {
			return fmt.Errorf("copy %s, which is another stream's, too: %w", journal.Name(n), err)
		}
	}
	return nil
}

// abandonLocked leaves a free journal, and the cursors page, to the copy of the stream
// that has them by hard links, with all that the copy needs, and lets new ones be made.
// The journal stays open until Close: a sync of it may be under way.
func (s *Stream) abandonLocked(j *journal.Journal) {
	s.ring.files[j.N] = nil
	s.ring.abandoned = append(s.ring.abandoned, j)
	s.wantJournal()
	old := s.page
	s.resetPage()
	showChangeIn(old) // its readers find the new page
	_ = old.Unmap()
}
