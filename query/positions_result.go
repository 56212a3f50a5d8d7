package query

import (
	"iter"
	"maps"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/trading/lots"
)

// finish books what is pending, and returns the holdings by key.
func (a *accounts) finish(withLots bool) ([]uint32, error) {
	if err := a.flush(); err != nil {
		return nil, err
	}
	lotBytes := int64(0)
	if withLots {
		lotBytes = budget.Footprint[Lot]()
	}
	if err := a.holdings.Finish(lotBytes); err != nil {
		return nil, err
	}
	a.secondCurrency = map[uint64]bool{}
	for id := 0; a.names != nil && id < a.holdings.Keys().Len(); id++ {
		a.secondCurrency[a.holdings.Keys().Key(uint32(id))[1]] = true
	}
	return a.holdings.Keys().Sorted(nil)
}

// keepSecondCurrencies removes the other instruments from a.secondCurrency. It is no part of finish, because a caller's
// Dictionary need not be safe for several workers.
func (a *accounts) keepSecondCurrencies() {
	maps.DeleteFunc(a.secondCurrency, func(instrument uint64, _ bool) bool {
		symbol, _ := a.names.Text(a.symbolField, instrument)
		return !fixrecord.IsInSecondCurrency(symbol)
	})
}

// withSecondCurrencies sets Position.SecondCurrency in a list of positions that this run has not booked itself.
func (p *positionRun) withSecondCurrencies(list iter.Seq[Position]) iter.Seq[Position] {
	a := p.empty
	if a.names == nil {
		return list
	}
	a.secondCurrency = map[uint64]bool{}
	for code := range uint64(a.names.Len(a.symbolField)) {
		a.secondCurrency[code+1] = true
	}
	a.keepSecondCurrencies()
	return func(yield func(Position) bool) {
		for position := range list {
			if position.SecondCurrency = a.secondCurrency[position.Instrument]; !yield(position) {
				return
			}
		}
	}
}

func (a *accounts) positions(withLots bool) (iter.Seq[Position], error) {
	ids, err := a.finish(withLots)
	if err != nil {
		return nil, err
	}
	a.keepSecondCurrencies()
	return positionsOf(ids, withLots, func(id uint32) (*accounts, uint32) { return a, id }), nil
}

// positionsOf yields a position for each row. find returns its holding.
func positionsOf(rows []uint32, withLots bool, find func(row uint32) (*accounts, uint32)) iter.Seq[Position] {
	return func(yield func(Position) bool) {
		var owners [readAhead]*accounts
		var ids [readAhead]uint32
		for batch := range slices.Chunk(rows, readAhead) {
			for i, row := range batch {
				owners[i], ids[i] = find(row)
			}
			for i := range batch {
				owners[i].holdings.Prefetch(ids[i])
			}
			for i := range batch {
				if !yield(owners[i].position(ids[i], withLots)) {
					return
				}
			}
		}
	}
}

func (a *accounts) positionOf(account, instrument uint64, t lots.Totals) Position {
	return Position{
		Account: account, Instrument: instrument, Trades: t.Trades,
		Quantity: intValue(t.Quantity, a.qty),
		Cost:     intValue(t.Cost, a.px+a.qty),
		Realised: intValue(t.Realised, a.px+a.qty),
		Bought:   intValue(t.Bought, a.qty),
		Sold:     intValue(t.Sold, a.qty),
	}
}

func (a *accounts) position(id uint32, withLots bool) Position {
	key := a.holdings.Keys().Key(id)
	p := a.positionOf(key[0], key[1], a.holdings.TotalsOf(id))
	if withLots {
		for l := range a.holdings.LotsOf(id) {
			p.Lots = append(p.Lots, Lot{intValue(exact.Of(l.Px), a.px), intValue(exact.Of(l.Qty), a.qty)})
		}
	}
	if a.fees != nil {
		a.fees.complete(&p, a.holdings.FeesOf(id), a.px, a.qty)
	}
	p.SecondCurrency = a.secondCurrency[p.Instrument]
	return p
}

// readAhead is how many holdings are loaded into the cache together. In the order of their keys they lie scattered.
const readAhead = 32

// WholeValue returns a number without decimals, such as an account or an instrument, as a Value.
func WholeValue(n uint64) Value { return intValue(exact.Int{n}, 0) }
