package store

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store/internal/structs"
	"example.com/ledger/stream"
)

// whole is the value of Stream.member for a handle that is not restricted to one partition.
const whole = -1

// A Stream is an open stream, set of partitions, or single partition. Methods that return one result
// per partition return exactly one for a plain stream.
type Stream struct {
	store   *Store
	name    string // the name without a partition suffix such as @3
	driver  Driver
	keyFunc partition.KeyFunc
	keyed   *schema.Schema // the schema that keyFunc expects; nil if the caller chose none of several versions
	member  int
	plain   bool // the stream is not a set, and can never become one
	owner   bool // Close closes the driver; false for a result of Partition
	closed  *atomic.Bool
	warned  *atomic.Bool // set once a producer batch numbered 0 has caused a warning: see warnUnnumbered
	noted   *sync.Map    // the warnings already given, so that each appears once
	known   *knownVersions
	assumed bool // the stream had several schema versions at Open, and the caller chose none
	chosen  bool // the caller chose the schema version

	linearizable bool // the caller chose no OpenOptions.MaxStaleness, or the handle is from fresh

	fields *structs.Struct // the struct type given to Ensure, BindByName or BindPartial, or nil
	times  numberTimes     // checks the unit of the times that the caller's struct holds as numbers

	declareSides  func()                 // precedes each append, unless it is nil: see bindByName
	unsafeAppends error                  // why appends fail, or nil: see expectCommit and bindByName
	fence         *atomic.Pointer[fence] // set by Rebuild on a server
}

// fresh returns a handle whose scans and queries see all that was acknowledged, whatever the MaxStaleness of s.
func (s *Stream) fresh() *Stream {
	if s.linearizable {
		return s
	}
	handle := *s
	handle.linearizable, handle.owner = true, false
	return &handle
}

// readSource returns how a scan or query through s reads a source. By default, a read that ends sees all that was
// acknowledged. Only an executor can lag.
func (s *Stream) readSource(source report.Source, follows bool) report.Source {
	if e, ok := source.(executor); ok && s.linearizable && !follows {
		return e.Fresh()
	}
	return source
}

// Name returns the stream's name in its store.
func (s *Stream) Name() string {
	if s.member != whole {
		return partition.Name(s.name, s.member)
	}
	return s.name
}

// Store returns the store in which the stream was opened.
func (s *Stream) Store() *Store { return s.store }

// Schema returns the version of the schema in which the handle appends and reads. It never changes.
func (s *Stream) Schema() *schema.Schema { return s.driver.Schema() }

// Partitions returns the number of partitions of a set, and 0 for a plain stream or one partition.
func (s *Stream) Partitions() int {
	if s.member != whole || s.plain {
		return 0
	}
	return s.driver.Layout().Partitions
}

// Partition returns one partition of a set, which behaves like an unpartitioned stream. The result is valid until s is
// closed. If there is no such partition, the error is stream.ErrNotFound.
func (s *Stream) Partition(index int) (*Stream, error) {
	switch n := s.Partitions(); {
	case n == 0:
		return nil, fmt.Errorf("%w: %s has no partitions", stream.ErrNotFound, s.Name())
	case index < 0 || index >= n:
		return nil, fmt.Errorf("%w: %s has the partitions 0 to %d", stream.ErrNotFound, s.name, n-1)
	}
	return s.restrict(index), nil
}

func (s *Stream) restrict(index int) *Stream {
	one := *s
	one.member, one.owner = index, false
	return &one
}

// Parts returns the current partitions of a set. For a plain stream or one partition, it returns just s.
func (s *Stream) Parts(ctx context.Context) ([]*Stream, error) {
	if err := s.usable(ctx); err != nil {
		return nil, err
	}
	if s.Partitions() == 0 {
		return []*Stream{s}, nil
	}
	if err := s.driver.Refresh(ctx); err != nil {
		return nil, err
	}
	parts := make([]*Stream, s.Partitions())
	for i := range parts {
		parts[i] = s.restrict(i)
	}
	return parts, nil
}

func (s *Stream) usable(ctx context.Context) error {
	if s.closed.Load() {
		return fmt.Errorf("%w: %s", stream.ErrClosed, s.Name())
	}
	return ctx.Err()
}

