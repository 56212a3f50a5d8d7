package query

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/stream"
)

var workerPool = sync.Pool{New: func() any { return newWorker() }}

// execute scans the parts of all snapshots and returns the groups.
func (q *Query) execute(ctx context.Context, p *plan) (*groups, Stats, error) {
	if p.hasHomes && len(p.keys) == 0 { // a group is all there is
		return nil, Stats{}, errSpread
	}
	e := &execution{ctx: ctx, q: q, p: p, reserved: 1}
	scan := e.byParts
	if p.division.shards > 0 {
		scan = e.joinShuffled
	}
	all, err := scan()
	if err == nil {
		err = mergeGroups(ctx, e.workers, all)
	}
	if e.workers > 1 && errors.Is(err, ErrMemory) {
		err = errParallel
	}
	if err != nil {
		return nil, Stats{}, err
	}
	g := all[0]
	g.workers = max(1, e.workers)
	stats, err := e.stats()
	if err == nil && p.width == 0 && g.len() == 0 {
		_, err = g.find(nil, 1)
	}
	return g, stats, err
}

// mergeGroups adds all groups to the first, in pairs.
func mergeGroups(ctx context.Context, workers int, all []*groups) error {
	for len(all) > 1 {
		if all[0].len() < windowComputed {
			workers = 1
		}
		kept, added := all[:len(all)-len(all)/2], all[len(all)-len(all)/2:]
		merge := func(_ parallel.Worker, i int) error { return kept[i].addAll(added[i]) }
		if err := parallel.Each(ctx, workers, len(added), merge); err != nil {
			return err
		}
		all = kept
	}
	return nil
}

// byParts returns the groups of each worker of a division by parts. All snapshots share one queue.
func (e *execution) byParts() (all []*groups, _ error) {
	first := e.hire()
	e.parts = first.parts[:0]
	defer func() {
		first.parts = e.parts
		for _, w := range e.crew {
			w.finish()
		}
		releaseHelpers(e.p.mem, e.reserved)
	}()
	for i := range e.q.snapshots() {
		if err := e.queueSnapshot(first, i); err != nil {
			return nil, err
		}
	}
	if err := e.runAll(); err != nil {
		return nil, err
	}
	for _, w := range e.crew {
		all = append(all, w.groups)
	}
	return all, nil
}

// queueSnapshot lists the parts of a snapshot, and scans those that cannot wait for the next one.
func (e *execution) queueSnapshot(first *worker, snapshot int) error {
	if e.p.mergesJoin() {
		first.hash.join = e.p.join.start(e.ctx, e.p.mem)
		defer first.hash.join.close()
	}
	err := e.listSnapshot(first, snapshot, func() error {
		if e.p.mergesJoin() || len(e.parts) >= listRuns/2 {
			return e.runAll()
		}
		return nil
	})
	if err == nil && e.p.mergesJoin() {
		err = first.hash.join.drain()
	}
	return err
}

// hire adds a worker to the crew.
func (e *execution) hire() *worker {
	w := workerPool.Get().(*worker)
	w.reset(e.ctx, e.p)
	w.hash.worker = len(e.crew)
	if e.p.join != nil && !e.p.mergesJoin() {
		w.hash.join = e.p.join.newJoiner(e.p.mem)
	}
	e.crew = append(e.crew, w)
	return w
}

// runAll scans the listed parts, and empties the list.
func (e *execution) runAll() error {
	e.next.Store(0)
	e.asked, e.records = 0, recordsIn(e.parts)
	if wanted := e.q.workersFor(e.parts); wanted > len(e.crew) && !e.p.mergesJoin() {
		releaseHelpers(e.p.mem, e.reserved)
		e.reserved = reserveHelpers(e.p.mem, wanted)
	}
	for len(e.crew) < e.reserved {
		e.hire()
	}
	e.workers = len(e.crew)
	if e.workers == 1 {
		e.run(e.crew[0])
	} else {
		_ = parallel.Each(e.q.sparing(e.ctx), e.workers, e.workers, func(turn parallel.Worker, i int) error {
			e.crew[i].turn = turn
			e.run(e.crew[i])
			return nil // e has the error
		})
	}
	clear(e.parts)
	e.parts = e.parts[:0]
	return e.err
}

// An execution is one run of a query, shared by its workers.
type execution struct {
	ctx       context.Context
	q         *Query
	p         *plan
	pinned    bool      // each snapshot has its own range of numbers, as in Rows
	crew      []*worker // of a division by parts
	listed    int       // parts of the range
	parts     []part    // that headers don't rule out
	records   int       // in those parts
	workers   int
	reserved  int // workers whose buffers are charged
	next      atomic.Int64
	read      atomic.Int64
	unmatched atomic.Int64

	isOfPeriod bool // other periods may scan the same parts, so the parts are counted at the end

	slow atomic.Int32 // how many parts in a row took so long that their columns may come from disk

	mu      sync.Mutex
	asked   int // parts below have been asked for, or were never worth it
	missing []snapshotGap
	err     error
	errAt   int // the part that err is of
}

// A snapshotGap is a range that is gone from one of the snapshots.
type snapshotGap struct {
	*stream.DroppedError
	snapshot int
}

