package stream

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
)

// A spaceMaker lets a rebuild write its files on a full disk, where retention can only help once the stream is open. It
// deletes journals that the rebuild no longer needs. Each is larger than the files that are made from one journal, and
// the writer creates it again when there is space.
type spaceMaker struct {
	s *Stream
	v *dirState

	sealedEnd      uint64 // the rebuild has sealed the journals' records below
	orphansAreSafe bool   // they are in the quarantine, and their range is in drops.json
}

// retry calls write until it has enough space, or no journal is left to delete. The producers must have been saved.
func (m *spaceMaker) retry(write func() error) error {
	for {
		err := write()
		if _, final := errors.AsType[*disk.SyncDirError](err); final || !errors.Is(err, ErrNoSpace) {
			return err
		}
		n, ok := m.oldestJournal()
		if !ok || m.isNeeded(n) {
			return err
		}
		m.v.unmapJournal(n) // a mapped file keeps its space
		if err := m.s.fsys.Remove(m.v.journalPath(n)); err != nil {
			return err
		}
		m.v.sizes[n] = -1
		if err := m.s.fsys.SyncDir(m.s.dir); err != nil {
			return err
		}
	}
}

// oldestJournal returns the journal to delete next. In any other order, a superseded one could count again. The newest
// always stays.
func (m *spaceMaker) oldestJournal() (n int, ok bool) {
	var present []int
	for n, size := range m.v.sizes {
		if size >= 0 {
			present = append(present, n)
		}
	}
	if len(present) < 2 {
		return 0, false
	}
	return slices.MinFunc(present, func(a, b int) int {
		return cmp.Compare(m.v.journals[a].header.Generation, m.v.journals[b].header.Generation)
	}), true
}

func (m *spaceMaker) isNeeded(n int) bool {
	p := m.v.plan
	hasRecords := slices.ContainsFunc(p.Pieces, func(x journal.Piece) bool { return x.Scan.N == n && x.To > m.sealedEnd })
	hasOrphans := slices.ContainsFunc(p.Orphans, func(x journal.Orphan) bool { return x.Scan.N == n })
	return hasRecords || (hasOrphans && !m.orphansAreSafe)
}

// renewReserve makes the reserve again if the recovery has used it up, so that retention can write drops.json.
func (m *spaceMaker) renewReserve() {
	path := filepath.Join(m.s.dir, metafile.Reserve)
	if _, err := m.s.fsys.Stat(path); errors.Is(err, fs.ErrNotExist) {
		_ = m.retry(func() error { return m.s.makeReserve(path, reserveSize) }) // the stream opens without it too
	}
}

// withoutLeftovers calls write, and on a full disk once more without some temporary files. An interrupted recovery may
// have filled the space of the reserve with them.
func withoutLeftovers(fsys disk.FS, dir string, names []string, write func() error) error {
	err := write()
	if _, final := errors.AsType[*disk.SyncDirError](err); final || !errors.Is(err, ErrNoSpace) {
		return err
	}
	for _, name := range names {
		_ = fsys.Remove(filepath.Join(dir, name)) // tidy reports a file that stays
	}
	if err := disk.SyncNames(fsys, dir); err != nil {
		return err
	}
	return write()
}
