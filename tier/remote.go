package tier

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// refreshEvery is how old the newest known root may be for a new view.
const refreshEvery = 10 * time.Second

// A Reader shows the segments of a stream that are in its bucket: pass it to
// stream.OpenReaderWith, or Stream.SnapshotWith, as ReadOptions.Remote, and close it after the
// last snapshot. Only the columns that are read are fetched, into its Cache, and checked there.
type Reader struct {
	ctx   context.Context // of all requests
	t     *Tier
	cache *Cache

	refreshing turn

	mu    sync.Mutex // never held during a request
	at    time.Time  // when the newest root was last asked for
	view  *view      // of the newest root
	files map[string]*segment.File
}

// NewReader returns a Reader whose columns are kept in c. When ctx ends, so do its requests.
func (t *Tier) NewReader(ctx context.Context, c *Cache) *Reader {
	return &Reader{ctx: ctx, t: t, cache: c, files: make(map[string]*segment.File)}
}

// View returns what the newest root lists. It asks for that root where the known one may be
// too old: see stream.Remote.
// Its waits, and those of the view, end with ctx and with the context of the Reader.
func (r *Reader) View(ctx context.Context, need stream.Seq) (stream.RemoteView, error) {
	ctx = requestOr(ctx, r.ctx)
	ctx, cancel := wait.Either(ctx, r.ctx)
	v := r.recent(need)
	if v != nil {
		return r.newView(ctx, cancel, v), nil
	}
	err := r.refreshing.take(ctx, r.t.store, func() (err error) {
		if v = r.recent(need); v == nil {
			v, err = r.refresh(ctx)
		}
		return err
	})
	if err != nil {
		cancel()
		return nil, r.t.failed("read", err)
	}
	return r.newView(ctx, cancel, v), nil
}

// recent returns the known view, or nil if it may be too old.
func (r *Reader) recent(need stream.Seq) *view {
	r.mu.Lock()
	v, at := r.view, r.at
	r.mu.Unlock()
	if v == nil || time.Since(at) >= refreshEvery || uint64(need) > v.root.End || r.t.reinstatedSince(v.root) {
		return nil
	}
	return v
}

// refresh returns the view of the newest root.
func (r *Reader) refresh(ctx context.Context) (*view, error) {
	root, err := r.t.refresh(ctx)
	if lost, ok := errors.AsType[*lostRoot](err); ok && lost.last != nil {
		r.t.store.warn.damaged(err) // reading a record that only the lost root listed fails
		root, err = lost.last, nil
	}
	if err == nil && root == nil {
		err = fmt.Errorf("%w: %s", ErrNone, r.t.store.b)
	}
	if err != nil {
		return nil, err
	}
	r.t.noteExpiry(ctx, root)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.at = time.Now(); r.view == nil || r.view.root.Number != root.Number {
		next := &view{store: r.t.store, root: root}
		if r.view != nil {
			next.take(r.view)
		}
		r.view = next
	}
	return r.view, nil
}

// filesMax is how many segments a Reader keeps open by their headers.
const filesMax = 1 << 16

// file returns the segment of an entry. The same one comes back as long as it is kept, so that
// its columns are fetched and checked once.
func (r *Reader) file(e manifestEntry) (*segment.File, error) {
	key := e.key() + e.objectSum().String() // a repair may store another compressed object under a key
	r.mu.Lock()
	defer r.mu.Unlock()
	if f := r.files[key]; f != nil {
		return f, nil
	}
	f, err := r.t.openIn(&object{r: r, e: e, key: key}, r.t.store.name(e.key()))
	if err != nil {
		return nil, err
	}
	for old, f := range r.files { // any will do
		if len(r.files) < filesMax {
			break
		}
		f.Evict()
		delete(r.files, old)
	}
	r.files[key] = f
	return f, nil
}

// Close lets go of all segments that no snapshot uses.
func (r *Reader) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, f := range r.files {
		f.Evict()
		delete(r.files, key)
	}
	return nil
}

// evict lets go of a segment's columns: at once if nobody uses them.
func (r *Reader) evict(key string) {
	r.mu.Lock()
	f := r.files[key]
	r.mu.Unlock()
	if f != nil {
		f.Evict()
	}
}

