package report

import (
	"cmp"
	"iter"
	"maps"
	"math/big"
	"slices"

	"example.com/ledger/query"
)

// A day's columns do not depend on the opening. So two amounts are in no day's result: the revision of the opening's
// days by late records, and the profit of the skipped days between the opening and the day.

// A change is the difference between two stages of a position, in money.
type change struct{ quantity, realised, fees, net *big.Rat }

func (r *positionsRun) changeOf(p, was, now query.Position) change {
	between := func(from, to query.Value, worth *big.Rat) *big.Rat {
		n := new(big.Rat).Sub(amountOf(to), amountOf(from))
		return n.Mul(n, worth)
	}
	held := r.instruments.of(r.names.symbol(p))
	from, to := cmp.Or(was.Fees, &query.Fees{}), cmp.Or(now.Fees, &query.Fees{})
	c := change{quantity: between(was.Quantity, now.Quantity, big.NewRat(1, 1)),
		realised: between(was.Realised, now.Realised, held.worth), fees: between(from.Paid, to.Paid, held.feeWorth())}
	c.net = new(big.Rat).Sub(c.realised, between(from.Realised, to.Realised, held.feeWorth()))
	return c
}

// findChanges sets the revised and the skipped amounts.
func (r *positionsRun) findChanges(s stages) {
	if r.start == (cut{}) || !r.args.has("opening") {
		return
	}
	r.changed = map[positionKey]query.Position{}
	r.revised = r.compare(s.opened, s.revised, "earlier days have changed for")
	r.skipped = r.compare(s.revised, s.start, "fills between --opening and the period have changed")
}

// compare returns the changes between two stages. It notes them, unless they get columns.
func (r *positionsRun) compare(earlier, later []query.Position, what string) map[positionKey]change {
	was, now, changes := byKey(earlier), byKey(later), map[positionKey]change{}
	for _, p := range slices.SortedFunc(maps.Values(differences(earlier, later, identical)), comparePositions) {
		c := r.changeOf(p, was[keyOf(p)], now[keyOf(p)])
		changes[keyOf(p)], r.changed[keyOf(p)] = c, p
		text := "quantity by " + exactly(c.quantity, 0)
		if !p.SecondCurrency {
			text += ", realised by " + exactly(c.realised, 0)
		}
		if p.Fees != nil && !p.SecondCurrency {
			text += ", fees by " + exactly(c.fees, 0) + ", net_realised by " + exactly(c.net, 0)
		}
		if !r.args.flag("changes") {
			r.note("%s %s: %s", what, r.nameOf(p), text)
		}
	}
	return changes
}

// withChanged adds the changed positions that were flat throughout the day.
func (r *positionsRun) withChanged(list iter.Seq[query.Position]) iter.Seq[query.Position] {
	all := byKey(slices.Collect(list))
	for key, p := range r.changed {
		if _, isListed := all[key]; isListed {
			continue
		}
		quantity, money := difference(p.Quantity, p.Quantity), difference(p.Cost, p.Cost)
		p.Quantity, p.Bought, p.Sold, p.Cost, p.Realised = quantity, quantity, quantity, money, money
		if p.Trades, p.Lots = 0, nil; p.Fees != nil {
			p.Fees = &query.Fees{Paid: money, Open: money, Realised: money}
		}
		all[key] = p
	}
	return slices.Values(slices.SortedFunc(maps.Values(all), comparePositions))
}

// changeCells returns revised and skipped, and with fees the same net of those. Only a position's first lot has them.
func (r *positionsRun) changeCells(p query.Position, lot int, decimals uint8) (cells []string) {
	revised, skipped := r.revised[keyOf(p)], r.skipped[keyOf(p)]
	amounts := []*big.Rat{revised.realised, skipped.realised}
	if p.Fees != nil {
		amounts = append(amounts, revised.net, skipped.net)
	}
	for _, n := range amounts {
		switch {
		case n == nil || lot > 0:
			cells = append(cells, exactly(new(big.Rat), decimals))
		case p.SecondCurrency:
			cells = append(cells, "")
		default:
			cells = append(cells, exactly(n, decimals))
		}
	}
	return cells
}
