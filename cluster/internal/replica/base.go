package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// CommitPass completes the pass that a quorum has just agreed on. If this node cannot build the same file,
// the error is a *BadError, so that the stream is fetched from another node.
func (s *Store) CommitPass(ctx context.Context, of *state.Stream, at time.Time) error {
	st := s.Stream(of.Number)
	if st == nil {
		return fmt.Errorf("%w: stream %d isn't open", ErrDiverged, of.Number)
	}
	err := st.Replica().CommitBase(ctx, of.Passes.Last.Plan, of.Passes.Base, at)
	for _, bad := range []error{stream.ErrCorrupt, stream.ErrFault, stream.ErrRange, stream.ErrDropped} {
		if errors.Is(err, bad) {
			return &BadError{Name: of.Name, From: of.First, Err: err}
		}
	}
	return err
}

// CheckBase reads a stream's base file, if it has one. It returns its size, or a *BadError if it is corrupt.
func (s *Store) CheckBase(number uint32) (size int64, _ *BadError) {
	st := s.Stream(number)
	if st == nil {
		return 0, nil
	}
	id, dir := st.Replica().BaseID(), st.Info().Dir
	if id.Horizon == 0 {
		return 0, nil
	}
	size, err := checkBase(s.fsys, filepath.Join(dir, basefile.Name(id.Horizon, id.Checksum)), id)
	lost := errors.Is(err, fs.ErrNotExist) && st.Replica().BaseID() == id && s.Stream(number) == st
	if lost || errors.Is(err, stream.ErrCorrupt) || errors.Is(err, stream.ErrFault) {
		return 0, &BadError{Name: s.NameOf(dir), From: id.Horizon - 1, Err: err}
	}
	return size, nil
}

func checkBase(fsys disk.FS, path string, id compaction.BaseID) (size int64, _ error) {
	h, err := basefile.Verify(fsys, path)
	if err == nil && (h.Horizon != id.Horizon || h.Checksum != id.Checksum) {
		err = &stream.CorruptError{Path: path, Offset: -1, Detail: "another base file than its name says"}
	}
	return h.Size(), err
}

// addBase completes a manifest whose Drops were read after the snapshot was taken.
func (m *Manifest) addBase(snap *stream.Snapshot) error {
	if snap.CompactionKey() == nil && snap.Horizon() == 0 {
		return nil
	}
	base, err := snap.Base()
	named, nameErr := m.base()
	if err = errors.Join(err, nameErr); err != nil {
		return err
	}
	if named.Horizon != uint64(base.Horizon) || named.Purge != uint64(base.Purge) {
		return errors.New("the stream is just being compacted")
	}
	m.BaseSize = base.Bytes
	return nil
}

func (m *Manifest) base() (compaction.BaseID, error) {
	if len(m.Drops) == 0 {
		return compaction.BaseID{}, nil
	}
	drops, err := metafile.DecodeDrops("the manifest's "+metafile.DropsFile, m.Drops)
	return compaction.IDOf(drops.Base), err
}

// sendBase writes a base file to w, if it is intact.
func sendBase(fsys disk.FS, path string, w io.Writer) error {
	h, err := basefile.Verify(fsys, path)
	if err != nil {
		return err
	}
	f, err := fsys.Open(path)
	if err != nil {
		return err
	}
	_, err = io.CopyBuffer(w, io.NewSectionReader(f, 0, h.Size()), make([]byte, copyBytes))
	return errors.Join(err, f.Close())
}

// base fetches the base file that a manifest's drops.json names, unless it is here.
func (f *fetcher) base(ctx context.Context, m Manifest) error {
	if f.want.Compaction.IsZero() {
		return nil
	}
	id, err := m.base()
	switch want := f.want.Passes.Base; {
	case err != nil:
		return err
	case id.Before(want):
		return fmt.Errorf("%s: the other node has yet to compact up to %d", f.want.Name, want.Horizon)
	case !want.Before(id) && id != want:
		return fmt.Errorf("%w: the base file at the other node", ErrDiverged)
	case id.Horizon == 0:
		return nil
	}
	name := basefile.Name(id.Horizon, id.Checksum)
	path := filepath.Join(f.Dir(f.want.Name), name)
	if _, err := checkBase(f.fsys, path, id); err == nil {
		return nil
	}
	return disk.Replace(f.fsys, path, func(to disk.File) error {
		if err := f.from.File(ctx, f.want.Name, name, &fileWriter{f: to, limit: m.BaseSize}); err != nil {
			return err
		}
		_, err := checkBase(f.fsys, path+disk.TempSuffix, id)
		return err
	})
}

// basesAfter returns the base files among the entries that have records from a number on.
func basesAfter(entries []disk.Entry, from uint64) (names []string) {
	for _, e := range entries {
		if horizon, _, ok := basefile.ParseName(e.Name); ok && horizon > from {
			names = append(names, e.Name)
		}
	}
	return names
}
