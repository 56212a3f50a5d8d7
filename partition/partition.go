// Package partition spreads the records of one kind over several streams by a key: a
// symbol, an account. All records of a key are in one partition, so they have one order;
// partitions are written, sealed, read and kept apart from each other.
//
// A record's id is its partition and its number there (ID), and never changes. Snapshots,
// tails and queries merge the partitions by time. Each partition is a stream in its own
// folder, with all that package stream has for it: see Stream.Partition.
//
// docs/partitions.md explains it, docs/spec/format.md has the bytes of partitions.json.
//
// Programs should append and read through package store, with Config.Partitions and Config.Key. It routes records
// in the same way at every location. Use this package to back up or migrate a set, or to reach its engines.
package partition

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Max is the largest number of partitions.
const Max = 1000

// Errors of this package, besides those of package stream.
var (
	// ErrKey: the key is not a field of the schema, or the partitions were made with a
	// key function and opened without one, or the reverse.
	ErrKey = errors.New("ledger: invalid partition key")
	// ErrID: a text is not the id of a record in a partition.
	ErrID = errors.New("ledger: invalid record ID")
)

// An ID names one record for ever: its partition, and its number there.
type ID struct {
	Partition int
	Seq       stream.Seq
}

// String returns the id as ParseID reads it, such as 3:1042.
func (id ID) String() string { return fmt.Sprintf("%d:%d", id.Partition, id.Seq) }

// ParseID reads what String returns. The error is ErrID.
func ParseID(text string) (ID, error) {
	p, n, ok := strings.Cut(text, ":")
	partition, err := strconv.ParseUint(p, 10, 16)
	seq, serr := strconv.ParseUint(n, 10, 64)
	if !ok || err != nil || serr != nil || partition >= Max {
		return ID{}, fmt.Errorf("%w: %q: want PARTITION:SEQ, such as 3:1042", ErrID, text)
	}
	return ID{int(partition), stream.Seq(seq)}, nil
}

// A KeyFunc returns the key of a record in the form of docs/spec/format.md. It must return the
// same for a record for ever, and may be called from any number of goroutines.
type KeyFunc func(record []byte) uint64

// Options configure new partitions.
type Options struct {
	stream.Options     // of each partition; Schema is required
	Partitions     int // 1 to Max
	// Key is the field by which records are spread. It is stored.
	Key string
	// KeyFunc is a function of the record instead of a field; each Open must give the same.
	KeyFunc KeyFunc
}

// OpenOptions are what an opener chooses.
type OpenOptions struct {
	stream.OpenOptions         // of each partition
	KeyFunc            KeyFunc // as in Options, if the partitions were made with one
}

// A Stream is a set of partitions open for writing: the only writer of its directory. Its
// methods may be called from any number of goroutines.
type Stream struct {
	dir    string
	lock   io.Closer
	set    settings
	schema *schema.Schema
	commit bool
	key    KeyFunc
	parts  []*stream.Stream
	spread *sync.Pool // *spreading

	assumed bool // the schema has several versions, and the caller named none
}

// Create makes the partitions in the directory dir. When it returns they are on disk.
// What an interrupted creation left is used. Errors: ErrKey, and those of stream.Create.
func Create(dir string, o Options) (*Stream, error) {
	if err := CreateClosed(dir, o); err != nil {
		return nil, err
	}
	return Open(dir, OpenOptions{KeyFunc: o.KeyFunc, OpenOptions: stream.OpenOptions{Schema: o.Schema,
		WriteStallTimeout: o.WriteStallTimeout, Backlog: o.Backlog, Logger: o.Logger,
		OnEvent: o.OnEvent, Now: o.Now, OnSync: o.OnSync, Control: o.Control, Tier: o.Tier, Evidence: o.Evidence}})
}

// CreateClosed is Create without opening the set. A writer that opens it meanwhile waits for the lock.
func CreateClosed(dir string, o Options) error {
	if o.Partitions < 1 || o.Partitions > Max {
		return fmt.Errorf("%w: partition count %d must be from 1 to %d", stream.ErrOption, o.Partitions, Max)
	}
	if o.Schema == nil {
		return fmt.Errorf("%w: no schema", stream.ErrOption)
	}
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	set := settings{ID: metafile.FormatID(id), Partitions: o.Partitions, Key: o.Key}
	if _, err := set.keyOf(o.Schema, o.KeyFunc); err != nil {
		return err
	}
	if o.History != nil {
		set.Key = o.History.Original(set.Key)
	}
	if err := CheckCompaction(o.Compaction, set.Key); err != nil {
		return err
	}
	// Each partition checks this too, but only once the set has its settings.
	if err := backup.CheckWritable(disk.OS(), dir); err != nil {
		return fmt.Errorf("ledger: create %s: %w", dir, err)
	}
	if err := backup.CheckSetNesting(disk.OS(), dir, o.Partitions); err != nil {
		return fmt.Errorf("ledger: create %s: %w", dir, err)
	}
	if err := makeDir(dir); err != nil {
		return fmt.Errorf("ledger: create %s: %w", dir, err)
	}
	lock, err := disk.Briefly().Lock(dir)
	if err != nil {
		return fmt.Errorf("ledger: create %s: %w", dir, err)
	}
	err = create(dir, set, o.Options)
	if cerr := lock.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return fmt.Errorf("ledger: create %s: %w", dir, err)
	}
	return nil
}

