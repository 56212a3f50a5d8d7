package query

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/parallel"
	"example.com/ledger/stream"
)

var workerPool = sync.Pool{New: func() any { return newWorker() }}

// execute scans all parts and returns the groups.
func (q *Query) execute(ctx context.Context, p *plan) (*groups, Stats, error) {
	if p.division.byKeys() {
		return q.executeRanges(ctx, p)
	}
	return q.executeParts(ctx, p)
}

// executeRanges is execute for a division by keys that are not those of the groups.
func (q *Query) executeRanges(ctx context.Context, p *plan) (*groups, Stats, error) {
	type outcome struct {
		*groups
		Stats
	}
	all, err := inRanges(ctx, q, p.mem, p.division, func(ctx context.Context, one *Query) (o outcome, err error) {
		own := *p
		own.only = one.only
		if p.join != nil {
			if own.join, err = p.join.within(one.only); err != nil {
				return o, err
			}
		}
		o.groups, o.Stats, err = one.executeParts(ctx, &own)
		return o, err
	})
	if err != nil {
		return nil, Stats{}, err
	}
	first := all[0]
	for _, o := range all[1:] {
		if p.join != nil && !slices.Equal(o.p.join.gaps, first.p.join.gaps) {
			return nil, Stats{}, errChanged
		}
		first.Unmatched += o.Unmatched
		if err := first.addAll(o.groups); err != nil {
			return nil, Stats{}, err
		}
	}
	if p.join != nil {
		p.join.gaps, p.join.settled = first.p.join.gaps, first.p.join.settled
	}
	first.p, first.workers = p, len(all)
	return first.groups, first.Stats, nil
}

// executeParts is execute for one worker, or a division by parts.
func (q *Query) executeParts(ctx context.Context, p *plan) (*groups, Stats, error) {
	x := &execution{ctx: ctx, q: q, p: p, reserved: 1}
	first := workerPool.Get().(*worker)
	first.reset(ctx, p)
	workers := []*worker{first}
	defer func() {
		for _, w := range workers {
			w.finish()
		}
		releaseHelpers(p.mem, x.reserved)
	}()
	var stats Stats
	var from, to uint64
	var err error
	if p.where != never {
		from, to = p.seqs()
		if err := q.begin(from, to); err != nil {
			return nil, stats, err
		}
	}
	if p.join != nil {
		first.hash.join = p.join.start(ctx, p.mem)
		defer first.hash.join.close()
	}
	for from, to := range listRanges(q.v, max(from, uint64(q.v.Oldest())), to, false) {
		if err := x.list(q, first, from, to); err != nil {
			return nil, stats, err
		}
		if workers = x.runAll(q, workers); x.err != nil {
			break
		}
	}
	if j := first.hash.join; x.err == nil && j != nil {
		stats.Unmatched, x.err = j.unmatched, j.drain()
	}
	for i := 1; x.err == nil && i < len(workers); i++ {
		x.err = first.groups.addAll(workers[i].groups)
	}
	if x.workers > 1 && errors.Is(x.err, ErrMemory) {
		x.err = errParallel
	}
	if x.err != nil {
		return nil, stats, x.err
	}
	if stats.Missing, err = x.missed(q); err != nil {
		return nil, stats, err
	}
	stats.Read = int(x.read.Load())
	stats.Skipped = x.listed - stats.Read
	if p.width == 0 && first.groups.len() == 0 {
		_, err = first.groups.find(nil, 1)
	}
	return first.groups, stats, err
}

// runAll scans the listed parts. It returns the workers, to which it may add.
func (e *execution) runAll(q *Query, workers []*worker) []*worker {
	first := workers[0]
	e.next.Store(0)
	e.asked, e.records = 0, recordsIn(e.parts)
	if wanted := q.workersFor(e.parts); wanted > len(workers) {
		releaseHelpers(e.p.mem, e.reserved)
		e.reserved = reserveHelpers(e.p.mem, wanted)
	}
	for len(workers) < e.reserved {
		w := workerPool.Get().(*worker)
		w.reset(e.ctx, e.p)
		w.hash.worker = len(workers)
		workers = append(workers, w)
	}
	e.workers = len(workers)
	first.groups.workers = e.workers
	if e.workers == 1 {
		e.run(first)
		return workers
	}
	all := workers
	_ = parallel.Each(e.ctx, e.workers, e.workers, func(turn parallel.Worker, i int) error {
		all[i].turn = turn
		e.run(all[i])
		return nil // e has the error
	})
	return workers
}

// An execution is one run of a query, shared by its workers.
type execution struct {
	ctx      context.Context
	q        *Query
	p        *plan
	listed   int    // parts of the range
	parts    []part // that headers don't rule out
	records  int    // in those parts
	workers  int
	reserved int // workers whose buffers are charged
	next     atomic.Int64
	read     atomic.Int64

	slow atomic.Int32 // how many parts in a row took so long that their columns may come from disk

	mu      sync.Mutex
	asked   int // parts below have been asked for, or were never worth it
	missing []*stream.DroppedError
	err     error
	errAt   int // the part that err is of
}

