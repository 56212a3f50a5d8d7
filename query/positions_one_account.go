package query

import (
	"context"

	"example.com/ledger/internal/trading/lots"
	"example.com/ledger/shapes"
)

// One account has few positions, so an aggregate gives their totals in half the time of the first of two passes.

// aggregatedMax is the most instruments for which the totals are taken that way.
const aggregatedMax = 1 << 12

// allowsAggregate reports whether the fills are those of one account, and need nothing but a sum and their order.
func (p *positionRun) allowsAggregate(ctx context.Context) bool {
	q, a, px, qty := p.all, &p.empty, p.fields[0], p.fields[1]
	isOneAccount := a.takerMask == 0 && a.maker < 0 && !a.bySign && !a.isFeed
	if !isOneAccount || len(q.by) > 0 || q.cuts() || a.side.Field.Kind.IsID() {
		return false
	}
	for _, field := range []string{px, qty} {
		m, _ := q.s.Member(field)
		if _, hasNull := q.nulls[field]; hasNull || (!m.Kind.Signed() && m.Kind.Size() == wordSize) {
			return false
		}
	}
	unfit := Lt(qty, 0)
	if a.instrument >= 0 {
		unfit = Or(unfit, Not(Between(p.fields[a.instrument], 0, aggregatedMax-1)))
	}
	if hasUnfit, err := q.ungrouped().Where(unfit).selectsAny(ctx); hasUnfit || err != nil {
		return false
	}
	return !p.o.ByTime || p.hasSortedTimes()
}

// bookAggregate is bookStored in the first pass of a run that allowsAggregate.
func (p *positionRun) bookAggregate(ctx context.Context, a *accounts) (selectedTimes, error) {
	px, qty, keys := p.fields[0], p.fields[1], []string{p.fields[2]}
	if a.instrument >= 0 {
		keys = append(keys, p.fields[a.instrument])
	}
	fills := p.all.ungrouped().Where(Ne(qty, 0)).Complete()
	sums, err := fills.By(keys...).Run(ctx, Count(), Sum(qty), Notional(px, qty))
	if err != nil {
		return noTimes, lots.ErrNotSummed // booking meets any other error again
	}
	for row := range sums.Len() {
		stored, isKnown := sums.At(row, 0).Int64()
		instrument := int64(0)
		if isKnown && a.instrument >= 0 {
			instrument, isKnown = sums.At(row, 1).Int64()
		}
		quantity, fits := sums.At(row, len(keys)+1).num.Int64()
		if !isKnown || !fits {
			return noTimes, lots.ErrNotSummed
		}
		trades, _ := sums.At(row, len(keys)).Int64()
		paid := sums.At(row, len(keys)+2).num
		switch a.side.Of(stored) {
		case int64(shapes.Buy):
		case int64(shapes.Sell):
			quantity, paid = -quantity, paid.Neg()
		default:
			continue
		}
		if err := a.holdings.AddSum(0, uint64(instrument), trades, quantity, paid); err != nil {
			return noTimes, err
		}
	}
	return sortedTimesOf(ctx, p.all.ungrouped())
}
