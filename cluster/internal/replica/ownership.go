package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/partition"
)

// This file decides whose stream a directory holds, and moves one aside that is not the cluster's.

// makeWay gives a directory another name in which somebody made a stream of his own: the cluster's has
// that name on all nodes. His can be read and written as before, under the new one.
func (s *Store) makeWay(name string) error {
	if _, err := s.fsys.Stat(s.Dir(name)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := disk.CheckSpelling(s.fsys, s.Dir(name)); err != nil && s.isOpenInAnyCase(name) {
		return fmt.Errorf("%w; remove one of the streams and replace this node, or use another file system", err)
	}
	free, err := streamdir.FreeName(s.fsys, s.root, strings.ReplaceAll(name, "@", ".")+".aside")
	if err == nil {
		err = s.fsys.Rename(s.Dir(name), s.Dir(free))
	}
	if err == nil {
		err = s.fsys.SyncDir(s.root)
	}
	if err != nil {
		return fmt.Errorf("%s isn't the cluster's, and can't be renamed: %w", s.Dir(name), err)
	}
	s.o.Logger.Error("a stream that isn't the cluster's was renamed: the cluster has one of its name",
		"stream", s.Dir(name), "now", s.Dir(free))
	return nil
}

// isOpenInAnyCase reports whether a stream or set of that name is open, however it is spelled.
func (s *Store) isOpenInAnyCase(name string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, h := range s.streams {
		open, _, _ := partition.SplitName(s.NameOf(h.writer.Info().Dir))
		if strings.EqualFold(open, name) {
			return true
		}
	}
	return false
}

// Holds reports whether a stream that the log has removed is still here, damaged or not.
func (s *Store) Holds(gone *state.Stream) (bool, error) {
	id, err := s.idOf(gone.Name)
	return err == nil && id == gone.ID, undecided(err)
}

// undecided returns err if it leaves open whose a file is. Taking that for another's would move a live stream aside.
func undecided(err error) error {
	if disk.Unanswered(err) {
		return err
	}
	return nil
}

// idOf returns the id of the stream in a directory.
func (s *Store) idOf(name string) (string, error) {
	info, err := s.settingsOf(name)
	return info.ID, err
}
