// Package server puts the streams below one directory on the network.
//
// A Registry opens them on first use, for all who serve them: the wire protocol
// of this package and the HTTP API share one. Access knows who may do what.
package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/wire"
)

// ErrReadOnly: the server has the streams open for reading only.
var ErrReadOnly = wire.ErrReadOnly

// RegistryOptions configure a Registry. The zero value owns the streams.
type RegistryOptions struct {
	// ReadOnly opens readers alongside the program that owns the streams, and
	// needs no write access.
	ReadOnly bool
	// Spin waits for that program's records in a busy loop for each stream that clients follow: see
	// stream.ReadOptions.Spin. It needs ReadOnly.
	Spin bool
	// Node, if not nil, is the cluster's node that root is the directory of. It appends, and
	// is closed after the Registry.
	Node *cluster.Node
	// Stream is how streams are opened that the Registry owns. Its OnEvent and
	// OnSync are called, too; a WriteStallTimeout of 0 means 1 s. Leave its Tier nil: otherwise
	// that does the bucket's work while a stream is open, and the Registry only while it is closed.
	Stream stream.OpenOptions
	// Tier configures the Registry's work on buckets. A nil Logger means the Registry's.
	Tier tier.Options
	// Evidence has the keys and anchors with which the Registry signs all streams that have tamper evidence,
	// open or not. It must be empty with ReadOnly, and on a Node, which has its own.
	Evidence evidence.Options
	// BackgroundInterval is how often the Registry looks for uploads and retention that are due, in all
	// streams, open or not: 0 means 1 s, a negative value never. It does so neither with ReadOnly nor on a Node.
	BackgroundInterval time.Duration
	// IdleTimeout is after how long without a user a stream is closed: 0 means 10
	// minutes.
	IdleTimeout time.Duration
	// LockTimeout is how long after the Registry's start an open waits for another
	// program to give up a stream, as in a rolling restart: 0 means 30 s, a negative
	// value not at all.
	LockTimeout time.Duration
	Logger      *slog.Logger // nil discards
	// QueryMemory is the memory budget of one query, in bytes: 0 means 128 MiB. TotalQueryMemory is
	// that of all queries, including results that are being sent: 0 means twice QueryMemory.
	QueryMemory, TotalQueryMemory int64
}

const (
	idleTimeoutDefault       = 10 * time.Minute
	lockTimeoutDefault       = 30 * time.Second
	writeStallTimeoutDefault = time.Second
	lockPoll                 = 50 * time.Millisecond
	opensTogether            = 4                // streams that are opened at the same time
	failureKept              = time.Second      // how long a failed open is the answer to everybody
	reopenDelay              = time.Second      // after a failed write or sync
	reopenPeriod             = 60 * time.Second // a stream is opened again at most this often
)

// A Registry is a root directory and the streams in it that are open. Each is
// opened on first use, shared by all who ask for it, and closed once nobody has
// used it for a while. One that a failed write or sync has poisoned is closed and
// opened again. Its methods may be called from any number of goroutines.
type Registry struct {
	root  string
	o     RegistryOptions
	mode  mode
	owns  bool // it opens streams for writing
	log   *slog.Logger
	began time.Time
	slots chan struct{} // taken while a stream is being opened
	// own opens a stream to write: stream.Open, but on another disk in tests.
	own func(dir string, o stream.OpenOptions) (*stream.Stream, error)

	leaderTimeout, settlePatience time.Duration // shorter in tests

	lockedNames sync.Map // has a lockedName for each consumer that is locked at this node of a cluster

	idle     idleFigures
	logSyncs syncTimes // of a node's Raft log

	producers producers
	families  sync.Map // a *family per stream or set
	scans     *jobs
	lookups   *jobs // see lookups.go
	late      lateQuery
	traffic   traffic
	memory    *query.Budget
	requests  *budget.Shares // see request_memory.go
	books     report.BookCache
	live      report.LiveViews
	upkeep    *upkeep    // nil where the Registry does no background work
	creating  sync.Mutex // so that the second of two clients gets ErrExists, not ErrLocked
	verifying sync.Mutex // held by the one verification that runs

	mu       sync.Mutex
	entries  map[string]*entry
	renewed  map[*entry]bool          // whose streams others have taken the place of; in use yet
	reopened map[string]time.Time     // when a poisoned stream was last closed to be opened again
	gates    map[string]chan struct{} // streams and sets that must stay closed until their channel is
	closed   bool
	closing  sync.WaitGroup // entries being opened or closed
}

