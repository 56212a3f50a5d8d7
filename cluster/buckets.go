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

	"example.com/ledger/internal/tierapi"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var errNoArchiver = fmt.Errorf("%w: this node cannot reach buckets: set Options.Tier", stream.ErrOption)

// buckets holds what a node has open of its streams' buckets. It outlives engines, as snapshots do.
type buckets struct {
	mu   sync.Mutex
	byID map[[16]byte]*tiered
}

// A tiered is one stream's bucket, and this node's figures of it.
type tiered struct {
	tierapi.Bucket // nil without Options.Tier

	commands atomic.Uint64 // that have succeeded; each ends the workers' backoff
	files    tierapi.FileMark

	mu    sync.Mutex
	stats stream.TierStats
}

// bucketOf returns the bucket of a stream, whether or not one is set. It sends no request.
func (n *Node) bucketOf(id [16]byte, dir string) *tiered {
	b := &n.buckets
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.byID == nil {
		b.byID = make(map[[16]byte]*tiered)
	}
	if b.byID[id] == nil {
		b.byID[id] = new(tiered)
		if n.o.Tier != nil {
			b.byID[id].Bucket = n.o.Tier.Open(dir, n.id.Cluster, n.paceUpload)
		}
	}
	return b.byID[id]
}

// close closes the buckets of the streams for which gone is true.
func (b *buckets) close(gone func(id [16]byte) bool) (err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id, t := range b.byID {
		if !gone(id) {
			continue
		}
		if delete(b.byID, id); t.Bucket != nil {
			err = errors.Join(err, t.Close())
		}
	}
	return err
}

// readOptions lets a reader of a stream see the records that are only in its bucket.
func (n *Node) readOptions(st *stream.Stream) (o stream.ReadOptions) {
	if info := st.Info(); n.o.Tier != nil {
		o.Remote = n.bucketOf(info.ID, info.Dir).Bucket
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
func (n *Node) TierStats(name string) *stream.TierStats {
	e := n.newest()
	if e == nil {
		return nil
	}
	l := e.catalog.find(name)
	if l == nil || l.tier.Settings == "" {
		return nil
	}
	t, s := n.bucketOf(l.id, e.store.Dir(name)), new(stream.TierStats)
	t.update(func(now *stream.TierStats) { *s = *now })
	s.EndSeq = stream.Seq(l.tier.Uploaded)
	s.SafeSeq = max(s.SafeSeq, s.EndSeq)
	if t.Bucket != nil {
		s.Requests = t.Requests()
		s.CacheBytes, s.Misses = t.Cached()
	}
	if h, ok := e.store.Next(l.number, l.tier.Uploaded); ok {
		s.Waiting = time.Now()
		if file, err := os.Stat(filepath.Join(e.store.Dir(name), segment.Name(h.First))); err == nil {
			s.Waiting = file.ModTime()
		}
	}
	return s
}

// noteTier records that background work on a bucket failed.
func (n *Node) noteTier(ctx context.Context, t *tiered, name string, err error) {
	if ctx.Err() != nil || errors.Is(err, ErrNotLeader) || errors.Is(err, ErrUnknown) {
		return // the next leader continues
	}
	t.update(func(s *stream.TierStats) {
		s.Fenced = s.Fenced || errors.Is(err, tierapi.ErrFenced)
		s.Forked = s.Forked || errors.Is(err, tierapi.ErrForked)
		s.Failures++
	})
	n.o.Logger.Error("tier", "stream", name, "err", err)
}
