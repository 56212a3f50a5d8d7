package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var errNoArchiver = fmt.Errorf("%w: this node cannot reach buckets: set Options.Tier", stream.ErrOption)

// A tiered is one stream's bucket, and this node's figures of it.
type tiered struct {
	tierapi.Bucket // nil without Options.Tier

	commands atomic.Uint64 // that have succeeded; each ends the workers' backoff
	files    tierapi.FileMark
	// floorTurn is held until a floor has moved in both the log and the bucket. In between, a second expiry would take
	// the move for that of a lost leader, and finish it under its own reason.
	floorTurn turnLock

	mu    sync.Mutex
	stats stream.TierStats
}

// bucketOf returns the bucket of a stream, whether or not one is set. It sends no request.
func (t *tiering) bucketOf(id [16]byte, dir string) *tiered {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.buckets == nil {
		t.buckets = make(map[[16]byte]*tiered)
	}
	if t.buckets[id] == nil {
		t.buckets[id] = &tiered{floorTurn: make(turnLock, 1)}
		if t.o.Tier != nil {
			t.buckets[id].Bucket = t.o.Tier.Open(dir, t.cluster, t.paceUpload)
		}
	}
	return t.buckets[id]
}

// closeBuckets closes the buckets of the streams for which gone is true.
func (t *tiering) closeBuckets(gone func(id [16]byte) bool) (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, b := range t.buckets {
		if !gone(id) {
			continue
		}
		delete(t.buckets, id)
		if b.Bucket != nil {
			err = errors.Join(err, b.Close())
		}
	}
	return err
}

// readOptions lets a reader of a stream see the records that are only in its bucket.
func (t *tiering) readOptions(st *stream.Stream) (o stream.ReadOptions) {
	if info := st.Info(); t.o.Tier != nil {
		o.Remote = t.bucketOf(info.ID, info.Dir).Bucket
	}
	return o
}

func (t *tiered) update(f func(*stream.TierStats)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f(&t.stats)
}

// inOrder passes on the result of an operation that succeeds only if the cluster may write to the bucket.
func (t *tiered) inOrder(err error) error {
	if err == nil {
		t.update(func(s *stream.TierStats) { s.Fenced, s.Forked = false, false })
	}
	return err
}

// TierStats returns the figures of a stream's bucket without contacting it, or nil if the stream has none.
// EndSeq and Waiting follow the log, so that every node reports a lag. The others count this node's work.
func (n *Node) TierStats(name string) *stream.TierStats { return n.tiers.stats(name) }

func (t *tiering) stats(name string) *stream.TierStats {
	e := t.node.newest()
	if e == nil {
		return nil
	}
	l := e.catalog.find(name)
	if l == nil || l.tier.Settings == "" {
		return nil
	}
	b, s := t.bucketOf(l.id, e.store.Dir(name)), new(stream.TierStats)
	b.update(func(now *stream.TierStats) { *s = *now })
	s.EndSeq = stream.Seq(l.tier.Uploaded)
	s.SafeSeq = max(s.SafeSeq, s.EndSeq)
	if b.Bucket != nil {
		s.Requests = b.Requests()
		s.CacheBytes, s.Misses = b.Cached()
	}
	if h, ok := e.store.Next(l.number, l.tier.Uploaded); ok {
		s.Waiting = time.Now()
		if file, err := os.Stat(filepath.Join(e.store.Dir(name), segment.Name(h.First))); err == nil {
			s.Waiting = file.ModTime()
		}
	}
	return s
}

// noteFailure records that background work on a bucket failed.
func (t *tiering) noteFailure(ctx context.Context, b *tiered, name string, err error) {
	if ctx.Err() != nil || errors.Is(err, ErrNotLeader) || errors.Is(err, ErrUnknown) {
		return // the next leader continues
	}
	b.update(func(s *stream.TierStats) {
		s.Fenced = s.Fenced || errors.Is(err, tierapi.ErrFenced)
		s.Forked = s.Forked || errors.Is(err, tierapi.ErrForked)
		s.Failures++
	})
	t.o.Logger.Error("tier", "stream", name, "err", err)
}
