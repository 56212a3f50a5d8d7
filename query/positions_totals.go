package query

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/trading/lots"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Under FIFO, the open lots of a position are its newest trades of one side. So an aggregate can give its totals, and
// only the end of the history needs a loop. That is four times as fast as booking each fill, if positions are few.

// totalledMax is the most instruments for which the totals are taken that way.
const totalledMax = 1 << 12

// A totalledPosition is the position in one instrument.
type totalledPosition struct {
	lots.Totals
	paid    exact.Int
	lacking int64      // the open quantity that open does not cover yet, below 0 if short
	open    []lots.Lot // newest first
}

// takesTotals reports whether the fills are those of one account, and need nothing but a sum and their order.
func (p *positionRun) takesTotals(ctx context.Context, a *accounts) bool {
	q, px, qty := p.all, p.fields[0], p.fields[1]
	isOneAccount := a.takerMask == 0 && a.maker < 0 && !a.bySign && !a.isFeed
	isWhole := q.several == nil && p.o.Opening == nil && len(q.v.Dropped()) == 0 && q.v.Horizon() == 0
	isPlain := len(q.by) == 0 && !q.cuts() && a.fees == nil && !a.side.Field.Kind.IsID()
	if p.o.Method != FIFO || !isOneAccount || !isWhole || !isPlain || q.storedRecords() < int64(q.share) {
		return false
	}
	for _, field := range []string{px, qty} {
		m, _ := q.s.Member(field)
		if _, hasNull := q.nulls[field]; hasNull || (!m.Kind.Signed() && m.Kind.Size() == wordSize) {
			return false
		}
	}
	if isSigned, err := q.ungrouped().Where(Lt(qty, 0)).selectsAny(ctx); isSigned || err != nil {
		return false
	}
	if !p.o.ByTime {
		return true
	}
	isSorted, _ := TimesSorted(q.v) // false after an error, which booking meets again
	return isSorted
}

// bookTotals is bookStored for a run that takesTotals. Unless ok, a is unchanged, and booking meets any error again.
func (p *positionRun) bookTotals(ctx context.Context, a *accounts) (_ selectedTimes, ok bool, _ error) {
	fills := p.all.ungrouped().Where(Ne(p.fields[1], 0)).Complete()
	mem := a.mem.Step()
	defer mem.Reset()
	positions, ok := p.sumFills(ctx, fills, a)
	if !ok || p.findOpenLots(ctx, fills, a, positions, mem) != nil {
		return noTimes, false, nil
	}
	times, err := sortedTimesOf(ctx, p.all.ungrouped())
	if err != nil {
		return noTimes, false, err
	}
	for instrument, position := range positions {
		if position.Trades == 0 {
			continue
		}
		slices.Reverse(position.open)
		for _, lot := range position.open {
			position.Cost.AddProduct(lot.Px, int64(position.Quantity.Sign())*lot.Qty)
		}
		position.Realised = position.paid.Neg()
		position.Realised.Add(position.Cost)
		if _, _, err := a.holdings.Open(0, uint64(instrument), position.Totals, position.open); err != nil {
			return noTimes, false, err
		}
	}
	return times, true, nil
}

// sumFills returns the totals of the positions, by instrument.
func (p *positionRun) sumFills(ctx context.Context, fills *Query, a *accounts) (positions []totalledPosition, ok bool) {
	px, qty, keys := p.fields[0], p.fields[1], []string{p.fields[2]}
	if a.instrument >= 0 {
		keys = append(keys, p.fields[a.instrument])
		large := Not(Between(keys[1], 0, totalledMax-1))
		if isLarge, err := hasRecordIn(ctx, fills, large); isLarge || err != nil {
			return nil, false
		}
	}
	sums, err := new(*fills).By(keys...).Run(ctx, Count(), Sum(qty), Notional(px, qty))
	if err != nil {
		return nil, false
	}
	for row := range sums.Len() {
		stored, isKnown := sums.At(row, 0).Int64()
		instrument := int64(0)
		if isKnown && a.instrument >= 0 {
			instrument, isKnown = sums.At(row, 1).Int64()
		}
		if !isKnown || uint64(instrument) >= totalledMax {
			return nil, false
		}
		positions = append(positions, make([]totalledPosition, max(0, int(instrument)+1-len(positions)))...)
		trades, _ := sums.At(row, len(keys)).Int64()
		positions[instrument].add(a.side.Of(stored), trades, sums.At(row, len(keys)+1).num, sums.At(row, len(keys)+2).num)
	}
	for i := range positions {
		if positions[i].lacking, ok = positions[i].Quantity.Int64(); !ok || positions[i].lacking == math.MinInt64 {
			return nil, false
		}
	}
	return positions, true
}

// add adds the sums of the fills of one side. Those without a side do not count.
func (t *totalledPosition) add(side, trades int64, quantity, value exact.Int) {
	switch side {
	case int64(shapes.Buy):
		t.Bought.Add(quantity)
	case int64(shapes.Sell):
		t.Sold.Add(quantity)
		quantity, value = quantity.Neg(), value.Neg()
	default:
		return
	}
	t.Trades += trades
	t.Quantity.Add(quantity)
	t.paid.Add(value)
}

// findOpenLots reads the fills from the newest on, until they cover each open quantity.
func (p *positionRun) findOpenLots(ctx context.Context, fills *Query, a *accounts, positions []totalledPosition,
	mem *Budget) error {
	uncovered := 0
	for i := range positions {
		uncovered += int(bit(positions[i].lacking != 0))
	}
	for rows, err := range new(*fills).Reverse().storedRows(ctx, p.fields...) {
		if err != nil || uncovered == 0 {
			return err
		}
		px, qty, sides, instruments := rows.Bits(0), rows.Bits(1), a.side.read(rows), noValues[:]
		if a.instrument >= 0 {
			instruments = rows.Bits(a.instrument)
		}
		for i := range px {
			position, direction := &positions[instruments[i]], 1-2*sides[i]
			if uint64(sides[i]) > 1 || position.lacking*direction <= 0 {
				continue
			}
			lot := lots.Lot{Px: px[i], Qty: min(qty[i], position.lacking*direction)}
			if err := budget.Append(mem, &position.open, lot); err != nil {
				return err
			}
			position.lacking -= direction * lot.Qty
			uncovered -= int(bit(position.lacking == 0))
		}
	}
	if uncovered > 0 { // records were dropped meanwhile
		return stream.ErrDropped
	}
	return nil
}

// sortedTimesOf describes the times of the selected records, which are sorted. Some of them may be equal.
func sortedTimesOf(ctx context.Context, q *Query) (selectedTimes, error) {
	times := noTimes
	times.tied = true
	if err := new(*q).firstTime(ctx, &times.earliest); err != nil {
		return times, err
	}
	return times, q.Reverse().firstTime(ctx, &times.latest)
}
