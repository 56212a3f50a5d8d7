package server

import (
	"context"
	"slices"
	"sync"
)

// Limits of scans, so that readers leave processors to the writer and to each
// other.
const (
	jobsByPrincipal = 2
	jobsWaiting     = 16
)

// jobs share a number of workers among scans.
type jobs struct {
	limit int // workers of all scans

	mu      sync.Mutex
	busy    int
	by      map[string]int // scans of a principal
	waiting []*waiter      // the longest first
}

type waiter struct {
	who     string
	running bool // it follows, or has had a slot before
	workers int
	ready   chan struct{} // closed when the scan may begin
}

func newJobs(limit int) *jobs { return &jobs{limit: limit, by: make(map[string]int)} }

// acquire waits until who may scan, and returns with how many workers. Call
// release when the scan has ended.
func (j *jobs) acquire(ctx context.Context, who string, running bool) (workers int, release func(), err error) {
	w := &waiter{who: who, running: running, ready: make(chan struct{})}
	j.mu.Lock()
	if !running && j.queued(who) >= jobsWaiting {
		j.mu.Unlock()
		return 0, nil, ErrScanQueue
	}
	j.waiting = append(j.waiting, w)
	j.grant()
	j.mu.Unlock()
	select {
	case <-w.ready:
		return w.workers, func() { j.end(w) }, nil
	case <-ctx.Done():
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if i := slices.Index(j.waiting, w); i >= 0 {
		j.waiting = slices.Delete(j.waiting, i, i+1)
	} else { // it was granted meanwhile
		j.free(w)
	}
	return 0, nil, ctx.Err()
}

// queued counts a principal's new requests that wait. Followers and other principals do not use up
// its queue. mu must be held.
func (j *jobs) queued(who string) (n int) {
	for _, w := range j.waiting {
		if w.who == who && !w.running {
			n++
		}
	}
	return n
}

func (j *jobs) end(w *waiter) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.free(w)
}

// free gives back what a scan had. mu must be held.
func (j *jobs) free(w *waiter) {
	j.busy -= w.workers
	if j.by[w.who]--; j.by[w.who] == 0 {
		delete(j.by, w.who)
	}
	j.grant()
}

// grant lets those begin that there are workers for: half of the free ones each, so
// that the next finds some. mu must be held.
func (j *jobs) grant() {
	for i := 0; i < len(j.waiting) && j.busy < j.limit; {
		w := j.waiting[i]
		if j.by[w.who] >= jobsByPrincipal {
			i++
			continue
		}
		w.workers = (j.limit - j.busy + 1) / 2
		j.busy += w.workers
		j.by[w.who]++
		j.waiting = slices.Delete(j.waiting, i, i+1)
		close(w.ready)
	}
}
