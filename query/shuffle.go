package query

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/stream"
)

// A shuffle reads each record once and passes it to the shard that its key's hash selects. It works in rounds, which
// bound its memory. First the workers take morsels, and copy the selected records of each into a parcel, ordered by
// shard. Then they take shards, and each shard gets its records from all parcels, in order. No key is in two shards,
// so their states need neither locks nor merging.
//
// If each worker read all keys instead, the work would grow with the workers. A shuffle that fails is repeated as a
// plain scan, so errors and the least budget do not depend on the number of workers.
type shuffle struct {
	division
	ctx    context.Context
	mem    *Budget
	inputs []*shuffleInput
	feeds  []*feed // of all inputs, in the order that breaks ties of time
	byTime bool    // shards get the records of all feeds merged by time, and not one feed after another
	atOnce bool    // there is one round, whose records can be unpacked repeatedly
	isLast bool    // of the rounds
	begun  int     // morsels
	growth float64 // see fit
}

const (
	// morselsPerShare makes a morsel's columns fit a core's own cache. morselMin is for tests, which lower the share.
	morselsPerShare = 8
	morselMin       = 100
	// morselsPerTask gives most segments to one worker, who maps and verifies them.
	morselsPerTask = 4
	// roundMin is the least number of morsels in a round of several workers, who wait for each other at its end.
	roundMin = 16
	// atOnceMax bounds the bytes that are read in a single round.
	atOnceMax = 512 << 20
	// morselsPerShard makes the table of such a shard fit a core's own cache.
	morselsPerShard = 2
)

// A shuffleInput is a query whose records are shuffled. A join has two.
type shuffleInput struct {
	*execution
	x             *shuffle
	cols          []int         // that shards get
	keys          []int         // among cols
	codes         []translation // of each key, if it is hashed as that of another stream; may be nil
	scale, offset int64         // turn its times into those that the inputs have in common
	feeds         []*feed
	hands         []*hand   // by worker; nil until it is needed
	spare         []*parcel // of earlier rounds
	buffers       *Budget
	slab          []uint64 // what is left of the last one, under mu
	pattern       Rows     // of hand.rows
}

// A feed is one snapshot of an input.
type feed struct {
	in      *shuffleInput
	unread  []morsel
	chosen  []*parcel // for the next round
	parcels []*parcel // that have records which are not passed on yet

	// Common times, if the shuffle is by time.
	reached  int64   // of the last record that was read
	expected float64 // the same after the morsels that are chosen for a round
	due      int64   // no unread record of any feed comes before those of this one up to here
	waits    bool    // those at exactly that time are not due
}

// A morsel is the consecutive parts that a worker reads at a time.
type morsel struct {
	from, to int
	records  int
	duration float64 // an estimate, from the headers
}

// newShuffle returns a shuffle without inputs, which must be closed.
func newShuffle(ctx context.Context, d division, mem *Budget) *shuffle {
	d.workers = reserveHelpers(mem, d.workers)
	return &shuffle{division: d, ctx: ctx, mem: mem}
}

func (x *shuffle) close() {
	for _, in := range x.inputs {
		for _, h := range in.hands {
			if h != nil {
				h.finish()
			}
		}
		in.buffers.Reset()
	}
	releaseHelpers(x.mem, x.workers)
	x.inputs, x.feeds, x.workers = nil, nil, 1
}

// add lists the parts of an input.
func (x *shuffle) add(e *execution, keys, cols []int) (*shuffleInput, error) {
	in := &shuffleInput{execution: e, x: x, keys: keys, scale: 1, hands: make([]*hand, x.workers)}
	in.buffers = x.mem.Step()
	x.inputs, e.workers = append(x.inputs, in), x.workers
	if x.byTime {
		in.cols = []int{colTime}
	}
	for _, col := range slices.Concat(keys, cols) {
		if col != midColumn(e.p.s) {
			in.cols = addColumn(in.cols, col)
		}
	}
	var pieces []part
	for i := range e.q.snapshots() {
		f := &feed{in: in, reached: math.MinInt64}
		in.feeds, x.feeds = append(in.feeds, f), append(x.feeds, f)
		err := e.listSnapshot(in.hand(0).worker, i, func() error {
			before := len(pieces)
			pieces, e.parts = f.cut(pieces, e.parts), e.parts[:0]
			return in.buffers.Reserve(int64(len(pieces)-before) * budget.Footprint[part]())
		})
		if err != nil {
			return nil, x.failure(err)
		}
	}
	e.parts = pieces
	return in, nil
}

