package query

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/stream"
)

// Holdings do not depend on each other, so the fills are shuffled by their holdings' keys. A fill with a maker
// changes two holdings, which share only the instrument.

// divide returns the division of the fills. Its key has places among p.fields. A limit on the positions needs them in
// one table.
func (p *positionRun) divide(ctx context.Context) division {
	if p.all.workersMax() == 1 || p.empty.rules.Limit < math.MaxInt32 || p.all.wholeRange("positions") != nil {
		return division{}
	}
	var key []int
	if p.empty.maker < 0 && p.empty.takerMask != 0 {
		key = append(key, 3)
	}
	if p.empty.instrument >= 0 {
		key = append(key, p.empty.instrument)
	}
	selected, err := p.all.recordPlan()
	if err != nil {
		return division{}
	}
	return shuffleAmong(p.all.shufflersFor(ctx, selected.where), p.q.budget, key)
}

// A bookedShard is the outcome of one shard.
type bookedShard struct {
	accounts *accounts
	ids      []uint32 // of its holdings, by key
	times    selectedTimes
}

// bookShuffled is bookAll for several workers. whole has the opening positions, and is not changed. Nothing is reported
// or kept unless it succeeds.
func (p *positionRun) bookShuffled(ctx context.Context, d division, whole *accounts) (iter.Seq[Position], error) {
	own, all := *p, *p.all
	var gaps []stream.DroppedError
	if p.all.missing != nil {
		all.missing = func(gap *stream.DroppedError) { gaps = append(gaps, *gap) }
	}
	limited := *p.q
	limited.budget = p.q.budget.Step()
	own.q, own.all, own.empty.mem = &limited, &all, limited.budget
	scratch := *whole
	scratch.mem = limited.budget
	list, err := own.mergeShards(ctx, d, &scratch)
	if err != nil {
		limited.budget.Reset()
		return nil, err
	}
	for i := range gaps {
		p.all.missing(&gaps[i])
	}
	return list, nil
}

func (p *positionRun) mergeShards(ctx context.Context, d division, whole *accounts) (iter.Seq[Position], error) {
	shards, err := p.bookShards(ctx, d)
	if err != nil {
		return nil, err
	}
	times, total := noTimes, 0
	var lists []sortedIDs
	for _, r := range shards {
		r.accounts.keepSecondCurrencies()
		times.include(r.times)
		total += len(r.ids)
		lists = append(lists, sortedIDs{r.accounts.holdings.Keys(), r.ids})
	}
	if p.o.ByTime {
		sorted, err := p.inTimeOrder(ctx, whole, times)
		if err != nil {
			return nil, err
		}
		if sorted != whole {
			return sorted.positions(p.o.Lots)
		}
	}
	table, errTable := keytable.NewRows(2, []uint64{0}, total, p.q.budget) // the value has the shard and the id there
	order, err := budget.Make[uint32](p.q.budget, total)
	if err = cmp.Or(errTable, err); err != nil {
		return nil, err
	}
	err = sortedIDs{table, order}.fill(ctx, d.workers, lists, nil, func(to uint32, shard int, id uint32) {
		copy(table.Key(to), lists[shard].table.Key(id))
		table.Value(to)[0] = uint64(shard)<<32 | uint64(id)
	})
	return positionsOf(order, p.o.Lots, func(row uint32) (*accounts, uint32) {
		place := table.Value(row)[0]
		return shards[place>>32].accounts, uint32(place)
	}), err
}

// openShards returns shards with their own opening positions.
func (p *positionRun) openShards(x *shuffle) ([]bookedShard, error) {
	shardOfPosition := func(opened Position) int {
		var key uint64
		if p.empty.maker < 0 {
			key = opened.Account
		}
		if p.empty.instrument >= 0 {
			key = fold(key, opened.Instrument)
		}
		return int(shardOf(key, x.shards))
	}
	shards := make([]bookedShard, x.shards)
	return shards, x.eachShard(func(_, shard int) error {
		ofShard := func(yield func(Position) bool) {
			for opened := range p.o.Opening.All {
				if shardOfPosition(opened) == shard && !yield(opened) {
					return
				}
			}
		}
		own := *p
		own.o.Opening, own.empty.rules.Helpers = &Opening{more: ofShard}, x.shards-1
		a, err := own.newAccounts()
		shards[shard] = bookedShard{accounts: a, times: noTimes}
		return err
	})
}

func (p *positionRun) bookShards(ctx context.Context, d division) ([]bookedShard, error) {
	x := newShuffle(p.q.sparing(ctx), d, p.q.budget)
	defer x.close()
	fields := slices.Clone(p.fields)
	x.byTime = p.all.several != nil
	if x.byTime {
		fields = append(fields, "ts")
	}
	if p.memoFees != nil {
		fields = append(fields, "seq")
	}
	in, err := x.addRows(p.all, fields, d.cols)
	if err != nil {
		return nil, err
	}
	shards, err := p.openShards(x)
	if err != nil {
		return nil, err
	}
	return shards, x.run(func(worker, shard int) error {
		h, s := in.hand(worker), &shards[shard]
		err := h.eachRun(shard, in.feeds, func(from, to int) error { return p.bookRun(s, h, from, to) })
		if err == nil && x.isLast {
			s.ids, err = s.accounts.finish(p.o.Lots)
		}
		return err
	})
}

// bookRun adds to a shard some of the records that a hand shows.
func (p *positionRun) bookRun(s *bookedShard, h *hand, from, to int) (err error) {
	times := s.times // neighbouring shards share a cache line
	for ; from < to && err == nil; from += rowsWindow {
		rows := h.rows(from, to)
		if p.memoFees != nil {
			h.locateRows()
		}
		if p.o.ByTime {
			times.observe(rows.Bits(p.empty.time))
		}
		err = s.accounts.add(rows)
	}
	s.times = times
	return err
}

// include adds the times of another shard. How they interleave does not matter, because no holding is in both.
func (s *selectedTimes) include(other selectedTimes) {
	s.earliest, s.latest = min(s.earliest, other.earliest), max(s.latest, other.latest)
	s.unsorted = s.unsorted || other.unsorted
	s.tied = s.tied || other.tied
}
