// Package tier keeps the sealed segments of a stream in object storage: a bucket of an
// S3-compatible server, or a directory.
//
// Segments go up as they are, or compressed, and are never changed. A numbered root, which is put on the
// condition that there is none of its number, lists them: it is the commit point, and the
// newest one is the truth. So an upload may be killed at any request, two may run at once,
// and answers may be lost.
//
// Open gives the Tier of a stream's directory. Upload brings what is sealed and durable;
// Confirm lets retention drop what is up there for certain; Restore makes a stream of the
// bucket alone. docs/tier.md is the user's page, docs/spec/format.md has the objects.
package tier

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// Options are what the host of a Tier chooses. The zero value is a safe default.
type Options struct {
	// Owner names the copy of the stream that may write to the bucket. "" is a random name
	// that is kept in the stream's directory. Replicas of one cluster have the same.
	Owner string
	// Patience is how long a request is tried again that may succeed later: 0 means 5
	// minutes, a negative value one try.
	Patience time.Duration
	// Bandwidth bounds uploads, in bytes a second; 0 is no bound.
	Bandwidth int64
	// Sync makes the stream's records durable before an upload. A host that has an Os or
	// Sealed stream open passes Stream.Sync; without it only what is durable goes up.
	Sync func() error
	// OnProgress, if not nil, is called with the bytes that were stored since the last call,
	// from several goroutines.
	OnProgress func(bytes int64)
	// Source is the URL, endpoint, region and path style of the bucket that a restore reads. They
	// replace the restored stream's if the bucket has moved. With nil, only the URL is replaced.
	Source *Settings
	// Thin makes Restore and RestoreSet fetch only the segments that the stream's retention would keep. Those that its
	// policy drops, or that had left its disk, stay in the bucket and are read from there. Salvage refuses it with
	// stream.ErrOption.
	Thin bool
	// Evidence signs the expiry of records that have tamper evidence, unless the stream's writer is attached
	// and signs. Uploads and restores need no key.
	Evidence evidence.Options
	// Carrier is stream.OpenOptions.Carrier for an expiry that finds no writer. Without one, such an expiry fails on a
	// stream that keeps positions or orders, and begins to keep none. A store, a server and ledgerctl have one.
	Carrier stream.Carrier

	Logger *slog.Logger // nil discards

	writer     *atomic.Pointer[stream.Stream] // of a host; may be nil
	requests   *requestStats                  // of a host; may be nil
	pace       func(context.Context, int)     // of a cluster, in place of a Bandwidth; may be nil
	retryUnit  time.Duration                  // of tests
	entriesMax int                            // of a part; 0 means openMax
}

const patienceDefault = 5 * time.Minute

// A Tier is what a bucket has of the stream in a directory. Its methods may be called from
// any number of goroutines, alongside the stream's writer, in this process or another.
type Tier struct {
	dir   string
	fsys  disk.FS
	o     Options
	store *store
	info  stream.Info // as it was at Open: see currentInfo
	place progress    // the bucket, as the stream's directory remembers it: see placeOf

	compressing     bool   // see Settings.Compress
	clusterSettings string // as the log has them; "" unless a cluster's node has opened the Tier

	recorded atomic.Pointer[recordedSetting] // as last read

	usedByCluster atomic.Bool // see tierapi.Target.Used

	versions atomic.Pointer[schema.History] // as last read

	limiter *rate.Limiter
	tail    shipper
	proving sync.Mutex // one file at a time is read to be stored

	cataloguing sync.Mutex // one update of the catalogue at a time

	work     sync.Mutex // one upload, expiry or adoption at a time
	compared bool       // under work: the local segments are those of the bucket
	written  uint64     // under work: the last root that this Tier has committed
	noTail   bool       // under work: no piece followed the root when that was last looked up
	state    tierState  // under work: as it is on disk

	mu   sync.Mutex
	base *manifest // the newest root that was seen, or nil
}

