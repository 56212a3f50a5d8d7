package server

import (
	"math/bits"
	"sync/atomic"
	"time"
)

const (
	syncLeast   = 25 * time.Microsecond // of a disk whose cache needs no flush
	syncBuckets = 18                    // each up to twice as long as the one before: 3.3 s
)

// SyncTimes count how long a stream's syncs took since the server opened it.
type SyncTimes struct {
	// Counts has the syncs that took at most SyncBound(i) and longer than that of the one
	// before; the last has all that took longer than every bound.
	Counts [syncBuckets + 1]uint64
	Total  time.Duration // of all
}

// SyncBound returns the longest time that SyncTimes.Counts[i] counts.
func SyncBound(i int) time.Duration { return syncLeast << i }

// syncTimes are SyncTimes that go on. The zero value is ready.
type syncTimes struct {
	counts [syncBuckets + 1]atomic.Uint64
	total  atomic.Int64
}

func (s *syncTimes) observe(took time.Duration) {
	i := bits.Len64(uint64(max(took-1, 0) / syncLeast))
	s.counts[min(i, syncBuckets)].Add(1)
	s.total.Add(int64(took))
}

// SyncTimes returns how long the stream's syncs took. It has none where another program
// owns the stream.
func (h *Handle) SyncTimes() SyncTimes { return h.entry.syncs.load() }

func (s *syncTimes) load() (t SyncTimes) {
	for i := range t.Counts {
		t.Counts[i] = s.counts[i].Load()
	}
	t.Total = time.Duration(s.total.Load())
	return t
}