// addRows is add for a caller that would otherwise read some fields with storedRows. keys are places among them. It
// reports the gaps.
func (x *shuffle) addRows(q *Query, fields []string, keys []int) (*shuffleInput, error) {
	s, err := q.rowScan(x.ctx, fields)
	if err != nil {
		return nil, x.failure(err)
	}
	s.w.finish()
	s.p.cols = s.out.ids
	var cols []int
	for _, field := range keys {
		cols = append(cols, s.out.ids[field])
	}
	in, err := x.add(&execution{ctx: x.ctx, q: q, p: s.p, pinned: true}, cols, s.out.ids)
	if err != nil {
		return nil, err
	}
	if q.several != nil && len(in.missing) > 0 { // a merge of rows reports them in the order of time
		return nil, errParallel
	}
	in.pattern = s.out
	_, err = in.stats()
	return in, x.failure(err)
}

func (q *Query) morselSize() int { return max(morselMin, q.share/morselsPerShare) }

// cut adds parts to the feed's morsels, and appends their pieces to a list.
func (f *feed) cut(pieces, parts []part) []part {
	size := f.in.q.morselSize()
	for _, whole := range parts {
		whole.counted = new(atomic.Bool)
		for first := whole.First; first < whole.End; first += stream.Seq(size) {
			p := whole.cut(first, min(whole.End, first+stream.Seq(size)))
			if n := len(f.unread); n == 0 || f.unread[n-1].records+p.Len() > size {
				f.unread = append(f.unread, morsel{from: len(pieces)})
			}
			pieces = append(pieces, p)
			m := &f.unread[len(f.unread)-1]
			m.to, m.records = len(pieces), m.records+p.Len()
			if p.sealed && f.in.x.byTime {
				m.duration += (float64(p.h.MaxTime) - float64(p.h.MinTime)) * float64(p.Len()) / float64(p.h.Count)
			}
		}
	}
	return pieces
}

// readAtOnce chooses a single round and small shards, if the records take at most a quarter of the budget. A worker
// then finishes one shard after another in the same table, which stays in its cache. That pays only for further passes,
// or if the tables would be as large as the records.
func (x *shuffle) readAtOnce() {
	in := x.inputs[0]
	records := recordsIn(in.parts)
	if bytes := int64(records) * int64(in.hand(0).width(in.cols)); bytes <= min(budget.Room(x.mem)/4, in.q.atOnce) {
		shards := max(shardsPerWorker*x.workers, records/(morselsPerShard*in.q.morselSize()))
		x.atOnce, x.shards = true, min(shards, shardsMax)
	}
}

// fit is called with a shard's table after each round. Once, it makes room for as many keys as the records so far
// suggest. Rows that stay unused cost no pages, whereas each doubling copies all rows to new ones.
func (x *shuffle) fit(t *keytable.Table) {
	keys := int64(float64(t.Len())*x.growth) + keytable.Batch
	if x.growth > 0 && keys*int64(t.Stride()*wordSize*x.shards) <= budget.Room(x.mem)/2 {
		t.Expect(int(keys))
	}
}

// noteProgress sets growth in the round that passes a tenth of the morsels.
func (x *shuffle) noteProgress(morsels int) {
	const sample, spare = 0.1, 1.1
	before := float64(x.begun)
	x.begun, x.growth = x.begun+morsels, 0
	all := float64(x.begun)
	for _, f := range x.feeds {
		all += float64(len(f.unread))
	}
	if !x.isLast && before < sample*all && float64(x.begun) >= sample*all {
		x.growth = spare * all / float64(x.begun)
	}
}

