package server

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/parallel"
)

// Limits of scans, so that readers leave processors to the writer and to each
// other.
const (
	jobsByPrincipal = 2
	jobsWaiting     = 16
	jobsAside       = 64 // new requests of a principal that wait for a bucket
)

// jobs share a number of workers among scans.
type jobs struct {
	limit    int // scans that run at once
	workers  int // of all scans
	queueMax int // new requests of a principal that wait
	idle     *lender

	timeLimit time.Duration // replaces scanTimeout in tests

	mu      sync.Mutex
	busy    int            // scans
	by      map[string]int // scans of a principal
	aside   map[string]int // scans of a principal that have given up their workers to wait for a bucket
	waiting []*waiter      // the longest first
}

type waiter struct {
	who          string
	running      bool          // it follows, or has had a slot before
	aside, ended bool          // under jobs.mu
	ready        chan struct{} // closed when the scan may begin
}

func newJobs(limit int) *jobs {
	return &jobs{limit: limit, workers: limit, queueMax: jobsWaiting, idle: new(lender),
		by: make(map[string]int), aside: make(map[string]int)}
}

// enter waits until who may scan. Call end when the scan has ended.
func (j *jobs) enter(ctx context.Context, who string, running bool) (*waiter, error) {
	w := &waiter{who: who, running: running, ready: make(chan struct{})}
	j.mu.Lock()
	if !running && j.queued(who) >= j.queueMax {
		j.mu.Unlock()
		return nil, ErrScanQueue
	}
	j.waiting = append(j.waiting, w)
	j.grant()
	j.mu.Unlock()
	select {
	case <-w.ready:
		return w, nil
	case <-ctx.Done():
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if i := slices.Index(j.waiting, w); i >= 0 {
		j.waiting = slices.Delete(j.waiting, i, i+1)
	} else { // it was granted meanwhile
		j.free(w)
	}
	return nil, ctx.Err()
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

// count returns how many scans have a slot, and how many wait for one.
func (j *jobs) count() (running, waiting int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.busy, len(j.waiting)
}

func (j *jobs) end(w *waiter) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.resume(w)
	w.ended = true
	j.free(w)
}

// stepAside gives the workers of a scan that waits for a bucket to others. It returns how many scans of its
// principal wait like that.
func (j *jobs) stepAside(w *waiter) int {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !w.ended {
		w.aside = true
		j.aside[w.who]++
		j.free(w)
	}
	return j.aside[w.who]
}

// stepBack ends stepAside. It does not wait for free workers, because the scan may hold what the others wait for.
// New scans wait instead, until there are no more than the limit.
func (j *jobs) stepBack(w *waiter) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.resume(w)
}

// resume is stepBack under mu.
func (j *jobs) resume(w *waiter) {
	if !w.aside {
		return
	}
	w.aside = false
	j.busy++
	j.idle.scans.Add(1)
	j.by[w.who]++
	if j.aside[w.who]--; j.aside[w.who] == 0 {
		delete(j.aside, w.who)
	}
}

// free gives back what a scan had. mu must be held.
func (j *jobs) free(w *waiter) {
	j.busy--
	j.idle.scans.Add(-1)
	if j.by[w.who]--; j.by[w.who] == 0 {
		delete(j.by, w.who)
	}
	j.grant()
}

// grant lets those begin that there are workers for. mu must be held.
func (j *jobs) grant() {
	for i := 0; i < len(j.waiting) && j.busy < j.limit; {
		w := j.waiting[i]
		if j.by[w.who] >= jobsByPrincipal {
			i++
			continue
		}
		j.busy++
		j.idle.scans.Add(1)
		j.by[w.who]++
		j.waiting = slices.Delete(j.waiting, i, i+1)
		close(w.ready)
	}
}

// share returns how many workers each scan may run now. It leaves one share for the next scan, so that one need not
// wait until the others pause.
func (j *jobs) share() int { return max(1, (j.workers+1)/(int(max(1, j.idle.scans.Load()))+1)) }

// A scan is granted a few workers, which leaves processors to appends and to the next scan. While there are neither, it
// borrows all processors. Its further workers pause at their next segment when an append or another scan arrives.

// A lender knows whether processors are idle. The zero value lends none.
type lender struct {
	processors int
	scans      atomic.Int64   // that have workers
	appends    parallel.Clock // also the unsynced ones, whose callers wait for the network
}

func (l *lender) noteAppend() { l.appends.Note(parallel.Now()) }

// watch makes l give way to the appends that other nodes replicate, which pass no handler of this server.
func (l *lender) watch(n *cluster.Node) { n.OnAppend(l.noteAppend) }

// workers returns how many workers of a scan may run now.
func (l *lender) workers(granted int) int {
	if l.appends.IsRecent() || l.scans.Load() > 1 {
		return granted
	}
	return max(granted, l.processors)
}

// lend returns the context and the number of workers for a scan that begins.
func (l *lender) lend(ctx context.Context, granted func() int) (context.Context, int) {
	limit := func() int { return l.workers(granted()) }
	return parallel.WithLimit(ctx, limit), limit()
}

// Background returns the context of work that has no scan slot, such as a verification. It gets one worker, and more
// while the processors are idle.
func (p *servedPart) Background(ctx context.Context) context.Context {
	idle := p.h.registry.scans.idle
	return parallel.WithLimit(ctx, func() int {
		if idle.scans.Load() > 0 {
			return 1
		}
		return idle.workers(1)
	})
}
