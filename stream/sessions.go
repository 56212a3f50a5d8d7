package stream

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/metafile"
)

// Lineages (lineage.go) cover the restores that a writer can notice. This file keeps metafile.Sessions, with which
// a reader notices the others. The list is in the cursors page: a snapshot of the volume includes it, a backup does
// not, and writing it needs no free space.

// beginSession adds this writer to the list in memory. resetPage stores the list.
func (s *Stream) beginSession(d *dirState) {
	if s.replica { // a position must be valid on every node: see showSessions
		return
	}
	// A copy begins a lineage, which tells readers exactly where it ends.
	if !d.isCopy(s.fsys) {
		s.sessions = readSessions(s.fsys, s.dir, s.id)
	}
	s.sessions = s.sessions.Begin(d.plan.Next, rand.Uint32())
}

// showSessions gives a replica the sessions of the records below end, before it gets those records. A replica that is
// ahead of its log, as after a restart, has no list yet: positions would name too old a session, and seem rewound.
func (s *Stream) showSessions(sessions metafile.Sessions, end uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if sessions.Last() == s.sessions.Last() || s.appended > end || s.usable() != nil {
		return
	}
	s.sessions = sessions
	s.show(s.versions.files())
	_ = disk.Guard(func() error { // a page that was cut short has no list
		copy(s.page.Bytes()[metafile.SessionsAt:], sessions.Encode())
		return nil
	})
	s.showChange()
}

// sessionsOf returns the sessions of the records that a scan has found. A replica's list may lack some after a power
// loss, and while its node fetches files. It is then left out. Under mu.
func (r *Reader) sessionsOf(d *dirState) metafile.Sessions {
	if d.info.Durability == Replicated {
		now, err := r.pollCursors()
		if err != nil || now.boot != disk.BootID(r.fsys) || now.published < d.sealedEnd() {
			return nil
		}
	}
	return readSessions(r.fsys, r.dir, r.gone.id)
}

// saveSessions writes the list into the cursors page and syncs it. If records outlived their session's entry,
// their readers would be told of a rollback after a power loss.
func (s *Stream) saveSessions() error {
	f, err := s.fsys.OpenRW(filepath.Join(s.dir, metafile.CursorFile))
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // the sync has reported what can fail
	if _, err := f.WriteAt(s.sessions.Encode(), metafile.SessionsAt); err != nil {
		return err
	}
	if s.replica {
		return nil
	}
	return f.DataSync()
}

// forgetSessions continues after the list could not be saved. The page may or may not list this writer, so its
// positions name no session.
func (s *Stream) forgetSessions(err error) {
	s.sessions = nil
	s.emit(Event{Kind: EventLost,
		Err: fmt.Errorf("%s: readers will not notice a rollback of the volume until the stream is reopened: %w",
			metafile.CursorFile, err)})
}

// sessionReads bounds how often the list is read while a new writer may be replacing it.
const sessionReads = 3

// readSessions returns the sessions of the stream id in dir, or nil if the page has no valid list.
func readSessions(fsys disk.FS, dir string, id [16]byte) metafile.Sessions {
	for range sessionReads {
		page, err := streamdir.Read(fsys, filepath.Join(dir, metafile.CursorFile), streamdir.SmallMax)
		if err != nil {
			return nil
		}
		if sessions, ok := metafile.DecodeSessions(page, id); ok {
			return sessions
		}
	}
	return nil
}

// rewound returns a *RewoundError if sequence numbers below p were reused.
func (p Position) rewound(lineages []metafile.Lineage, sessions metafile.Sessions) error {
	next := uint64(p.Seq)
	lineage, lost := metafile.Unmark(lineages, p.Lineage)
	to, reused := metafile.Rewound(lineages, lineage, next)
	if !reused {
		to = next
	}
	if from, rolledBack := sessions.Rewound(p.Session, to); rolledBack {
		to = from
	}
	if to == next && lost == 0 {
		return nil
	}
	return &RewoundError{From: p.Seq + Seq(lost), To: Seq(to)}
}