// listSnapshot adds the parts of a snapshot to e.parts, and calls listed after each of its listRanges.
func (e *execution) listSnapshot(w *worker, snapshot int, listed func() error) (err error) {
	q, p := e.q.of(snapshot), e.p
	if e.pinned {
		if p, err = q.recordPlan(); err != nil {
			return err
		}
	}
	if p.where == never {
		return nil
	}
	from, to := p.seqs()
	if snapshot < len(q.env.pins) { // the plan of several snapshots has one condition for all
		to = max(from, min(to, uint64(q.env.pins[snapshot])))
	}
	if err := q.begin(from, to); err != nil {
		return err
	}
	for from, to := range listRanges(q.v, max(from, uint64(q.v.Oldest())), to, false) {
		if err := e.list(w, snapshot, from, to); err != nil {
			return err
		}
		if err := listed(); err != nil {
			return err
		}
	}
	return nil
}

// list adds the parts of a range to e.parts.
func (e *execution) list(w *worker, snapshot int, from, to uint64) error {
	q, start := e.q.of(snapshot), len(e.parts)
	first, last := e.p.where.times()
	lookup := indexLookup(q.v, e.p.where)
	wanted := func(p stream.Part) bool { return w.enter(new(partOf(p))) }
	listed := streamAPI.Snapshots().PartsWhere(q.v, stream.Seq(from), stream.Seq(to),
		index.Filter{First: first, Last: last, Lookup: lookup, Passed: &e.listed}, wanted)
	for p, err := range listed {
		if err != nil {
			if err := e.miss(within(err, from, to), snapshot); err != nil {
				return err
			}
			continue
		}
		e.listed++
		e.parts = append(e.parts, partOf(p))
		if last := len(e.parts) - 1; w.ruledOut(&e.parts[last]) {
			e.parts[last].Skip()
			e.parts = e.parts[:last]
		}
	}
	added := q.edits[q.v].apply(q.s, e.parts[start:], from, to)
	e.listed += start + len(added) - len(e.parts)
	for i := range added {
		added[i].snapshot = uint32(snapshot)
	}
	if e.p.skipsByRank() {
		e.p.ranking.arrange(&w.cursor, added)
	}
	e.parts = append(e.parts[:start], added...)
	return nil
}

// miss notes a range that is gone; every other error comes back.
func (e *execution) miss(err error, snapshot int) error {
	d, ok := errors.AsType[*stream.DroppedError](err)
	if !ok {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.missing = append(e.missing, snapshotGap{d, snapshot})
	return nil
}

// stats returns what was read. It reports what was gone, by snapshot and number.
func (e *execution) stats() (Stats, error) {
	read := int(e.read.Load())
	stats := Stats{Read: read, Skipped: e.listed - read, Unmatched: e.unmatched.Load()}
	slices.SortFunc(e.missing, func(a, b snapshotGap) int {
		return cmp.Or(cmp.Compare(a.snapshot, b.snapshot), cmp.Compare(a.From, b.From))
	})
	for _, gap := range e.missing {
		q := e.q.of(gap.snapshot)
		if err := q.miss(gap.DroppedError); err != nil {
			return Stats{}, err
		}
		stats.Missing = append(stats.Missing, *q.placed(gap.DroppedError))
	}
	return stats, nil
}

// run takes part after part until none is left or one failed.
func (e *execution) run(w *worker) {
	for {
		w.turn.Yield()
		i := int(e.next.Add(1) - 1)
		if i >= len(e.parts) {
			break
		}
		w.hash.watcher = nil
		if e.p.watchesKeys && e.workers > 1 && i < len(e.parts)/watchedPart {
			w.hash.watcher = e
			w.hash.scanned += e.parts[i].Len()
		}
		err := w.turnTo(e.q, e.parts[i].snapshot)
		if err == nil {
			err = e.part(w, i)
		}
		if err != nil {
			e.fail(err, i)
			return
		}
	}
	if j := w.hash.join; j != nil {
		e.unmatched.Add(j.unmatched)
		j.unmatched = 0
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
	timed := len(e.parts) > slowParts // else there is none to ask for ahead
	var began time.Time
	if timed {
		began = time.Now()
	}
	read, err := w.scan(&e.parts[i])
	if errors.Is(err, ErrIncomplete) { // a gap in the joined stream
		return err
	}
	if _, failure := e.parts[i].gapOf(err); failure != nil {
		return failure
	}
	if err != nil && w.collector != nil { // a shuffle would name only a piece of a gap
		return err
	}
	if err != nil {
		return e.miss(err, int(e.parts[i].snapshot))
	}
	if !read {
		if !e.isOfPeriod {
			e.parts[i].Skip()
		}
		return nil
	}
	if timed && e.parts[i].wasSlow(began) {
		e.slow.Add(1)
	} else if e.slow.Load() < slowParts {
		e.slow.Store(0)
	}
	if counted := e.parts[i].counted; counted == nil || !counted.Swap(true) {
		e.read.Add(1)
	}
	if !e.isOfPeriod {
		e.parts[i].Count()
	}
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
