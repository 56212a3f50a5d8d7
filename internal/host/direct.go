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
// An append without a number may use it in place of s, until it fails with stream.ErrClosed.
func OpenedWriter(s *store.Stream) *stream.Stream {
	if src, ok := s.Source().(Source); ok {
		return src.log(0).Lend()
	}
	return nil
}

// Lend is OpenedWriter for package store.
func (l log) Lend() *stream.Stream {
	d, ok := l.d.Holder.(*held)
	if !ok || d.Layout().Partitions > 0 {
		return nil
	}
	d.writing.RLock()
	defer d.writing.RUnlock()
	if d.writer == nil {
		return nil
	}
	p, err := d.members()[0].writing(l.d.schema)
	if err != nil { // an append through the log reports it
		return nil
	}
	return streams.Lend(p.dir.Stream)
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
	if err := streams.Recall(w); err != nil {
		return err
	}
	return f(w)
}
