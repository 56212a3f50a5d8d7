package server

import (
	"context"
	"sync/atomic"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/parallel"
)

// A scan is granted a few workers, which leaves processors to appends and to the next scan. While there are neither, it
// borrows all processors. Its further workers pause at their next segment when an append or another scan arrives.

// appendsQuiet is how long after an append the processors stay reserved for the next one.
const appendsQuiet = 2 * time.Second

// A lender knows whether processors are idle. The zero value lends none.
type lender struct {
	processors int
	scans      atomic.Int64 // that have workers
	quietFrom  atomic.Int64 // as the time since clockStart
}

// clockStart makes times that follow the monotonic clock fit a word.
var clockStart = time.Now()

// noteAppend is on the path of every append. It seldom writes, so that processors do not contend for the word.
func (l *lender) noteAppend() {
	quiet := time.Since(clockStart) + appendsQuiet
	if quiet-time.Duration(l.quietFrom.Load()) > appendsQuiet/8 {
		l.quietFrom.Store(int64(quiet))
	}
}

// watch makes l give way to the appends that other nodes replicate, which pass no handler of this server.
func (l *lender) watch(n *cluster.Node) { cluster.Internal(access.Key{}).OnAppend(n, l.noteAppend) }

// workers returns how many workers of a scan may run now.
func (l *lender) workers(granted int) int {
	appending := time.Since(clockStart) < time.Duration(l.quietFrom.Load())
	if appending || l.scans.Load() > 1 {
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