// stateOf returns the number of the state in which a worker keeps the keys of a shard.
func (x *shuffle) stateOf(worker, shard int) int {
	if x.atOnce {
		return worker
	}
	return shard
}

// run calls take for each shard in each round, of which there is at least one. It gets the shard's records from its
// worker's hand of each input.
func (x *shuffle) run(take func(worker, shard int) error) error {
	for !x.isLast {
		if err := x.read(x.nextRound()); err != nil {
			return x.failure(err)
		}
		if err := x.eachShard(take); err != nil {
			return err
		}
		for _, f := range x.feeds {
			for len(f.parcels) > 0 && f.parcels[0].isEmpty() {
				f.in.spare, f.parcels = append(f.in.spare, f.parcels[0]), f.parcels[1:]
			}
		}
	}
	return nil
}

func (x *shuffle) eachShard(task func(worker, shard int) error) error {
	return x.failure(parallel.Each(x.ctx, x.workers, x.shards, func(w parallel.Worker, shard int) error {
		return task(w.Index, shard)
	}))
}

// nextRound returns the parcels to fill next. It prefers the feeds that are behind in time, because the records of the
// others have to wait for them. A round may take an eighth of the budget.
func (x *shuffle) nextRound() (round []*parcel) {
	for _, f := range x.feeds {
		f.expected = float64(f.reached)
	}
	most := morselsPerTask
	if x.workers > 1 {
		most = max(roundMin, 2*x.workers)
	}
	for room := 1 + budget.Room(x.mem)/8; x.atOnce || (room > 0 && most > 0); {
		var next *feed
		for _, f := range x.feeds {
			if len(f.unread) > 0 && (next == nil || f.expected < next.expected) {
				next = f
			}
		}
		if next == nil {
			break
		}
		in, p := next.in, new(parcel)
		if n := len(in.spare); n > 0 {
			p, in.spare = in.spare[n-1], in.spare[:n-1]
		}
		p.feed, p.morsel, next.unread = next, next.unread[0], next.unread[1:]
		next.expected += p.duration * float64(in.scale)
		room -= int64(p.records * in.hand(0).width(in.cols))
		next.chosen = append(next.chosen, p)
		most--
	}
	for _, f := range x.feeds {
		round, f.chosen = append(round, f.chosen...), f.chosen[:0]
	}
	return round
}

// read fills the parcels of a round, and finds which records are due.
func (x *shuffle) read(round []*parcel) error {
	tasks := slices.Collect(slices.Chunk(round, min(max(1, len(round)/x.workers), morselsPerTask)))
	err := parallel.Each(x.ctx, x.workers, len(tasks), func(w parallel.Worker, task int) error {
		for _, p := range tasks[task] {
			if err := p.feed.in.hand(w.Index).pack(p); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, p := range round {
		f := p.feed
		f.parcels = append(f.parcels, p)
		if x.byTime && p.n > 0 {
			if p.earliest < f.reached {
				return errUnordered
			}
			f.reached = p.latest
		}
	}
	due, slowest := int64(math.MaxInt64), len(x.feeds)
	for i, f := range slices.Backward(x.feeds) {
		if len(f.unread) > 0 && f.reached <= due {
			due, slowest = f.reached, i
		}
	}
	for i, f := range x.feeds {
		f.due, f.waits = due, i > slowest
	}
	x.isLast = slowest == len(x.feeds)
	x.noteProgress(len(round))
	return nil
}

func (f *feed) isDue(common int64) bool { return common < f.due || (common == f.due && !f.waits) }

func (in *shuffleInput) commonTime(ts int64) int64 { return timemath.MulAdd(ts, in.scale, in.offset) }

// failure returns the error of the shuffle, given that of a step, which may be nil. Workers meet errors in another
// order than a plain scan, and need more memory. So the work is repeated by such a scan, whose outcome counts.
func (x *shuffle) failure(err error) error {
	if err == nil || errors.Is(err, errUnordered) || errors.Is(err, errSpread) {
		return err
	}
	return cmp.Or(x.ctx.Err(), errParallel)
}
