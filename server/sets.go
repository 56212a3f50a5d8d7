package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/host"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// A family is what the partitions of a set share. A plain stream has one for itself.
type family struct {
	changing sync.Mutex // held to change the dictionary or the layout
	codes    host.Dictionaries
	epoch    codesEpoch
	first    firstStrings
	arrivals arrivals

	mu      sync.Mutex
	writers int       // partitions that are open for writing
	lock    io.Closer // of the set's directory, held while there are writers
}

// family returns the state of an existing stream or set.
func (r *Registry) family(name string) *family {
	set, _, _ := partition.SplitName(name)
	f, _ := r.families.LoadOrStore(set, new(family))
	return f.(*family)
}

// own takes a share in the set's lock, which keeps other programs from changing the layout.
func (f *family) own(dir string) (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.writers == 0 {
		if f.lock, err = disk.OS().Lock(dir); err != nil {
			return fmt.Errorf("ledger: open %s: %w", dir, err)
		}
	}
	f.writers++
	return nil
}

func (f *family) disown() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.writers--; f.writers > 0 {
		return nil
	}
	return f.lock.Close()
}

// openWriter opens a plain stream, or one partition with a share in its set's lock.
func (r *Registry) openWriter(e *entry, o stream.OpenOptions) (s *stream.Stream, err error) {
	set, index, member := partition.SplitName(e.name)
	if !member {
		return r.own(r.dir(e.name), o)
	}
	f := r.family(set)
	if err := f.own(r.dir(set)); err != nil {
		return nil, err
	}
	if e.layout, err = partition.ReadLayout(r.dir(set)); err == nil {
		s, err = r.own(r.dir(e.name), o)
	}
	if err != nil {
		return nil, errors.Join(err, f.disown())
	}
	e.index, e.afterClose = index, f.disown
	return s, nil
}

// openReader opens a stream for reading, with its bucket.
func (r *Registry) openReader(e *entry) (View, error) {
	ctx, cancel := context.WithCancel(context.Background())
	bucket := tier.NewRemote(ctx, r.dir(e.name), tier.Options{Logger: r.log})
	v, err := stream.OpenReaderWith(r.dir(e.name),
		stream.ReadOptions{Remote: bucket, UpTo: stream.Confirmed, Spin: r.o.Spin})
	if err != nil {
		cancel()
		return nil, err
	}
	e.afterClose = func() error {
		cancel()
		return bucket.Close()
	}
	return v, nil
}

// memberNames returns the names of a set's partitions, or nil if name is not a set.
func (r *Registry) memberNames(name string) (names []string) {
	layout, err := partition.ReadLayout(r.dir(name))
	unread := disk.Unanswered(err) || errors.Is(err, fs.ErrPermission)
	if errors.Is(err, stream.ErrCorrupt) || errors.Is(err, stream.ErrVersion) || unread {
		layout.Partitions = 1 // the set stays listed, and opening it reports the error
	}
	for i := range layout.Partitions {
		names = append(names, partition.Name(name, i))
	}
	return names
}

// errSet is the reason why Acquire does not find a set.
var errSet = errors.New("is a set of partitions")

// notListed returns the error for a name that Names does not have.
func (r *Registry) notListed(name string) error {
	if is, _ := partition.Is(r.dir(name)); is {
		return fmt.Errorf("%w: %s %w: open one, such as %s, or use package store",
			stream.ErrNotFound, name, errSet, partition.Name(name, 0))
	}
	return fmt.Errorf("%w: no stream %s", stream.ErrNotFound, name)
}

// exclusively calls f while a stream or set is closed. Its users wait, and then open it again.
func (r *Registry) exclusively(name string, f func() error) error {
	family, gate := r.family(name), make(chan struct{})
	family.changing.Lock()
	defer family.changing.Unlock()
	r.mu.Lock()
	r.gates[name] = gate
	entries := slices.Collect(maps.Values(r.entries))
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.gates, name)
		close(gate)
	}()
	for _, e := range entries {
		if set, _, _ := partition.SplitName(e.name); set != name {
			continue
		}
		if r.retire(e, true); r.isClosed() {
			return stream.ErrClosed
		}
		<-e.gone
	}
	return f()
}
