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
type change struct{ realised, net *big.Rat }

func (r *positionsRun) changeOf(p, was, now query.Position) change {
	between := func(from, to query.Value, worth *big.Rat) *big.Rat {
		n := new(big.Rat).Sub(amountOf(to), amountOf(from))
		return n.Mul(n, worth)
	}
	held := r.instruments.of(r.names.symbol(p))
	from, to := cmp.Or(was.Fees, &query.Fees{}), cmp.Or(now.Fees, &query.Fees{})
	c := change{realised: between(was.Realised, now.Realised, held.worth)}
	c.net = new(big.Rat).Sub(c.realised, between(from.Realised, to.Realised, held.feeWorth()))
	return c
}

// findChanges sets the revised and the skipped amounts.
func (r *positionsRun) findChanges(s stages) {
	if r.start == (cut{}) || !r.args.has("opening") {
		return
	}
	r.changed = map[positionKey]query.Position{}
	r.revised = r.compare(s.opened, s.revised)
	r.skipped = r.compare(s.revised, s.start)
}

// compare returns the changes between two stages.
func (r *positionsRun) compare(earlier, later []query.Position) map[positionKey]change {
	was, now, changes := byKey(earlier), byKey(later), map[positionKey]change{}
	for _, p := range slices.SortedFunc(maps.Values(differences(earlier, later, identical)), comparePositions) {
		c := r.changeOf(p, was[keyOf(p)], now[keyOf(p)])
		changes[keyOf(p)], r.changed[keyOf(p)] = c, p
	}
	return changes
}

// hasChangedProfit reports whether some profit is revised or skipped.
func (r *positionsRun) hasChangedProfit() bool {
	for _, changes := range []map[positionKey]change{r.revised, r.skipped} {
		for _, c := range changes {
			if c.realised.Sign() != 0 || c.net.Sign() != 0 {
				return true
			}
		}
	}
	return false
}

// withChanged adds the changed positions that were flat throughout the day.
func (r *positionsRun) withChanged(list iter.Seq[query.Position]) iter.Seq[query.Position] {
	all := byKey(slices.Collect(list))
	for key := range r.changed {
		if _, isListed := all[key]; isListed {
			continue
		}
		all[key] = r.flatPosition(key)
	}
	return slices.Values(slices.SortedFunc(maps.Values(all), comparePositions))
}

// changeCells returns revised and skipped, and with fees the same net of those. Only a position's first lot has them.
func (r *positionsRun) changeCells(p query.Position, lot int, decimals uint8, empty cellSet) (cells []string) {
	revised, skipped := r.revised[keyOf(p)], r.skipped[keyOf(p)]
	amounts := []*big.Rat{revised.realised, skipped.realised}
	if p.Fees != nil {
		amounts = append(amounts, revised.net, skipped.net)
	}
	for i, n := range amounts {
		isNet := i >= 2
		switch {
		case empty&profitCells != 0, isNet && empty&feeCells != 0:
			cells = append(cells, "")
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
