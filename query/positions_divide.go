package query

import (
	"context"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/budget"
	"example.com/ledger/stream"
)

// Holdings do not depend on each other, so workers divide the fills by their holdings' keys. A fill with a maker
// changes two holdings, which share only the instrument.

// divide returns the division of the fills. A limit on the positions needs them in one table.
func (p *positionRun) divide(ctx context.Context) division {
	if p.all.workersMax() == 1 || p.empty.limit < math.MaxInt32 {
		return division{}
	}
	var names []string
	if p.empty.maker < 0 {
		names = append(names, p.fields[3])
	}
	if p.empty.instrument >= 0 {
		names = append(names, p.fields[p.empty.instrument])
	}
	var d division
	for _, name := range names {
		c, err := lookupStored(p.q.s, name)
		if err != nil {
			return division{}
		}
		d.cols = append(d.cols, c.id)
	}
	selected, err := p.all.recordPlan()
	if err != nil {
		return division{}
	}
	d.workers = p.all.rangesFor(ctx, selected.where)
	if d.byKeys() && !p.all.rangesKeepOrder() {
		return division{}
	}
	return d
}

// A bookedRange is the outcome of one worker.
type bookedRange struct {
	accounts *accounts
	ids      []uint32 // of its holdings, by key
	times    selectedTimes
}

// bookRanges is bookAll for several workers. whole has the opening positions, and is not changed. Nothing is reported
// or kept unless it succeeds.
func (p *positionRun) bookRanges(ctx context.Context, d division, whole *accounts) (iter.Seq[Position], error) {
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
	list, err := own.mergeRanges(ctx, d, &scratch)
	if err != nil {
		limited.budget.Reset()
		return nil, err
	}
	for i := range gaps {
		p.all.missing(&gaps[i])
	}
	return list, nil
}

func (p *positionRun) mergeRanges(ctx context.Context, d division, whole *accounts) (iter.Seq[Position], error) {
	ranges, err := inRanges(ctx, p.all, p.q.budget, d, p.bookRange)
	if err != nil {
		return nil, err
	}
	times, total := noTimes, 0
	var lists []sortedIDs
	for i, r := range ranges {
		r.accounts.keepSecondCurrencies()
		times.include(r.times)
		total += len(r.ids)
		lists = append(lists, sortedIDs{source: i, table: r.accounts.keys, left: r.ids})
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
	order, err := budget.Make[[2]uint32](p.q.budget, total)
	if err != nil {
		return nil, err
	}
	order = order[:0]
	mergeByKey(lists, nil, func(source int, id uint32) { order = append(order, [2]uint32{uint32(source), id}) })
	return func(yield func(Position) bool) {
		for batch := range slices.Chunk(order, readAhead) {
			for _, at := range batch {
				ranges[at[0]].accounts.prefetch(at[1])
			}
			for _, at := range batch {
				if !yield(ranges[at[0]].accounts.position(at[1], p.o.Lots)) {
					return
				}
			}
		}
	}, nil
}

// bookRange books the fills of one worker's query.
func (p *positionRun) bookRange(ctx context.Context, one *Query) (r bookedRange, err error) {
	if r.accounts, err = p.newAccounts(); err != nil {
		return r, err
	}
	a := r.accounts
	a.helpers = one.only.workers - 1
	if r.times, err = p.bookStored(ctx, one, a); err != nil {
		return r, err
	}
	if r.ids, err = a.finish(p.o.Lots); err != nil {
		return r, err
	}
	if p.o.Opening != nil { // every worker has begun with all its holdings
		r.ids = slices.DeleteFunc(r.ids, func(id uint32) bool {
			key := a.keys.Key(id)
			sum := key[1]
			if a.maker < 0 {
				sum += key[0]
			}
			return !one.only.has(sum)
		})
	}
	return r, nil
}

// include adds the times of another range. How they interleave does not matter, because no holding is in both.
func (s *selectedTimes) include(other selectedTimes) {
	s.earliest, s.latest = min(s.earliest, other.earliest), max(s.latest, other.latest)
	s.unsorted = s.unsorted || other.unsorted
	s.tied = s.tied || other.tied
}
