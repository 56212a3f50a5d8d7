package report

import (
	"context"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

// checkSides refuses sides whose meaning is unknown, if the positions depend on them.
func (r *positionsRun) checkSides(ctx context.Context) error {
	if !r.hasField(r.side) {
		return nil
	}
	return r.own.CheckSides(ctx, query.And(r.holds, r.isFill()))
}

// checkSymbolNames refuses fills that differ in a field that is named like the symbol, and does not have that role.
func (r *positionsRun) checkSymbolNames(ctx context.Context) error {
	if r.hasField(r.sym) {
		return nil
	}
	var keys []string
	if r.taker != "" {
		keys = []string{r.taker}
	}
	field, err := r.own.MixedSymbol(ctx, query.And(r.holds, r.isFill()), keys)
	if err != nil || field == "" {
		return err
	}
	return invalid("no field is the symbol, so fills with a different %s would close each other; state it: "+
		"ledgerctl alter DIR --role symbol=%[1]s, or --role symbol= if there is none", field)
}

// doubtOddFills doubts the positions with a fill that lacks a known side, kind, quantity, price or multiplier.
func (r *positionsRun) doubtOddFills(ctx context.Context) {
	r.doubtMultiples(r.names.accountNames)
	isNull := func(field string) query.Pred { return query.Not(r.own.Known(field, query.And())) }
	isFill := query.And(r.isFill(), query.Not(r.own.Known(r.qty, query.Eq(r.qty, 0))))
	lacksSide, lacksPrice := query.Or(), isNull(r.px)
	if r.hasField(r.side) {
		lacksSide = query.Not(r.own.Known(r.side, fills.HasCode(r.roles(), roles.Side, shapes.Buy, shapes.Sell)))
	}
	if unpriced, ok := r.own.Unpriced(); ok {
		lacksPrice = query.Or(lacksPrice, unpriced)
	}
	// One search of the stored records is cheaper than the net queries, and usually finds none.
	isOdd := query.And(isFill, query.Or(lacksSide, isNull(r.qty), lacksPrice))
	if _, _, found := r.findLast(ctx, query.And(r.counted(), isOdd), "ts"); found {
		withhold := func(odd query.Pred, cells cellSet, reason doubt) {
			r.withholdWhere(ctx, r.countedFills(query.And(isFill, odd)), positionDoubt{Cells: cells, Reason: reason})
		}
		withhold(lacksSide, allCells, "the side of record %d is neither buy nor sell")
		withhold(isNull(r.qty), allCells, "record %d has no quantity")
		withhold(lacksPrice, moneyCells, "record %d has no price")
	}
	if kinds := r.own.Codes(roles.Kind); r.own.IsDeclared && r.own.KnowsFillKinds() && !kinds.IsStandard {
		q := r.from(r.view).Seqs(r.bounds()).Where(query.And(r.counted(), r.own.Sized(), fills.LacksWord(kinds)))
		r.withholdWhere(ctx, q, positionDoubt{Cells: allCells, Reason: "the stream does not list the kind of record %d"})
	}
}