// OpenRegistry serves the streams below root, which must be a directory. No
// stream is opened yet. Background work begins after BackgroundInterval.
func OpenRegistry(root string, o RegistryOptions) (*Registry, error) {
	info, err := os.Stat(root)
	if err != nil {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	if !info.IsDir() {
		return nil, fmt.Errorf("ledger: %s is not a directory", root)
	}
	if err := backup.CheckRestored(root); err != nil {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	if err := backup.CheckNoBackup(root); err != nil && !o.ReadOnly {
		return nil, fmt.Errorf("ledger: %w; to read the backup, run ledgerctl serve --read-only", err)
	}
	// As streams of their own, partitions would get separate schemas and dictionaries, and records of any key.
	if isSet, _ := partition.Is(root); isSet && !o.ReadOnly {
		return nil, fmt.Errorf("%w: %s is a partition set: serve the directory that contains it", stream.ErrOption, root)
	}
	if err := errors.Join(o.setQueryMemory(), o.setEvidence()); err != nil {
		return nil, err
	}
	if o.Spin && !o.ReadOnly {
		return nil, fmt.Errorf("%w: only a read-only server spins; others are woken by their own appends", stream.ErrOption)
	}
	if o.IdleTimeout == 0 {
		o.IdleTimeout = idleTimeoutDefault
	}
	if o.LockTimeout == 0 {
		o.LockTimeout = lockTimeoutDefault
	}
	if o.Stream.WriteStallTimeout == 0 {
		o.Stream.WriteStallTimeout = writeStallTimeoutDefault
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if len(o.Tier.Evidence.Keys) == 0 {
		o.Tier.Evidence = o.Evidence
	}
	if o.Tier.Logger == nil {
		o.Tier.Logger = o.Logger
	}
	if o.Stream.Logger == nil {
		o.Stream.OnEvent = host.LoggingDrops(o.Logger, o.Stream.OnEvent)
	}
	o.Stream.Carrier, o.Tier.Carrier = tiering.Carrier(), tiering.Carrier()
	r := &Registry{
		root: root, o: o, log: o.Logger, began: time.Now(), memory: query.SharedBudget(o.TotalQueryMemory),
		slots: make(chan struct{}, opensTogether), own: stream.Open, leaderTimeout: leaderTimeout,
		settlePatience: settlePatience,
		requests:       budget.NewShares(requestsMemory, principalMemory),
		scans:          newJobs(max(1, runtime.GOMAXPROCS(0)-1)), gates: make(map[string]chan struct{}),
		entries: make(map[string]*entry), renewed: make(map[*entry]bool), reopened: make(map[string]time.Time),
	}
	r.mode, r.owns = standalone{r}, !o.ReadOnly
	r.scans.idle.processors = runtime.GOMAXPROCS(0)
	r.lookups = newLookups(r.scans)
	if o.Node != nil {
		r.mode, r.owns = clustered{r, o.Node}, false
		r.scans.idle.watch(o.Node)
		o.Node.OnSync(r.logSyncs.observe)
	}
	if r.owns && o.BackgroundInterval >= 0 {
		r.upkeep = newUpkeep(r)
		r.upkeep.jobs.Go(r.upkeep.run)
	}
	return r, nil
}

// ReadOnly reports whether streams can't be appended to.
func (r *Registry) ReadOnly() bool { return r.o.ReadOnly }

// Staleness is Handle.Staleness, which is the same for all streams.
func (r *Registry) Staleness() (age time.Duration, ok bool) { return r.mode.staleness() }

// Root returns the root directory.
func (r *Registry) Root() string { return r.root }

// Names returns the names of the streams that are there now, open or not, sorted.
// A set appears as its partitions, such as "fills@3". Other directories are left out, unless
// the server may not read them: they may be streams, and opening one reports the error.
func (r *Registry) Names() ([]string, error) {
	files, err := os.ReadDir(r.root) // sorted
	if err != nil {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	names := make([]string, 0, len(files))
	for _, f := range files {
		if !f.IsDir() || metafile.CheckName(f.Name()) != nil {
			continue
		}
		_, err := os.Lstat(filepath.Join(r.root, f.Name(), metafile.StreamFile))
		switch {
		case err == nil, errors.Is(err, fs.ErrPermission):
			names = append(names, f.Name())
		case !errors.Is(err, fs.ErrNotExist):
			return nil, fmt.Errorf("ledger: %w", err)
		default:
			names = append(names, r.memberNames(f.Name())...)
		}
	}
	slices.Sort(names)
	return names, nil
}

// listed reports whether the directory's listing has the name, byte for byte: on
// file systems that fold case one stream would have several names otherwise.
func (r *Registry) listed(name string) (bool, error) {
	names, err := r.Names()
	if err != nil {
		return false, err
	}
	_, found := slices.BinarySearch(names, name)
	return found, nil
}

// Acquire returns the stream of that name, opened if it is not open yet. Release
// the Handle when done. Errors: stream.ErrName, stream.ErrNotFound,
// stream.ErrClosed after Close, the context's, and those of stream.Open and
// stream.OpenReader; one damaged stream doesn't keep others from being opened. A node
// returns wire.ErrStale if no quorum confirms that the stream does not exist.
func (r *Registry) Acquire(ctx context.Context, name string) (*Handle, error) {
	set, _, _ := partition.SplitName(name)
	if err := metafile.CheckName(set); err != nil {
		return nil, fmt.Errorf("%w: %w", stream.ErrName, err)
	}
	h, err := r.acquire(ctx, name)
	if !absent(err) {
		return h, err
	}
	if err := r.mode.recheck(name, err); err != nil {
		return nil, err
	}
	if h, err = r.acquire(ctx, name); absent(err) { // it may have joined an open from before the confirmation
		return r.acquire(ctx, name)
	}
	return h, err
}

// acquire is Acquire for what the root has now.
func (r *Registry) acquire(ctx context.Context, name string) (*Handle, error) {
	for {
		e, gone, err := r.use(name)
		if err != nil {
			return nil, err
		}
		if gone != nil { // it is being closed: its lock is free afterwards
			select {
			case <-gone:
				continue
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		select {
		case <-e.ready:
		case <-ctx.Done():
			r.release(e)
			return nil, ctx.Err()
		}
		if e.err != nil {
			r.release(e)
			return nil, r.mode.elsewhere(e.err)
		}
		if r.outdated(e) {
			r.release(e)
			continue
		}
		h := &Handle{View: e.view, registry: r, entry: e, assumed: e.versioned}
		h.writer = r.mode.writer(h)
		return h, nil
	}
}

// use counts a user of the stream's entry, which is made if there is none. If the
// entry is being closed it returns what is closed when that is done.
func (r *Registry) use(name string) (e *entry, gone <-chan struct{}, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, nil, stream.ErrClosed
	}
	if set, _, _ := partition.SplitName(name); r.gates[set] != nil {
		return nil, r.gates[set], nil
	}
	e = r.entries[name]
	if e != nil && e.closing {
		return nil, e.gone, nil
	}
	if e == nil {
		e = &entry{name: name, ready: make(chan struct{}), gone: make(chan struct{})}
		r.entries[name] = e
		r.closing.Go(func() { r.open(e) })
	}
	e.users++
	if e.idle != nil {
		e.idle.Stop()
		e.idle = nil
	}
	return e, nil, nil
}

// Open returns the names of the streams that are open, sorted.
func (r *Registry) Open() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	names := make([]string, 0, len(r.entries))
	for name, e := range r.entries {
		if e.view != nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Close closes all streams, whether they are in use or not, and returns when that
// is done. A second time it returns stream.ErrClosed.
func (r *Registry) Close() error {
	r.mu.Lock()
	if r.closed {
		r.mu.Unlock()
		return stream.ErrClosed
	}
	r.closed = true
	r.mu.Unlock()
	if r.upkeep != nil {
		r.upkeep.stop()
	}
	r.late.end()
	r.closing.Wait() // nothing is opened or closed any more

	r.mu.Lock()
	entries := slices.AppendSeq(slices.Collect(maps.Values(r.entries)), maps.Keys(r.renewed))
	clear(r.entries)
	clear(r.renewed)
	r.mu.Unlock()
	var all sync.WaitGroup
	errs := make(chan error, len(entries))
	for _, e := range entries {
		if e.idle != nil {
			e.idle.Stop()
		}
		all.Go(func() {
			if err := e.close(); err != nil {
				errs <- fmt.Errorf("%s: %w", e.name, err)
			}
		})
	}
	all.Wait()
	close(errs)
	var err error
	for e := range errs {
		err = errors.Join(err, e)
	}
	return err
}
