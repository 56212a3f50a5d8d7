package raftlog

import (
	"fmt"

	"example.com/ledger/internal/disk"
)

// OpenReadOnly opens the log of a stopped node without changing anything on disk. It finds the same
// entries as Open. Writes fail with ErrFailed.
func OpenReadOnly(fsys disk.FS, dir string, checkpoint Position) (*Log, error) {
	l := &Log{fs: readOnlyFS{fsys}, dir: dir, failed: fmt.Errorf("%w: the log is read-only", ErrFailed)}
	l.index.reset(checkpoint)
	live, _, err := l.files()
	if err == nil && len(live) > 0 {
		var r found
		if r, _, _, err = l.replay(live); err == nil {
			_, err = r.heal(checkpoint)
		}
		l.index, l.state, l.lost = r.index, r.state, r.lost
	}
	if err != nil {
		_ = l.Close()
		return nil, err
	}
	return l, nil
}

// readOnlyFS skips the changes that listing a log's files makes.
type readOnlyFS struct{ disk.FS }

func (f readOnlyFS) OpenRW(path string) (disk.File, error) { return f.Open(path) }
func (readOnlyFS) Remove(string) error                     { return nil }
func (readOnlyFS) SyncDir(string) error                    { return nil }
