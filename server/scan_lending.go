package server

import (
	"context"
	"sync/atomic"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/parallel"
)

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
func (l *lender) watch(n *cluster.Node) { cluster.Internal(access.Key{}).OnAppend(n, l.noteAppend) }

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
