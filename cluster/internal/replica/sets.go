package replica

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"strconv"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/partition"
)

// NameOf is the inverse of Dir.
func (s *Store) NameOf(dir string) string {
	parent, base := filepath.Dir(dir), filepath.Base(dir)
	index, err := strconv.Atoi(base)
	if err != nil {
		return base
	}
	name := partition.Name(filepath.Base(parent), index)
	got, _ := filepath.Abs(dir) // fails only without a working directory
	if want, _ := filepath.Abs(s.Dir(name)); got == want && parent != filepath.Clean(s.root) {
		return name
	}
	return base
}

// ReadSet returns what the partitions.json of a directory says, without members. The error is
// fs.ErrNotExist if there is no such file.
func (s *Store) ReadSet(name string) (*state.Set, error) {
	path := s.layoutPath(name)
	b, err := streamdir.Read(s.fsys, path, streamdir.SmallMax)
	if err != nil {
		return nil, err
	}
	var x state.Set
	err = metafile.DecodeSidecar(path, b, &x)
	x.Name, x.Streams = name, nil
	return &x, err
}

func (s *Store) layoutPath(name string) string {
	return filepath.Join(s.Dir(name), metafile.PartitionsFile)
}

// owns reports whether the directory with the set's name holds this set.
func (s *Store) owns(x *state.Set) (bool, error) {
	found, err := s.ReadSet(x.Name)
	if err == nil && found.ID == x.ID {
		return true, nil
	}
	unread := undecided(err)
	for _, member := range x.Members() {
		held, err := s.Holds(member)
		if held {
			return true, nil
		}
		unread = cmp.Or(unread, err)
	}
	return false, unread
}

// Occupied reports whether a stream or another set is in the set's directory.
func (s *Store) Occupied(x *state.Set) (bool, error) {
	_, streamErr := s.fsys.Stat(filepath.Join(s.Dir(x.Name), metafile.StreamFile))
	_, setErr := s.fsys.Stat(s.layoutPath(x.Name))
	if streamErr == nil || setErr != nil {
		return streamErr == nil, cmp.Or(undecided(streamErr), undecided(setErr))
	}
	owned, err := s.owns(x)
	return !owned && err == nil, err
}

// claim renames whatever occupies the directory of a stream's set.
func (s *Store) claim(member *state.Stream) error {
	x := member.Set()
	if x == nil {
		return nil
	}
	if occupied, err := s.Occupied(x); err != nil || !occupied {
		return err
	}
	return s.makeWay(x.Name)
}

// WriteLayout writes the partitions.json of a set whose members exist. It never lowers the
// partition count: readers must not lose partitions while a restarted node replays its log.
func (s *Store) WriteLayout(x *state.Set) error {
	if found, err := s.ReadSet(x.Name); err == nil && found.ID == x.ID && found.Partitions >= x.Partitions {
		return nil
	}
	b, err := x.Layout().Encode()
	if err != nil {
		return err
	}
	return disk.Replace(s.fsys, s.layoutPath(x.Name), disk.Content(b))
}

// WriteLayouts calls WriteLayout for every set of a state.
func (s *Store) WriteLayouts(of *state.State) error {
	for _, x := range of.Sets() {
		if x.Removed() {
			continue
		}
		if err := s.WriteLayout(x); err != nil {
			return err
		}
	}
	return nil
}

// removeLayout deletes the partitions.json of a removed set, unless the file is another set's.
func (s *Store) removeLayout(x *state.Set) error {
	if owned, err := s.owns(x); !owned {
		return err
	}
	if err := s.fsys.Remove(s.layoutPath(x.Name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return s.fsys.SyncDir(s.Dir(x.Name))
}

// removeMember deletes one member of a removed set. The layout goes before the first member, so
// that readers never find a part of a set, and the directory goes once it is empty.
func (s *Store) removeMember(gone *state.Stream) error {
	x := gone.Set()
	if gone == x.Members()[0] {
		if err := s.removeLayout(x); err != nil {
			return err
		}
	}
	if err := s.remove(gone); err != nil {
		return err
	}
	if left, err := s.fsys.ReadDir(s.Dir(x.Name)); err == nil && len(left) == 0 {
		_ = s.fsys.Remove(s.Dir(x.Name)) // an empty directory does no harm
	}
	return nil
}

// InheritIndex gives a new partition the settings that this node has for the index of the set's first one. A failure
// costs only time or space.
func (s *Store) InheritIndex(member *state.Stream) {
	if first := member.Group()[0]; first != member {
		_ = index.Place{FS: s.fsys, Dir: s.Dir(member.Name)}.Inherit(s.Dir(first.Name))
	}
}
