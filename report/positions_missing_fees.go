package report

import (
	"context"
	"iter"
	"maps"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// doubtMissingFees doubts the fees of the positions for which FIX reports have stated one that no fill has.
func (r *positionsRun) doubtMissingFees(ctx context.Context, list iter.Seq[query.Position]) {
	if !r.args.has("fees") || !r.holdsExecutions() {
		return
	}
	if len(r.lostFees) > 0 { // the summary of a multileg trade has another symbol than its fills
		stated, _, _ := query.FeeFields(r.schema, r.args["fees"])
		lost := query.And(query.In("seq", r.lostFees...), stated, query.Not(r.isFill()))
		r.withholdWhere(ctx, r.from(r.view).Where(lost), positionDoubt{Symbol: anyCode, Cells: feeCells,
			Reason: "record %d has a fee, and its fills have another or are missing"})
	}
	for _, field := range feeFields(r.args["fees"]) {
		r.doubtOrderFees(ctx, field)
	}
	for p := range list {
		if r.fixMemory.DoubtsFees(r.names.symbol(p), dayText(r.end.Day)) {
			r.withhold(positionDoubt{Account: anyCode, Symbol: p.Instrument, Cells: feeCells,
				Reason: doubt("the import could not convert or match some fees; " + fills.FIXRemedy(fixrecord.CauseFees))})
		}
	}
}

// doubtOrderFees finds the orders whose event states a higher fee than their fills. Most senders only repeat the total
// of the fills there, so it cannot simply be added.
func (r *positionsRun) doubtOrderFees(ctx context.Context, field string) {
	isEvent := fills.HasCode(r.roles(), roles.Kind, shapes.Memo, shapes.Cancel, shapes.Expire)
	lacking := map[string]int64{}
	for f := range r.orderFees(ctx, field, query.And(r.holds, isEvent, query.Ne(field, 0))) {
		if !f.ofTrade {
			lacking[f.order] = max(lacking[f.order], f.size)
		}
	}
	if len(lacking) == 0 {
		return
	}
	filled := map[string]bool{} // an order without fills may only repeat the commission that was asked for
	for f := range r.orderFees(ctx, field, query.Or(r.isFill(), query.Ne(field, 0))) {
		if !f.ofTrade || lacking[f.order] == 0 {
			continue
		}
		filled[f.order] = true
		lacking[f.order] -= f.size
		if lacking[f.order] <= 0 {
			delete(lacking, f.order)
			delete(filled, f.order)
		}
		if len(lacking) == 0 {
			break
		}
	}
	if len(filled) > 0 {
		ofOrders := query.In(r.roles().Field(roles.Order), slices.Collect(maps.Keys(filled))...)
		r.withholdWhere(ctx, r.countedFills(ofOrders), positionDoubt{Cells: feeCells,
			Reason: "the order of record %d has reported a higher fee than its fills"})
	}
}

// An orderFee is the fee of one record of an order.
type orderFee struct {
	order   string
	size    int64 // without the sign
	ofTrade bool  // the record is a fill, or a memo whose fee a fill can take
}

// orderFees yields those of the records for which p holds, newest first.
func (r *positionsRun) orderFees(ctx context.Context, field string, p query.Pred) iter.Seq[orderFee] {
	const passedOn = shapes.FlagReplay | fixrecord.Charged
	role := func(name string) string { return roleName(r.view.Snapshots[0], r.roles().Field(name)) }
	kinds := r.roles().Codes(roles.Kind)
	q := r.from(r.view).Where(p).OnMissing(func(*stream.DroppedError) {}).Reverse()
	return func(yield func(orderFee) bool) {
		for rows, err := range q.Rows(ctx, role("order"), field, role("kind"), role("flags")) {
			if err != nil {
				r.refuse(err)
				return
			}
			for i, fee := range rows.Bits(1) {
				ofTrade := kinds.Of(rows.Bits(2)[i]) == int64(shapes.Execute) || rows.Bits(3)[i]&passedOn != 0
				if !yield(orderFee{string(rows.AppendID(nil, i, 0)), max(fee, -fee), ofTrade}) {
					return
				}
			}
		}
	}
}
