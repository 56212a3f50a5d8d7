package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/raftlog"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/partition"
	"example.com/ledger/segment"
)

// replayDir is the directory in a backup's destination where a stopped node's log is applied.
const replayDir = ".replay"

// A backupSource is a directory whose streams reach at least as far as a state.
type backupSource struct {
	node        string // the node's directory
	root        string
	state       *state.State
	complete    bool
	adopt       bool
	unconfirmed uint64
	began       time.Time // a complete source is no older
}

// stoppedSource returns all that a stopped node has; the caller holds its lock. Entries after the
// checkpoint are applied to a copy in scratch, so the node's directory does not change.
//
// The whole log counts. The commit index on disk trails the acknowledgements, so stopping there would
// leave out the last acknowledged batches.
func stoppedSource(ctx context.Context, fsys disk.FS, root, scratch string, id identity) (backupSource, error) {
	s, err := readCheckpoint(fsys, root)
	if err != nil {
		return backupSource{}, err
	}
	log, err := raftlog.OpenReadOnly(fsys, filepath.Join(root, nodeDir, logDir),
		raftlog.Position{Term: s.Term, Index: s.Index})
	if err != nil {
		return backupSource{}, err
	}
	defer func() { _ = log.Close() }()
	if log.Lost() != (raftlog.Position{}) {
		return backupSource{}, fmt.Errorf("%w: the log in %s lacks entries that the node acknowledged; "+
			"start the node, or back up another one", ErrStale, root)
	}
	from := backupSource{root: root, state: s}
	committed, changed := max(s.Index, log.HardState().GetCommit()), s.Members.Changed
	if log.LastIndex() > s.Index {
		from.root = scratch
		if err := copyStreams(ctx, fsys, root, scratch, s); err != nil {
			return from, err
		}
		if _, err := replay(fsys, scratch, id, s, log); err != nil {
			return from, err
		}
	}
	// Replaying does not update the voters, so they are known only if the members have not changed.
	conf := s.Members.Conf
	from.complete = s.Members.Changed == changed && !conf.Joint() && slices.Equal(conf.Voters, []uint64{id.Node})
	if !from.complete {
		from.unconfirmed = s.Index - min(s.Index, committed)
	}
	return from, nil
}

// copyStreams copies the streams and sets of a state into a new directory.
func copyStreams(ctx context.Context, fsys disk.FS, root, to string, s *state.State) error {
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if err := disk.MakeDirs(fsys, filepath.Join(to, nodeDir)); err != nil {
		return err
	}
	var names []string
	for _, st := range s.Streams() {
		if name, _, _ := partition.SplitName(st.Name); !st.Removed {
			names = append(names, name)
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		dir := filepath.Join(root, name)
		err := fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
			switch err = errors.Join(err, ctx.Err()); {
			case err != nil:
				return err
			case e.IsDir():
				return os.Mkdir(filepath.Join(to, name, path), 0o750)
			case e.Type().IsRegular():
				return copyFile(filepath.Join(dir, path), filepath.Join(to, name, path))
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("copy %s: %w", dir, err)
		}
	}
	return nil
}

// copyFile copies a file. A sealed segment never changes, so a link will do where one is possible.
func copyFile(from, to string) error {
	if _, sealed := segment.ParseName(filepath.Base(from)); sealed && os.Link(from, to) == nil {
		return nil
	}
	r, err := descriptors.OpenFile(from, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	w, err := descriptors.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, r)
	return errors.Join(err, w.Close())
}
