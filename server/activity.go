package server

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/host"
)

// Activity is what the clients of a Registry ask of it, for its metrics.
type Activity struct {
	// Requests counts those of the wire protocol, and Refusals those that failed, by reason. A connection that is
	// refused counts as one of each.
	Requests uint64
	Refusals map[string]uint64

	// These are of all protocols. Lookups are the scans of producers, which have their own slots.
	ScansRunning, ScansWaiting     int
	LookupsRunning, LookupsWaiting int
}

// Activity returns the present counts.
func (r *Registry) Activity() Activity {
	var a Activity
	a.ScansRunning, a.ScansWaiting = r.scans.count()
	a.LookupsRunning, a.LookupsWaiting = r.lookups.count()
	r.traffic.mu.Lock()
	defer r.traffic.mu.Unlock()
	a.Requests, a.Refusals = r.traffic.requests.Load(), maps.Clone(r.traffic.refusals)
	return a
}

// traffic counts the requests of the wire protocol. The zero value is ready.
type traffic struct {
	requests atomic.Uint64

	mu       sync.Mutex
	refusals map[string]uint64
}

// noteFailure counts the error of a request, unless its client has given up.
func (t *traffic) noteFailure(err error) {
	if errors.Is(err, context.Canceled) {
		return
	}
	reason := wireReason(err)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.refusals == nil {
		t.refusals = make(map[string]uint64)
	}
	t.refusals[reason]++
}

// noteRefusedConnection counts a connection that the server ends with an error.
func (t *traffic) noteRefusedConnection(err error) {
	t.requests.Add(1)
	t.noteFailure(err)
}

// noteFailure counts the error of a request, unless the end of the connection has caused it.
func (c *conn) noteFailure(err error) {
	if err != nil && c.ctx.Err() == nil {
		c.server.registry.traffic.noteFailure(err)
	}
}

// firstFailure returns the error by which a request with these batches counts, or nil.
func firstFailure(batches []host.Batch) error {
	for i := range batches {
		if batches[i].Err != nil {
			return batches[i].Err
		}
	}
	return nil
}
