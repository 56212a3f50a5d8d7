package stream

import (
	"errors"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// reserveSize is how much a stream keeps back, bytes. A clean close needs no
// space, but dropping segments does, to name them in drops.json first: without
// a reserve a disk that is full could not be emptied.
const reserveSize = 64 << 10

// reservePerKey is the reserve for each unique key of a segment: its place in a run, and in the run's table.
const reservePerKey = 32

// keepReserve makes the reserve if it is not there, or too small for the keys and the state that a drop must save.
// A disk on which it doesn't fit does without.
func (s *Stream) keepReserve() {
	path := filepath.Join(s.dir, metafile.Reserve)
	size := reserveSize + s.keys.rules.Load()*int64(s.Info().Capacity)*reservePerKey
	size += s.state.reserve(s)
	e, err := s.fsys.Stat(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return
	}
	isMissing := e.Size < reserveSize
	if size > reserveSize && e.Size < size {
		free, err := s.fsys.Free(s.dir)
		if err != nil || free+e.Size > size {
			isMissing = s.makeReserve(path, size) != nil
		}
	}
	if isMissing {
		_ = s.makeReserve(path, reserveSize)
	}
}

// makeReserve syncs the file and its name, because the recovery from a power loss may need the space.
func (s *Stream) makeReserve(path string, size int64) error {
	_ = s.fsys.Remove(path)
	if err := disk.Make(s.fsys, path, true, disk.Zeros(size)); err != nil {
		return err
	}
	return s.fsys.SyncDir(s.dir)
}

// takeReserveAsJournal makes the file that a restore has reserved the stream's first journal, and reports whether it
// did. A rename leaves no moment in which another stream could take the space.
func (s *Stream) takeReserveAsJournal(v *dirState, n int, size int64) (bool, error) {
	reserve, path := filepath.Join(s.dir, metafile.Reserve), v.journalPath(n)
	reserved, err := s.fsys.Stat(reserve)
	if err != nil || !reserved.Regular || reserved.Size != size {
		return false, nil
	}
	if _, err := s.fsys.Stat(path); !errors.Is(err, fs.ErrNotExist) { // createJournal deals with what is there
		return false, nil
	}
	if err := s.fsys.Rename(reserve, path); err != nil {
		return false, err
	}
	return true, disk.SyncNames(s.fsys, s.dir)
}

// keepSecondJournal creates a second journal if the stream has only one. Without space for it the stream still opens,
// and the maker tries again and reports the failure. It runs before the background work starts.
func (s *Stream) keepSecondJournal() {
	journals := 0
	for n := range s.info.Journals {
		if s.ring.files[n] != nil || s.ring.spare[n] {
			journals++
		}
	}
	if journals > 1 {
		return
	}
	n, atOnce := s.missingJournal(), make(chan struct{})
	close(atOnce)
	err := s.createJournal(n, atOnce)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, final := errors.AsType[*disk.SyncDirError](err); final {
		s.poison(err)
	} else if err != nil {
		s.ring.want = 1
	}
	s.ring.spare[n] = err == nil
}

// saveDrops is streamdir.WriteDrops, using up the reserve on a full disk.
func saveDrops(fsys disk.FS, dir string, d metafile.Drops) error {
	return withReserve(fsys, dir, func() error { return streamdir.WriteDrops(fsys, dir, d) })
}

// withReserve calls write, and on a full disk once more without the reserve.
func withReserve(fsys disk.FS, dir string, write func() error) error {
	err := write()
	if _, final := errors.AsType[*disk.SyncDirError](err); final || !errors.Is(err, ErrNoSpace) {
		return err
	}
	if fsys.Remove(filepath.Join(dir, metafile.Reserve)) != nil {
		return err
	}
	// What was removed is free for certain when the directory is synced.
	if err := disk.SyncNames(fsys, dir); err != nil {
		return err
	}
	return write()
}