// gone returns the error of an object that isn't there although a root lists it: an expiry
// may have taken it since.
func (r *Reader) gone(ctx context.Context, e manifestEntry, err error) error {
	root, rerr := r.t.refresh(ctx)
	if rerr != nil && ctx.Err() != nil {
		return r.t.store.interrupted(ctx)
	}
	if errors.Is(rerr, ErrUnavailable) {
		return rerr
	}
	if rerr == nil && root != nil && e.First < root.Floor {
		return &stream.DroppedError{From: stream.Seq(e.First), To: stream.Seq(e.end()),
			Reason: metafile.ReasonExpired}
	}
	return errors.Join(&disk.CorruptError{Path: r.t.store.name(e.key()), Offset: -1, From: e.First, To: e.end(),
		Detail: "listed, but missing: " + err.Error()}, rerr)
}

// fetch reads a piece of a segment's file.
func (r *Reader) fetch(ctx context.Context, e manifestEntry, piece journal.Range) ([]byte, error) {
	b, err := r.t.store.readPiece(ctx, e.content(), piece)
	if errors.Is(err, bucket.ErrNotFound) {
		return nil, r.gone(ctx, e, err)
	}
	return b, err
}

// A remoteView is a root as package stream sees it.
type remoteView struct {
	r      *Reader
	v      atomic.Pointer[view]
	ctx    context.Context // of its requests
	cancel context.CancelFunc
}

func (r *Reader) newView(ctx context.Context, cancel context.CancelFunc, v *view) *remoteView {
	remote := &remoteView{r: r, ctx: ctx, cancel: cancel}
	remote.v.Store(v)
	return remote
}

// at is view.at. A snapshot can outlive the parts of its root, which are deleted a day after they were merged,
// rewritten or expired. It then continues with the newest root.
func (v *remoteView) at(seq uint64) (manifestEntry, bool, error) {
	old := v.v.Load()
	e, ok, err := old.at(v.ctx, seq)
	if !errors.Is(err, bucket.ErrNotFound) {
		return e, ok, err
	}
	var newest *view
	failure := v.r.refreshing.take(v.ctx, old.store, func() (err error) {
		newest, err = v.r.refresh(v.ctx)
		return err
	})
	if failure != nil {
		return manifestEntry{}, false, failure
	}
	if newest.root.Number <= old.root.Number {
		return manifestEntry{}, false, err
	}
	v.v.CompareAndSwap(old, newest)
	return newest.at(v.ctx, seq)
}

// First is the number below which records have expired. Above it, a missing record is damage.
func (v *remoteView) First() stream.Seq { return stream.Seq(v.v.Load().root.Floor) }

// Find returns the segment that has record seq: see stream.RemoteView.
func (v *remoteView) Find(seq stream.Seq) (f *segment.File, next stream.Seq, err error) {
	e, ok, err := v.at(uint64(seq))
	switch {
	case err != nil:
		return nil, 0, v.r.t.failed("read", err)
	case !ok:
		return nil, math.MaxUint64, nil
	case e.First > uint64(seq):
		return nil, stream.Seq(e.First), nil
	}
	f, err = v.r.file(e)
	return f, 0, err
}

// Start returns the first sequence number that was ever stored. Package stream looks for this method.
func (v *remoteView) Start() (stream.Seq, error) {
	start, err := v.r.t.store.start(v.ctx, v.v.Load().root)
	return stream.Seq(start), v.r.t.failed("read", err)
}

// ReadSegment returns a verified file for a backup, which looks for this method. It bypasses the cache.
func (v *remoteView) ReadSegment(first stream.Seq) ([]byte, error) {
	e, ok, err := v.at(uint64(first))
	if err != nil {
		return nil, err
	}
	if !ok || e.First != uint64(first) {
		return nil, fmt.Errorf("%w: no segment starts at %d", stream.ErrNotFound, first)
	}
	var file []byte
	err = v.r.t.store.readEntry(v.ctx, e, func(b []byte, _ int64) error {
		file = append(file, b...)
		return nil
	})
	if errors.Is(err, bucket.ErrNotFound) {
		err = v.r.gone(v.ctx, e, err)
	}
	if err != nil {
		return nil, err
	}
	return file, nil
}

// Close ends the view's requests.
func (v *remoteView) Close() { v.cancel() }
