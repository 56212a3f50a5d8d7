package cluster

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// listing returns the streams and sets of the source, and those that the cluster has removed.
func (from backupSource) listing(cluster string) backup.Listing {
	l := backup.Listing{Root: from.node, At: from.began, Cluster: cluster, Removed: map[string]time.Time{}}
	for _, r := range backup.Removals(from.node) { // from before the cluster was created, or from the operator
		l.Removed[r.ID] = r.At
	}
	if !from.complete {
		l.At, l.Stale = time.Unix(0, from.state.Clock), true
	}
	for _, st := range from.state.Streams() {
		name, index, _ := partition.SplitName(st.Name)
		if index > 0 {
			continue
		}
		e := backup.Entry{Name: name, ID: st.ID, First: st.ID}
		if x := st.Set(); x != nil {
			e.ID = x.ID
		}
		if st.Removed {
			l.Removed[e.ID] = time.Time{}
		} else {
			l.Streams = append(l.Streams, e)
		}
	}
	for _, e := range l.Streams {
		delete(l.Removed, e.ID)
	}
	return l
}

// setOf returns the name of a stream, or of the set if it is a partition.
func setOf(st *state.Stream) string {
	name, _, _ := partition.SplitName(st.Name)
	return name
}

// failures has the first error of each stream or set that a backup could not copy, by name.
type failures map[string]error

func (f failures) add(name string, err error) {
	if err != nil && f[name] == nil {
		f[name] = err
	}
}

func (f failures) list() (errs []error) {
	for _, name := range slices.Sorted(maps.Keys(f)) {
		errs = append(errs, f[name])
	}
	return errs
}

// checkCopies adds the streams that cannot be copied to failed, and changes nothing in dest. It returns the copies that
// must make way. A conflict may also mean a wrong destination or a node that is behind. Unless both are ruled out, it
// refuses the whole backup.
func (from backupSource) checkCopies(fsys disk.FS, dest string, id identity, l *backup.Listing,
	failed failures) ([]backup.Entry, error) {
	last, _ := backup.ReadContents(dest) // without them the destination is unknown
	if !from.adopt {
		if last.Cluster != "" && last.Cluster != id.Cluster {
			return nil, backup.NotOwner(dest, stream.ErrExists)
		}
		if err := l.CheckOwner(dest, stream.ErrExists); err != nil {
			return nil, err
		}
	}
	own := from.adopt || last.Cluster == id.Cluster
	replaced, refused := l.Claim(dest)
	for _, st := range from.state.Streams() {
		if st.Removed {
			continue
		}
		name := setOf(st)
		if len(st.WrongOf(id.Node)) > 0 {
			failed.add(name, fmt.Errorf("%w: %s; back up another node", ErrDiverged, st.Name))
		}
		if slices.ContainsFunc(replaced, func(e backup.Entry) bool { return e.Name == name }) {
			continue
		}
		err := checkCopy(fsys, dest, st)
		if err == nil && !from.adopt {
			err = checkNotNewer(fsys, dest, st)
		}
		if refused[name] != nil {
			err = fmt.Errorf("%w: %w; otherwise back up to another directory", stream.ErrExists, refused[name])
		}
		if err != nil && (!from.complete || !own) {
			return nil, err
		}
		failed.add(name, err)
	}
	return replaced, nil
}

// checkCopy refuses a destination in which a stream or its set would be mixed with another one.
func checkCopy(fsys disk.FS, dest string, st *state.Stream) error {
	dir := partition.Path(dest, st.Name)
	if info, err := stream.ReadInfoOn(fsys, dir); err == nil && info.ID != st.StreamID() {
		return fmt.Errorf("%w: %s has another stream: back up to another directory", stream.ErrExists, dir)
	}
	name, index, _ := partition.SplitName(st.Name)
	if index > 0 {
		return nil
	}
	copies := replica.New(fsys, dest, stream.OpenOptions{})
	found, err := copies.ReadSet(name)
	conflict := err == nil
	if x := st.Set(); x != nil {
		occupied, unread := copies.Occupied(x)
		if unread != nil {
			return unread
		}
		conflict = occupied || (err == nil && found.Partitions > x.Partitions)
	}
	if conflict {
		return fmt.Errorf("%w: %s holds different or newer data: back up to another directory",
			stream.ErrExists, filepath.Join(dest, name))
	}
	return nil
}
