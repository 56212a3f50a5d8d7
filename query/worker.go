package query

import (
	"context"
	"slices"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/exact"
)

// A worker scans parts, one after another, into groups of its own. Its memory is
// bounded by the size of a block and of a table, and by the number of groups; it
// is kept for the next query.
type worker struct {
	cursor
	p      *plan
	groups *groups     // nil unless it aggregates
	slots  []exact.Int // of a run
	steps  []step      // scratch
	key    []uint64
	hash   hashAggregation
	direct directAggregation
	turn   parallel.Worker // that runs it in a division by parts
	parts  []part          // of the query, for the worker that made the list

	collector *hand        // if not nil, it gets the records of the parts
	scanOpen  func() error // the method scanRecords, made once
}

func newWorker() *worker {
	w := &worker{}
	w.init()
	w.scanOpen = w.scanRecords
	w.hash.c = &w.cursor
	w.direct.c, w.direct.hash = &w.cursor, &w.hash
	return w
}

// reset gets a worker ready for a query.
func (w *worker) reset(ctx context.Context, p *plan) {
	w.p = p
	w.cursor.reset(ctx, p.s, p.where)
	w.turn, w.hash.worker, w.hash.known = parallel.Worker{}, 0, nil
	if p.known != nil {
		w.hash.known = p.known.table.Reader()
	}
	w.b.mid, w.b.midNulls, w.b.over = p.mid, p.midNulls, false
	if p.mem != nil {
		w.groups = newGroups(p)
	}
	w.hash.groups, w.direct.groups = w.groups, w.groups
	w.slots = append(w.slots[:0], p.init...)
	w.key = slices.Grow(w.key[:0], p.width)[:p.width]
	w.hash.reset(p)
	w.direct.reset(p)
}

// finish puts the worker back into the pool.
func (w *worker) finish() {
	w.direct.filled = false // an error may have left it so
	w.cursor.clear()
	w.p, w.hash.p, w.direct.p = nil, nil, nil
	clear(w.parts)
	w.turn, w.hash.known, w.hash.watcher, w.collector = parallel.Worker{}, nil, nil, nil
	w.groups, w.hash.groups, w.direct.groups, w.hash.join = nil, nil, nil, nil
	workerPool.Put(w)
}