// create makes the partitions, and then the file that says that they are there.
func create(dir string, set settings, o stream.Options) error {
	if ok, err := Is(dir); ok || err != nil {
		return errors.Join(err, stream.ErrExists)
	}
	if err := vacant(dir); err != nil {
		return err
	}
	for i := range set.Partitions {
		if err := createOne(Dir(dir, i), o); err != nil {
			return fmt.Errorf("partition %d: %w", i, err)
		}
	}
	return set.write(dir)
}

// createOne makes the stream of one partition. One that is there and never had a record
// was left by an interrupted creation.
func createOne(dir string, o stream.Options) error {
	s, err := stream.Create(dir, o)
	if errors.Is(err, stream.ErrExists) {
		old, oerr := stream.Open(dir, stream.OpenOptions{Maintenance: true})
		if errors.Is(oerr, stream.ErrNotFound) {
			return err // it says what is there; with ErrNotFound, a caller would try again for ever
		}
		if oerr != nil {
			return errors.Join(err, oerr)
		}
		stats, serr := old.Stats()
		if cerr := old.Close(); cerr != nil || serr != nil || stats.NextSeq > stats.StartSeq {
			return errors.Join(err, cerr, serr)
		}
		if err := stream.Remove(dir); err != nil {
			return err
		}
		// No backup has had the partition, and the record of its removal would keep the set's folder for ever.
		if err := backup.Unremove(disk.OS(), filepath.Dir(dir), metafile.FormatID(old.Info().ID)); err != nil {
			return err
		}
		s, err = stream.Create(dir, o)
	}
	if err != nil {
		return err
	}
	return s.Close()
}

// Open opens the partitions in dir for writing, and recovers each. Errors: ErrKey, and
// those of stream.Open.
func Open(dir string, o OpenOptions) (_ *Stream, err error) {
	lock, err := disk.OS().Lock(dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: no directory", stream.ErrNotFound)
	}
	if err != nil {
		return nil, fmt.Errorf("ledger: open %s: %w", dir, err)
	}
	s := &Stream{dir: dir, lock: lock, spread: &sync.Pool{New: func() any { return &spreading{} }}}
	defer func() {
		if err != nil {
			_ = s.Close()
		}
	}()
	if s.set, err = readSettings(dir); err != nil {
		return nil, fmt.Errorf("ledger: open %s: %w", dir, err)
	}
	own, err := settleChange(dir, s.set.Partitions, o.OpenOptions)
	if err != nil {
		return nil, fmt.Errorf("ledger: open %s: %w", dir, err)
	}
	s.parts = make([]*stream.Stream, s.set.Partitions)
	if err := each(len(s.parts), func(i int) (err error) {
		s.parts[i], err = stream.Open(Dir(dir, i), own)
		return err
	}); err != nil {
		return nil, err
	}
	if err := s.shareDictionary(); err != nil {
		return nil, fmt.Errorf("ledger: open %s: %w", dir, err)
	}
	s.schema = s.parts[0].Schema()
	s.commit = s.parts[0].Info().Durability == stream.Commit
	for i, p := range s.parts {
		if !p.Schema().Equal(s.schema) {
			return nil, fmt.Errorf("ledger: open %s: %w: partition %d has %v, and 0 has %v", dir,
				stream.ErrSchemaMismatch, i, p.Schema(), s.schema)
		}
		s.commit = s.commit || p.Info().Durability == stream.Commit
	}
	h := s.parts[0].Info().Versions()
	s.assumed = o.Schema == nil && h.Len() > 1
	s.key, err = s.set.keyIn(h, s.schema, o.KeyFunc)
	return s, err
}

// each calls f for all partitions at once, and names the one that an error is of.
func each(n int, f func(i int) error) error {
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() {
			if err := f(i); err != nil {
				errs[i] = fmt.Errorf("partition %d: %w", i, err)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// Dir returns the directory of partition i of those in dir: that of a stream.
func Dir(dir string, i int) string { return filepath.Join(dir, fmt.Sprintf("%03d", i)) }

// Close closes all partitions: see stream.Stream.Close.
func (s *Stream) Close() error {
	err := each(len(s.parts), func(i int) error {
		if s.parts[i] == nil { // Open failed
			return nil
		}
		return s.parts[i].Close()
	})
	if lerr := s.lock.Close(); err == nil && !errors.Is(lerr, fs.ErrClosed) {
		err = lerr
	}
	return err
}

// Schema returns the schema of the records, which all partitions have.
func (s *Stream) Schema() *schema.Schema { return s.schema }

// Len returns the number of partitions.
func (s *Stream) Len() int { return len(s.parts) }

// Partition returns the stream of partition i, from 0 on, to append numbered batches to it,
// to seal it, and the like. Close the set, not the partition.
func (s *Stream) Partition(i int) *stream.Stream { return s.parts[i] }

// of returns the partition that a record belongs to.
func (s *Stream) of(record []byte) int { return Of(s.key(record), len(s.parts)) }

// Sync makes all that was appended before the call durable, in any mode.
func (s *Stream) Sync() error {
	return each(len(s.parts), func(i int) error { return s.parts[i].Sync() })
}

// WaitDurable returns nil when the records of these ranges are on disk: see
// stream.Stream.WaitDurable.
func (s *Stream) WaitDurable(ctx context.Context, ranges []Range) error {
	for _, r := range ranges {
		if err := s.parts[r.Partition].WaitDurable(ctx, r.End); err != nil {
			return fmt.Errorf("partition %d: %w", r.Partition, err)
		}
	}
	return nil
}
