package query

import (
	"cmp"
	"context"
	"slices"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/stream"
)

// A join is shuffled by its keys: each shard merges its own records of both streams. A group can have records in every
// shard, so the groups are merged as those of parts are. Sets are shuffled even by one worker, because a plain scan
// reads the right side once for each left partition. A join with an index is divided by parts.

// mergesJoin reports whether the plan has a join that needs its records in the order of time.
func (p *plan) mergesJoin() bool { return p.join != nil && p.join.index == nil }

func (q *Query) joinsSets() bool { return q.join != nil && q.several != nil }

// divideJoin returns the division of a plan that mergesJoin.
func (q *Query) divideJoin(ctx context.Context, p *plan) division {
	var cols []int
	for _, key := range p.join.keys {
		cols = append(cols, key.left)
	}
	right := p.join.right
	right.workers, right.share = q.workers, q.share
	selected, err := right.recordPlan()
	if err != nil || selected.where == never {
		return division{}
	}
	workers := q.shufflersFor(ctx, p.where.beforeJoin())
	if p.join.listed > 0 { // an index would count all records of the segments that have one of the IDs
		workers = max(workers, q.shufflersOf(p.join.listed))
	} else {
		workers = max(workers, right.shufflersFor(ctx, selected.where))
	}
	d := shuffleAmong(workers, p.mem, cols)
	if slices.ContainsFunc(cols, func(col int) bool { return columnAt(p.s, col).kind.Size() == wordSize }) {
		d.shards = d.workers // IDs are many, which makes them even
	}
	if !p.groupsBy(cols) && slices.ContainsFunc(p.accumulators, accumulator.choosesRecord) {
		d = d.inOrder()
	}
	return q.joinPass(d, d.workers)
}

// groupsBy reports whether all records of a group agree in some columns.
func (p *plan) groupsBy(cols []int) bool {
	keys := p.keyIDs()
	return !slices.ContainsFunc(cols, func(col int) bool { return !slices.Contains(keys, col) })
}

// inOrder returns d with at most one shard, because only the records of one shard have an order.
func (d division) inOrder() division {
	d.shards = min(d.shards, 1)
	return d
}

// joinPass limits the workers of a join's division.
func (q *Query) joinPass(d division, workers int) division {
	d.workers = min(d.workers, workers)
	if d.workers <= 1 && !q.joinsSets() {
		return division{}
	}
	return d
}

func (x accumulator) choosesRecord() bool {
	return x.op == accFirst || x.op == accLast || x.op == accEarliest || x.op == accLatest
}

// addRight makes the right side the first input of a shuffle, so that it comes first among equal times.
func (j *joinPlan) addRight(x *shuffle, share int) (*shuffleInput, error) {
	var places []int
	var codes []translation
	for i, key := range j.keys {
		places, codes = append(places, 1+i), append(codes, key.codes)
	}
	var failure error
	right := j.right
	right.joined, right.share = true, share
	right.missing = func(d *stream.DroppedError) { failure = cmp.Or(failure, j.gap(*d)) }
	in, err := x.addRows(&right, j.fields, places)
	if err != nil {
		return nil, err
	}
	in.codes, in.scale, j.settled = codes, j.rightBy, true
	return in, x.failure(failure)
}

// joinShuffled returns the groups of a join that is shuffled. They belong to the shards if the order of records
// matters, or if no group is in two. Otherwise each worker has its own, which makes fewer to merge.
func (e *execution) joinShuffled() ([]*groups, error) {
	p, j := e.p, e.p.join
	tables := p.mem.Step()
	defer tables.Reset()
	x := newShuffle(e.q.sparing(e.ctx), p.division, tables)
	defer x.close()
	x.byTime = true
	right, err := j.addRight(x, e.q.share)
	if err != nil {
		return nil, err
	}
	where := p.where.afterJoin()
	left, err := x.add(e, x.cols, where.columns(slices.Clone(p.cols)))
	if err != nil {
		return nil, err
	}
	left.scale, left.offset = j.leftBy, j.offset
	var all []*groups
	var joiners []*joiner
	var latest []*keytable.Table
	for range max(x.shards, x.workers) {
		all, joiners = append(all, newGroups(p)), append(joiners, j.newJoiner(tables))
		latest = append(latest, keytable.NewShard(len(j.keys), make([]uint64, 2+j.values()), tables))
	}
	byShard := slices.ContainsFunc(p.accumulators, accumulator.choosesRecord) || p.groupsBy(x.cols)
	err = x.run(func(worker, shard int) error {
		h, m, g := left.hand(worker), joiners[worker], all[worker]
		if byShard {
			g = all[shard]
		}
		h.hash.join, m.latest = m, latest[shard]
		if err := m.turnTo(right.hand(worker), shard); err != nil {
			return err
		}
		if err := h.aggregate(g, where, shard, left.feeds...); err != nil {
			return err
		}
		if err := m.keepRest(); err != nil {
			return err
		}
		x.fit(m.latest)
		return nil
	})
	for i, m := range joiners {
		e.unmatched.Add(m.unmatched)
		latest[i].Free()
	}
	return all, err
}

// turnTo begins a merge with the due right records of a shard.
func (m *joiner) turnTo(right *hand, shard int) error {
	n, err := right.unpack(shard, right.in.feeds...)
	from := 0
	m.ended, m.shuffled = false, true
	m.pull = func() (*rightBatch, error, bool) {
		if from == n {
			return nil, nil, false
		}
		rows := right.rows(from, n)
		from += rows.Len()
		return &m.converted, m.convert(&m.converted, rows, m.latest), true
	}
	return err
}

// keepRest notes the right records that follow the last left one, for the next round.
func (m *joiner) keepRest() (err error) {
	for ; !m.ended && err == nil; err = m.refill() {
		for i := m.next; i < len(m.batch.times); i++ {
			m.batch.keep(i, m.latest.Rows()[len(m.keys):], m.latest.Stride())
		}
	}
	return err
}
