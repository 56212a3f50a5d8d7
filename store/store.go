// Package store is Ledger's API for applications. It works at every location: a directory, a server or a cluster,
// with or without partitions and a bucket.
//
//	db, err := connect.Open(ctx, location, connect.Options{}) // "data" or "ledger://host:7481"
//	fills, err := store.Ensure[Fill](ctx, db, "fills", store.Config{})
//	_, err = fills.Append(ctx, []Fill{{TS: time.Now(), Sym: "BTC-USD", Px: 64123_50, Qty: 3}})
//
// Package store/connect opens any location, and store/local opens directories with far fewer modules.
//
//   - [Ensure] creates or checks a stream for your own struct, and returns a [Typed].
//     [BindByName] does the same for an open stream, and creates nothing.
//   - [Typed.Append] appends a batch and waits. A [Producer] pipelines batches, and stores each exactly once.
//   - [Typed.Scan] reads a range. [Typed.Consume] follows the stream from a stored position.
//   - [Query] runs a query, and returns its rows as structs.
//   - Package replay runs a state machine from one stream to another, and package metrics shows a store to Prometheus.
//
// A [Stream] has the same operations for records as raw bytes, and the operations that maintain a stream.
//
// Scans and queries run where the data is. Errors are those of package stream at every location;
// an operation that a location does not support fails with the reason. docs/locations.md lists them.
// A Store and its streams are safe for concurrent use.
//
// # Plumbing
//
// Programs do not need the following names. They connect this package to its backends, servers and tools:
//
//   - what a backend implements: [Backend], [Driver], [Log], [Pipeline], [Receipt], [OnDemandSource] and
//     [Extension];
//   - what a backend, server or tool calls: [New], the function [Scan], [FromRows], [ConfigOf],
//     [CommonVersions] and [Internal], and the methods that are marked as plumbing.
package store

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A Store is a collection of named streams.
type Store struct {
	backend Backend
	senders *sync.Map // its keys are the *sender of each open Producer
	uses    *fieldUses
	books   *report.BookCache
	live    *report.LiveViews

	keepsFlags bool // messages name ledgerctl flags rather than Go fields: see flag_names.go
}

// New returns the Store of a backend. Programs call connect.Open instead.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func New(b Backend) *Store {
	return &Store{backend: b, senders: new(sync.Map), uses: new(fieldUses), books: new(report.BookCache),
		live: new(report.LiveViews)}
}

// Backend returns the backend that was passed to New. Only Ledger's own packages need it.
func (s *Store) Backend() Backend { return s.backend }

// OpenOptions configure an open stream.
type OpenOptions struct {
	// Schema, if not nil, is the version of the stream's schema that the handle uses for its lifetime. If there is no
	// such version, Open fails with stream.ErrSchemaMismatch. If nil, the handle uses the newest version as of Open.
	Schema *schema.Schema
	// Write makes Open fail if the stream cannot be appended to. In a directory, Open then takes the writer's lock and
	// runs recovery. Without Write, both happen at the first Append or Intern.
	Write bool
	// MaxStaleness limits how far a cluster's node may lag. If it is nil, scans and queries see every record that was
	// acknowledged before they began, as is always true outside clusters, but Follow and Describe need no quorum. A
	// limit holds for those too. With AnyStaleness, a node answers with what it has.
	MaxStaleness *time.Duration
	// KeyFunc chooses each appended record's partition, for a set that was created with a key function. The records
	// have the schema version that OpenOptions.Schema selects, so set that option too if there are several versions.
	KeyFunc partition.KeyFunc
	// Numbers names the fields in which the handle appends plain numbers. A server refuses a number that has become the
	// code of a string there. In a directory the caller holds the writer's lock, and makes that check itself.
	//
	// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
	Numbers []string
}

// AnyStaleness is the OpenOptions.MaxStaleness of a reader that accepts a lagging node, or one without a quorum.
const AnyStaleness = units.AnyStaleness

// List returns the names of the streams and the sets of partitions, sorted.
func (s *Store) List(ctx context.Context) ([]string, error) { return s.backend.List(ctx) }

// Create makes a stream, or a set of partitions. Errors: stream.ErrExists, stream.ErrName,
// partition.ErrKey, and stream.ErrOption for a setting that is invalid or unsupported there.
func (s *Store) Create(ctx context.Context, name string, c Config) error {
	switch {
	case c.Schema == nil:
		return fmt.Errorf("%w: create %s: no schema", stream.ErrOption, name)
	case (c.Partitions == 0) != (c.Key == ""):
		return fmt.Errorf("%w: create %s: a partition count and a key must be given together", stream.ErrOption, name)
	case c.Tier != "":
		return fmt.Errorf("%w: create %s: set the tier afterwards", stream.ErrOption, name)
	}
	c.History = nil
	var err error
	c.Compaction.Tombstone, err = compaction.Resolve(schema.NewHistory(c.Schema), c.Meanings, c.Compaction.Tombstone)
	if err != nil {
		return s.reworded(fmt.Errorf("%w: create %s: %w", stream.ErrOption, name, err), configNames)
	}
	return s.reworded(s.backend.Create(ctx, name, c), configNames)
}

// Open opens a stream, a set of partitions, or one partition such as "fills@3".
func (s *Store) Open(ctx context.Context, name string, o OpenOptions) (*Stream, error) {
	set, index, member := s.backend.Split(name)
	isLinearizable := o.MaxStaleness == nil
	if !isLinearizable && *o.MaxStaleness == AnyStaleness {
		o.MaxStaleness = nil // a backend has no default
	}
	d, err := s.backend.Open(ctx, set, o)
	if err != nil {
		return nil, err
	}
	st := &Stream{store: s, name: set, driver: d, keyFunc: o.KeyFunc, member: whole, closed: new(atomic.Bool)}
	st.warned, st.linearizable = new(atomic.Bool), isLinearizable
	st.noted, st.fence = new(sync.Map), new(atomic.Pointer[fence])
	st.plain = d.Layout().Partitions == 0
	st.known, st.assumed = &knownVersions{history: d.Versions()}, d.Versions().Len() > 1
	if o.Schema != nil {
		st, err = st.WithSchema(o.Schema)
	}
	if err == nil && o.KeyFunc != nil {
		st.keyed = st.named()
	}
	if err == nil && member {
		st, err = st.Partition(index)
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	st.owner = true
	return st, nil
}

// Remove deletes a stream or a whole set. Records in its bucket stay there.
func (s *Store) Remove(ctx context.Context, name string) error {
	if set, _, member := s.backend.Split(name); member {
		return fmt.Errorf("%w: %s is one partition; only the whole set %s can be removed", stream.ErrOption, name, set)
	}
	return s.backend.Remove(ctx, name)
}

// Close closes the store, and the streams and producers that are still open.
func (s *Store) Close() error {
	unsent := s.closeSenders(func(*sender) bool { return true })
	return errors.Join(unsent, s.backend.Close())
}