// Open returns the Tier of the stream in dir. It sends no request.
func Open(dir string, b bucket.Bucket, o Options) (*Tier, error) {
	info, err := stream.ReadInfo(dir)
	if err != nil {
		return nil, err
	}
	if o.entriesMax == 0 {
		o.entriesMax = openMax
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if info.Durability == stream.Replicated && o.Owner == "" {
		o.Owner = streamdir.ClusterOf(disk.OS(), dir)
	}
	t := &Tier{dir: dir, fsys: disk.OS(), o: o, info: info, limiter: newLimiter(o.Bandwidth), place: placeOf(info, b),
		store: newStore(b, metafile.FormatID(info.ID), o)}
	t.compressing = compresses(info.Tier)
	t.versions.Store(info.Versions())
	return t, nil
}

// turnWait is how long another process may have the turn: ledgerctl serve, as a rule.
const turnWait = 30 * time.Second

// withTurn takes the turn to change something, among the goroutines and processes that work on
// this directory, reads the state, and calls f. It is stream.ErrLocked if another process keeps the turn.
func (t *Tier) withTurn(ctx context.Context, f func() error) error {
	t.work.Lock()
	defer t.work.Unlock()
	if t.replicated() { // only the conditional write orders the roots of several nodes
		return f()
	}
	held, err := t.lock()
	for until := time.Now().Add(turnWait); errors.Is(err, stream.ErrLocked) && time.Now().Before(until) &&
		ctx.Err() == nil; held, err = t.lock() {
		time.Sleep(20 * time.Millisecond)
	}
	if err != nil {
		return err
	}
	defer held.Close()
	if t.state, err = readState(t.fsys, t.dir, t.id()); err != nil {
		return err
	}
	t.markFirstLocation()
	return f()
}

// onNewestRoot takes the turn and calls f with the newest root, which must be this copy's. It starts over if
// f is outrun.
func (t *Tier) onNewestRoot(ctx context.Context, f func(base *manifest) error) error {
	return t.withTurn(ctx, func() error {
		for {
			base, err := t.newestRoot(ctx)
			if err == nil {
				err = t.claim(base)
			}
			if err == nil {
				err = f(base)
			}
			if !errors.Is(err, errOutrun) {
				return err
			}
		}
	})
}

// id is the stream's, in hex digits.
func (t *Tier) id() string { return metafile.FormatID(t.info.ID) }

// name is how the stream is called in the bucket: as its directory.
func (t *Tier) name() string {
	if whole, err := filepath.Abs(t.dir); err == nil {
		return filepath.Base(whole)
	}
	return filepath.Base(t.dir)
}

func (t *Tier) failed(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("ledger: tier of %s: %s: %w", t.dir, what, t.withRemedy(err))
}

// refresh reads the newest root. It is nil if the bucket has none, and the stream's first may go there.
func (t *Tier) refresh(ctx context.Context) (*manifest, error) {
	known := uint64(0)
	if base := t.seen(); base != nil {
		known = base.Number
	}
	r, err := t.store.newest(ctx, known)
	if errors.Is(err, ErrNone) {
		return nil, t.recognize(ctx, nil)
	}
	if lost, ok := errors.AsType[*lostRoot](err); ok && lost.last == nil {
		return nil, t.recognize(ctx, err)
	}
	if err != nil {
		return nil, err
	}
	if err := t.checkStart(r); err != nil {
		return nil, err
	}
	t.see(r)
	return r, nil
}

// newestRoot is refresh for a root that must exist. It is ErrNone otherwise.
func (t *Tier) newestRoot(ctx context.Context) (*manifest, error) {
	root, err := t.refresh(ctx)
	if err == nil && root == nil {
		err = ErrNone
	}
	return root, err
}

// seen returns the newest root that was seen, or nil.
func (t *Tier) seen() *manifest {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.base
}

func (t *Tier) see(r *manifest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.base == nil || t.base.Number < r.Number {
		t.base = r
	}
	if t.base.Number == r.Number {
		t.store.setWitness(t.store.prefix + rootKey(r.Number))
	}
}

// What can go wrong, for errors.Is. Errors of requests are *bucket.Error.
var (
	// ErrFenced: another copy of the stream writes to the bucket: a restored one, a backup
	// that was opened, or the original one. Nothing is uploaded and nothing dropped. If this
	// is the copy that goes on, Adopt makes it so, and fences the other one.
	ErrFenced = tierapi.ErrFenced
	// ErrForked: the bucket has other records under the same numbers. Uploading and dropping
	// stop, and nothing is overwritten. One of the two histories goes on under another id.
	ErrForked = tierapi.ErrForked
	// ErrUnavailable: the bucket lacks what was stored in it before. As a rule it is a directory whose share is
	// not mounted. Nothing is written there and nothing dropped, and work continues when it is back.
	ErrUnavailable = tierapi.ErrUnavailable
	// ErrClock: this machine's clock is more than a day ahead of the bucket's. Nothing expires.
	ErrClock = tierapi.ErrClock
	// ErrNone: the bucket doesn't have the stream. It is stream.ErrNotFound, too.
	ErrNone = disk.Sentinel("tier: the stream is not in the bucket", stream.ErrNotFound)
	// ErrCorrupt: an object isn't what it was when it was stored.
	ErrCorrupt = stream.ErrCorrupt
	// ErrVersion: a later release wrote the object; it was not touched.
	ErrVersion = stream.ErrVersion
)
