package query

import (
	"cmp"
	"context"
	"errors"
	"iter"

	"example.com/ledger/internal/trading/lots"
	"example.com/ledger/stream"
)

// Positions by FIFO without their lots can be computed in two passes that keep no queue: see lots.Rules.InTwoPasses.
// That takes less than half the time of booking each fill, if the scans are the smaller part of the work.

const (
	twoPassShardsMax   = 2 // more workers book the fills sooner than one that reads them twice
	twoPassSparsestOne = 8 // of so many records, at least one must be selected
)

// A firstPass adds the fills to accounts, or their sums.
type firstPass func(context.Context, *accounts) (selectedTimes, error)

// firstOfTwoPasses returns nil unless the positions need only totals and their cost, and two passes gain.
func (p *positionRun) firstOfTwoPasses(ctx context.Context, shards int) firstPass {
	q := p.all
	needsLots := p.o.Lots || p.o.Fee != "" || p.o.Opening != nil
	if p.o.Method != FIFO || needsLots || !p.isWhole() || q.storedRecords() < int64(q.share) {
		return nil
	}
	if p.allowsAggregate(ctx) {
		return p.bookAggregate
	}
	selected, err := q.recordPlan() // booking meets an error again
	if err != nil || shards > twoPassShardsMax {
		return nil
	}
	if q.expectedRecords(ctx, selected.where) < q.survey(selected.where).records/twoPassSparsestOne {
		return nil
	}
	return p.bookStored
}

// bookTwice is bookAll in two passes. It fails with lots.ErrNotSummed if only bookAll can do it.
func (p *positionRun) bookTwice(ctx context.Context, first firstPass) (iter.Seq[Position], error) {
	a := new(p.empty)
	a.rules.InTwoPasses = true
	a.holdings = lots.New(a.rules, a.mem)
	times, err := first(ctx, a)
	if err != nil {
		return nil, err
	}
	if err := a.flush(); err != nil {
		return nil, err
	}
	if p.o.ByTime {
		sorted, err := p.inTimeOrder(ctx, a, times)
		if err != nil {
			return nil, err
		}
		if sorted != a {
			return sorted.positions(false)
		}
	}
	if err := p.findCosts(ctx, a); err != nil {
		return nil, err
	}
	return a.positions(false)
}

// findCosts reads the fills from the newest on, until they cover each open quantity.
func (p *positionRun) findCosts(ctx context.Context, a *accounts) error {
	if err := a.holdings.Reverse(); err != nil || a.holdings.HasCosts() {
		return err
	}
	scan, err := new(*p.all).Reverse().rowScan(ctx, p.fieldsWithoutTime())
	if err != nil {
		return err
	}
	defer scan.w.finish()
	if a.maker < 0 {
		scan.narrow = a.withoutCosts(scan)
	}
	var booked error
	err = scan.run(func(rows *Rows, _ error) bool {
		if rows.Len() > 0 {
			booked = errors.Join(a.add(rows), a.flush())
		}
		return booked == nil && !a.holdings.HasCosts()
	})
	if err := cmp.Or(err, booked); err != nil || a.holdings.HasCosts() {
		return err
	}
	return errors.Join(ErrIncomplete, stream.ErrDropped) // the second pass has lacked records of the first
}

// withoutCosts returns a rowScan.narrow for the fills whose taker still lacks a cost. Busy positions find their cost
// among the newest fills, so the price, the quantity and the side of most older fills are never read.
func (a *accounts) withoutCosts(scan *rowScan) func(sel []uint32, n int) []uint32 {
	takers, instruments := make([]int64, rowsWindow), make([]int64, rowsWindow)
	kept := make([]uint32, rowsWindow)
	return func(sel []uint32, n int) []uint32 {
		if a.takerMask != 0 {
			scan.w.b.copyColumn(takers[:n], scan.out.ids[3], 0, sel)
		}
		if a.instrument >= 0 {
			scan.w.b.copyColumn(instruments[:n], scan.out.ids[a.instrument], 0, sel)
		}
		found := a.holdings.WithoutCosts(kept, asWords(takers[:n]), asWords(instruments[:n]))
		for i, k := range found {
			found[i] = uint32(selectedAt(sel, int(k)))
		}
		return found
	}
}
