package host

import (
	"context"
	"fmt"

	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Locate returns the directory that holds a name of db, or would hold it, and whether that is neither
// a set nor one of its partitions. It returns "" if db is not a directory or the name is invalid.
func Locate(db *store.Store, name string) (dir string, plain bool) {
	b, ok := db.Backend().(*Directory)
	if !ok {
		return "", false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	set, _, _ := b.Split(name)
	if dir, err := b.dir(set); err == nil && exists(dir, partition.SettingsFile) {
		return dir, false
	}
	dir, err := b.dir(name)
	return dir, err == nil
}

// plainHolder returns the holder of a plain stream in a directory, and nil for any other stream.
func plainHolder(s *store.Stream) *held {
	src, ok := s.Source().(Source)
	if !ok {
		return nil
	}
	if d, ok := src.d.Holder.(*held); ok && d.Layout().Partitions == 0 {
		return d
	}
	return nil
}

// OpenedWriter returns the writer of a plain stream in a directory, in the version of s, or nil if there is none yet.
// An append without a number may use it in place of s, until it fails with stream.ErrClosed. Exclusively does not
// wait for such appends.
func OpenedWriter(s *store.Stream) *stream.Stream {
	d := plainHolder(s)
	if d == nil {
		return nil
	}
	w := d.members()[0].writer.Load()
	if w == nil {
		return nil
	}
	w, _ = w.WithSchema(s.Schema()) // an append through s reports the error
	return w
}

// Exclusively calls f with the writer of a plain stream in a directory, in the version of s. Every other
// change through the store waits until f returns, so f must not make one.
func Exclusively(s *store.Stream, f func(*stream.Stream) error) error {
	d := plainHolder(s)
	if d == nil {
		return fmt.Errorf("%w: %s is not a plain stream in a directory", stream.ErrOption, s.Name())
	}
	if err := d.openWriter(); err != nil {
		return err
	}
	d.writing.Lock()
	defer d.writing.Unlock()
	if err := context.Cause(d.life); err != nil {
		return err
	}
	if d.writer == nil {
		return fmt.Errorf("%w: %s", stream.ErrClosed, s.Name())
	}
	w, err := d.members()[0].writer.Load().WithSchema(s.Schema())
	if err != nil {
		return err
	}
	return f(w)
}
