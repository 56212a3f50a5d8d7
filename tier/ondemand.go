package tier

import (
	"context"
	"errors"
	"io"
	"math"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A Remote is the bucket of a tiered stream for reading, by the stream's own settings. Nothing is
// opened, and no request is sent, before a record is wanted that isn't on the disk. It is for
// ReadOptions.Remote of package stream. Each new snapshot uses the current settings.
type Remote struct {
	ctx context.Context
	dir string
	o   Options

	mu         sync.Mutex // never held during a request
	closed     bool
	cache      *Cache
	reader     *Reader
	key        string             // the stream ID and settings of reader
	partitions map[string]*Remote // by directory
	opened     []io.Closer        // includes replaced readers, which snapshots may still use
}

// NewRemote returns the Remote of the stream or set in dir. When ctx ends, so do its requests.
func NewRemote(ctx context.Context, dir string, o Options) *Remote {
	return &Remote{ctx: ctx, dir: dir, o: o, partitions: make(map[string]*Remote)}
}

// nothing is the view of a stream that has no bucket.
type nothing struct{}

func (nothing) First() stream.Seq { return math.MaxUint64 }

func (nothing) Find(stream.Seq) (*segment.File, stream.Seq, error) { return nil, math.MaxUint64, nil }

func (nothing) Close() {}

// View is for package stream. A stream without a bucket has nothing there. Errors: ErrNone, those
// of requests.
// Its waits, and those of the view, end with ctx and with the context of the Remote.
func (r *Remote) View(ctx context.Context, need stream.Seq) (stream.RemoteView, error) {
	ctx = requestOr(ctx, r.ctx)
	m, err := streamdir.ReadIdentity(disk.OS(), r.dir)
	key := m.ID + m.Tier
	reader, closed := r.readerOf(key)
	switch {
	case closed:
		return nil, stream.ErrClosed
	case err != nil:
		return nil, err
	case len(m.Tier) == 0:
		return nothing{}, nil
	case reader == nil:
		if reader, err = r.open(ctx, key); err != nil {
			return nil, err
		}
	}
	view, err := reader.View(ctx, need)
	if need == 0 && errors.Is(err, ErrNone) { // nothing was uploaded or moved yet
		return nothing{}, nil
	}
	return view, err
}

// readerOf returns the Reader for a stream ID and settings, or nil if there is none yet.
func (r *Remote) readerOf(key string) (_ *Reader, closed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if key != r.key {
		return nil, r.closed
	}
	return r.reader, r.closed
}

// open makes the Reader for key, unless another call has done so meanwhile.
func (r *Remote) open(ctx context.Context, key string) (*Reader, error) {
	ctx, cancel := wait.Either(ctx, r.ctx)
	defer cancel()
	t, err := wait.Call(ctx, "the bucket of "+r.dir, func() (*Tier, error) { // a directory's mount may hang
		t, _, err := OpenStream(r.dir, r.o)
		return t, err
	})
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, stream.ErrClosed
	}
	if key != r.key {
		if r.cache, err = OpenCache("", 0); err != nil {
			return nil, err
		}
		r.key, r.reader = key, t.NewReader(r.ctx, r.cache)
		r.opened = append(r.opened, r.reader, r.cache)
	}
	return r.reader, nil
}

// For returns the Remote of the partition in dir, for package partition. Closing r closes the result.
func (r *Remote) For(dir string) stream.Remote {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return r
	}
	if r.partitions[dir] == nil {
		r.partitions[dir] = NewRemote(r.ctx, dir, r.o)
		r.opened = append(r.opened, r.partitions[dir])
	}
	return r.partitions[dir]
}

// cached returns the figures of the cache, if there is one.
func (r *Remote) cached() (bytes int64, misses uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cache == nil {
		return 0, 0
	}
	return r.cache.Bytes(), r.cache.misses.Load()
}

// Close removes what was kept of the bucket. Snapshots that are open still read what they have.
func (r *Remote) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	var errs []error
	for _, c := range r.opened {
		errs = append(errs, c.Close())
	}
	r.closed, r.opened = true, nil
	return errors.Join(errs...)
}

// requestOr returns the context of a request. Without a request it returns own, whose values then say whom to tell of a
// long wait.
func requestOr(request, own context.Context) context.Context {
	if request == context.Background() {
		return own
	}
	return request
}
