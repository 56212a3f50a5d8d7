package stream

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// A session is one opening of the stream by a writer. A reader checks its saved position against the session list to
// detect a rollback of the disk volume, which a writer cannot detect (see lineage.go). The list is in the cursors page,
// because that page is part of a volume snapshot but not of a backup, and writing to it needs no free space.

// beginSession adds this writer to the session list in memory. resetPage stores the list.
func (s *Stream) beginSession(d *dirState) {
	if s.replica { // a replica gets the cluster's list from ShowSessions, so positions are valid on every node
		return
	}
	// A copied directory starts with an empty list, because recovery already tells readers where the copy ends.
	if !d.isCopy(s.fsys) {
		s.sessions = readSessions(s.fsys, s.dir, s.id)
	}
	s.sessions = s.sessions.Begin(d.plan.Next, rand.Uint32())
}

// ShowSessions gives a replica the cluster's list of writer sessions, before the records with seq < end are appended. A
// reader's position names a session, and the reader checks it against this list to detect a rollback.
func (r *Replica) ShowSessions(sessions metafile.Sessions, end uint64) {
	s := r.s
	s.mu.Lock()
	defer s.mu.Unlock()
	// If s.appended > end, as can happen after a restart, the list is older than the replica's records. Ignore that
	// list: it could assign records to the wrong session, and a reader's position would later look rolled back.
	if sessions.Last() == s.sessions.Last() || s.appended > end || s.usable() != nil {
		return
	}
	s.sessions = sessions
	s.show(s.versions.files())
	_ = disk.Guard(func() error { // ignore a fault: a truncated page has no list
		copy(s.page.Bytes()[metafile.SessionsAt:], sessions.Encode())
		return nil
	})
	s.showChange()
}

// sessionsOf returns the session list for the records that a scan has found. It returns nil if a replica's list may be
// incomplete, as after a power loss or while its node fetches files. The caller holds mu.
func (r *Reader) sessionsOf(d *dirState) metafile.Sessions {
	if d.info.Durability == Replicated {
		now, err := r.pollCursors()
		if err != nil || now.boot != disk.BootID(r.fsys) || now.published < d.sealedEnd() {
			return nil
		}
	}
	return readSessions(r.fsys, r.dir, r.gone.id)
}

// saveSessions writes the list of writer sessions into the cursors page, and syncs it unless s is a replica. Without
// the sync, records could survive a power loss without their session, which readers would mistake for a rollback.
func (s *Stream) saveSessions() error {
	f, err := s.fsys.OpenRW(filepath.Join(s.dir, metafile.CursorFile))
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // DataSync reports any write error
	if _, err := f.WriteAt(s.sessions.Encode(), metafile.SessionsAt); err != nil {
		return err
	}
	if s.replica {
		return nil
	}
	return f.DataSync()
}

// forgetSessions drops the session list after saveSessions has failed, because the cursors page might not list this
// writer. The writer continues, but readers cannot detect a rollback until the stream is reopened.
func (s *Stream) forgetSessions(err error) {
	s.sessions = nil
	s.emit(Event{Kind: EventLost,
		Err: fmt.Errorf("%s: readers will not notice a rollback of the volume until the stream is reopened: %w",
			metafile.CursorFile, err)})
}

// sessionReads limits the attempts to read the session list, which a new writer may be replacing.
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

// rewound returns a *RewoundError if the stream was rolled back to before p, so that sequence numbers were reused.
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