func (s *Stream) log() Log { return s.driver.Log(max(0, s.member)) }

// Log returns the Log of an unpartitioned stream or one partition. For a set, it returns an error that says that the
// named operation needs a single partition. Only Ledger's own packages need it.
func (s *Stream) Log(ctx context.Context, operation string) (Log, error) {
	if s.Partitions() > 0 {
		return nil, fmt.Errorf("%w: %s belongs to one partition: name it, as in %s",
			stream.ErrOption, operation, partition.Name(s.name, 0))
	}
	return s.log(), s.usable(ctx)
}

// ID returns the ID of the stream, set or partition. A stream recreated under the same name has a different ID.
func (s *Stream) ID() [16]byte {
	if s.member != whole {
		return s.log().ID()
	}
	return s.driver.Layout().ID
}

// Layout returns the last known partition layout of a set. The key field is named as in the handle's schema version.
// For a plain stream or one partition, only the ID is set.
func (s *Stream) Layout() partition.Layout {
	if s.member != whole {
		return partition.Layout{ID: s.ID()}
	}
	l, _, _ := s.Set()
	return l
}

// Set returns the layout of the set that s belongs to, and the index of s in it. ok is false if s is not a partition.
func (s *Stream) Set() (l partition.Layout, index int, ok bool) {
	l = s.driver.Layout()
	l.Key = l.KeyIn(s.Versions(), s.Schema())
	return l, s.member, s.member != whole
}

// Source gives access to snapshots of the stream, for package query. Taking a snapshot at a remote location
// downloads the records, so prefer Scan and Query.
func (s *Stream) Source() report.Source {
	if s.member != whole {
		return s.log().Source()
	}
	return s.driver.Source()
}

// each calls f for each of s.Parts in turn. On error it stops, and returns the results so far.
func each[T any](ctx context.Context, s *Stream, f func(Log) (T, error)) ([]T, error) {
	parts, err := s.Parts(ctx)
	results := make([]T, 0, len(parts))
	for i, part := range parts {
		result, err := f(part.log())
		if err != nil {
			return results, s.inPartition(i, err)
		}
		results = append(results, result)
	}
	return results, err
}

func (s *Stream) inPartition(index int, err error) error {
	if err == nil || s.Partitions() == 0 {
		return err
	}
	return fmt.Errorf("partition %d: %w", index, err)
}

// Dictionary returns the strings that dictionary codes stand for. It has the strings of every record that was read
// before the call. The result may be shared, so Clone it before changing it.
func (s *Stream) Dictionary(ctx context.Context) (*dictionary.Dictionary, error) {
	d, err := s.dictionary(ctx, s.Source().Dictionary)
	if err != nil {
		return nil, err
	}
	for field, n := range d.Lens() {
		if n > 0 {
			s.noteUse(field, askedForCodes)
		}
	}
	return d, nil
}

// DictionaryOnDemand is like Dictionary, but reads the entries of a large dictionary only when they are looked up.
// Those lookups may use ctx and the open stream. A failed lookup looks like a missing entry, so check the dictionary's
// Err before relying on the results.
func (s *Stream) DictionaryOnDemand(ctx context.Context) (*dictionary.Dictionary, error) {
	if source, ok := s.Source().(OnDemandSource); ok {
		return s.dictionary(ctx, source.DictionaryOnDemand)
	}
	return s.dictionary(ctx, s.Source().Dictionary)
}

// An OnDemandSource is a report.Source that supports Stream.DictionaryOnDemand.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type OnDemandSource interface {
	DictionaryOnDemand(ctx context.Context) (*dictionary.Dictionary, error)
}

func (s *Stream) dictionary(ctx context.Context,
	load func(context.Context) (*dictionary.Dictionary, error)) (*dictionary.Dictionary, error) {
	if err := s.usable(ctx); err != nil {
		return nil, err
	}
	d, err := load(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", report.ErrDictionary, err)
	}
	return d, nil
}

// Close closes the stream and its producers. It does nothing on a handle returned by Partition, or if called again.
func (s *Stream) Close() error {
	if !s.owner || s.closed.Swap(true) {
		return nil
	}
	unsent := s.store.closeSenders(func(p *sender) bool { return p.s.closed == s.closed })
	return errors.Join(unsent, s.driver.Close())
}