// list makes the list of parts, in the memory of w.
func (e *execution) list(q *Query, w *worker, from, to uint64) error {
	if e.p.where == never {
		return nil
	}
	w.parts = w.parts[:0]
	first, last := e.p.where.times()
	lookup := indexLookup(q.v, e.p.where)
	wanted := func(p stream.Part) bool { return w.enter(new(partOf(p))) }
	listed := streamAPI.PartsWhere(q.v, stream.Seq(from), stream.Seq(to), first, last, lookup, &e.listed, wanted)
	for p, err := range listed {
		if err != nil {
			if err := e.miss(within(err, from, to)); err != nil {
				return err
			}
			continue
		}
		e.listed++
		w.parts = append(w.parts, partOf(p))
		if last := len(w.parts) - 1; w.ruledOut(&w.parts[last]) {
			w.tally(&w.parts[last], false)
			w.parts = w.parts[:last]
		}
	}
	stored := len(w.parts)
	w.parts = q.edits[q.v].apply(q.s, w.parts, from, to)
	e.listed += len(w.parts) - stored
	if e.p.skipsByRank() {
		e.p.ranking.arrange(&w.cursor, w.parts)
	}
	e.parts = w.parts
	return nil
}

// miss notes a range that is gone; every other error comes back.
func (e *execution) miss(err error) error {
	d, ok := errors.AsType[*stream.DroppedError](err)
	if !ok {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.missing = append(e.missing, d)
	return nil
}

// missed reports what was gone, by number, and returns it.
func (e *execution) missed(q *Query) ([]stream.DroppedError, error) {
	if len(e.missing) == 0 {
		return nil, nil
	}
	slices.SortFunc(e.missing, func(a, b *stream.DroppedError) int { return cmp.Compare(a.From, b.From) })
	var all []stream.DroppedError
	for _, d := range e.missing {
		if err := q.miss(d); err != nil {
			return nil, err
		}
		all = append(all, *q.placed(d))
	}
	return all, nil
}

// run takes part after part until none is left or one failed.
func (e *execution) run(w *worker) {
	for {
		w.turn.Yield()
		i := int(e.next.Add(1) - 1)
		if i >= len(e.parts) {
			break
		}
		if err := e.part(w, i); err != nil {
			e.fail(err, i)
			return
		}
		// Later on, starting again would cost more than merging.
		if e.p.watchesKeys && e.workers > 1 && i < len(e.parts)/2 && e.outgrows(w.groups) {
			e.fail(errManyKeys, i)
			return
		}
	}
	if err := w.direct.flush(); err != nil {
		e.fail(err, len(e.parts))
	}
}

// part scans one part.
func (e *execution) part(w *worker, i int) error {
	if err := e.ctx.Err(); err != nil {
		return err
	}
	if e.slow.Load() >= slowParts || e.parts[i].Remote() {
		e.askAhead(w, i)
	}
	w.approach(e.parts, i, e.p.cols)
	timed := len(e.parts) > slowParts // else there is none to ask for ahead
	var began time.Time
	if timed {
		began = time.Now()
	}
	read, err := w.scan(&e.parts[i])
	if errors.Is(err, ErrIncomplete) { // a gap in the joined stream
		return err
	}
	if err != nil {
		return e.miss(err)
	}
	if !read {
		w.tally(&e.parts[i], false)
		return nil
	}
	if timed && e.parts[i].wasSlow(began) {
		e.slow.Add(1)
	} else if e.slow.Load() < slowParts {
		e.slow.Store(0)
	}
	e.read.Add(1)
	w.tally(&e.parts[i], true)
	return nil
}

const (
	// slowPart and slowRecord are the time that a part takes at least if its columns come
	// from disk, and more than candles take from memory. To ask for columns ahead costs a
	// system call each, a tenth of the time of a part that is in memory.
	slowPart   = 200 * time.Microsecond
	slowRecord = 10 * time.Nanosecond
	// slowParts is how many of them in a row it takes to ask for the others ahead: one may
	// have waited for a processor.
	slowParts = 2
	// aheadParts and aheadRecords bound what is asked for ahead.
	aheadParts   = 16
	aheadRecords = 1 << 21
	// farParts and farBytes are the same for parts in a bucket: a request takes tens of
	// milliseconds there, and many go at a time.
	farParts = 256
	farBytes = 64 << 20
)

// wasSlow reports whether reading the part took so long that its columns may come from disk.
func (p *part) wasSlow(began time.Time) bool {
	return time.Since(began) > slowPart+time.Duration(p.Len())*slowRecord
}

// askAhead asks for the columns of the parts after part i, and for those of part i, too, where
// that saves waiting for one after the other.
func (e *execution) askAhead(w *worker, i int) {
	from := i + 1
	if e.parts[i].Remote() {
		from = i
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.asked = max(e.asked, from)
	records, bytes := 0, 0
	for k := from; k < len(e.parts); k++ {
		pt := &e.parts[k]
		records += pt.Len()
		bytes += pt.Len() * w.width(e.p.cols)
		over := k >= i+1+aheadParts || records > aheadRecords
		if pt.Remote() {
			over = k >= i+1+farParts || bytes > farBytes
		}
		if k > i+e.workers && over {
			return
		}
		if k >= e.asked {
			w.willNeed(pt, e.p.cols)
			e.asked = k + 1
		}
	}
}

// fail ends the execution. Of several errors that of the first part counts, so
// that it doesn't depend on who was faster.
func (e *execution) fail(err error, part int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.err == nil || part < e.errAt {
		e.err, e.errAt = err, part
	}
	e.next.Store(int64(len(e.parts)))
}
