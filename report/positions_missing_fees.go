package report

import (
	"context"
	"iter"
	"maps"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// noteMissingFees warns of the fees that FIX reports have stated, and that no fill has.
func (r *positionsRun) noteMissingFees(ctx context.Context, list iter.Seq[query.Position]) {
	if !r.args.has("fees") || !r.holdsExecutions() {
		return
	}
	slices.Sort(r.lostFees)
	if lost := slices.Compact(r.lostFees); len(lost) > 0 {
		r.note("copies or multileg summaries whose fee is left out, because their fills have another or are missing: %d, "+
			"such as record %d; if it is right, book the difference separately", len(lost), lost[len(lost)-1])
	}
	for _, field := range fieldName.FindAllString(r.args["fees"], -1) {
		r.noteOrderFees(ctx, field)
	}
	seen := map[string]bool{}
	for p := range list {
		symbol := r.names.symbol(p)
		entry := "(fix) unconverted|" + escapeEntry.Replace(symbol) + "|" + dayText(r.end.Day)
		if _, found := r.names.Number("session", entry); found && !seen[symbol] {
			seen[symbol] = true
			r.note("the fees of %.60q lack some that the import could not convert; book those separately", symbol)
		}
	}
}

// noteOrderFees warns of an order whose event states a higher fee than its fills. Most senders only repeat the total of
// the fills there, so it cannot simply be added.
func (r *positionsRun) noteOrderFees(ctx context.Context, field string) {
	isEvent := hasCode(r.roles(), roles.Kind, shapes.Memo, shapes.Cancel, shapes.Expire)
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
		r.note("orders with a report that has more in %s than their fills: %d, such as %.60q; only the fees of fills "+
			"count, so book the rest separately", field, len(filled), slices.Min(slices.Collect(maps.Keys(filled))))
	}
}

// An orderFee is the fee of one record of an order.
type orderFee struct {
	order   string
	size    int64 // without the sign
	ofTrade bool  // the record is a fill, or a memo whose fee a fill can take
}

// orderFees yields those of the readable records for which p holds, newest first.
func (r *positionsRun) orderFees(ctx context.Context, field string, p query.Pred) iter.Seq[orderFee] {
	const passedOn = shapes.FlagReplay | fixrecord.Charged
	role := func(name string) string { return roleName(r.view.Snapshots[0], r.roles().Field(name)) }
	kinds := r.roles().Codes(roles.Kind)
	q := r.from(r.view).Where(p).OnMissing(func(*stream.DroppedError) {}).Reverse()
	return func(yield func(orderFee) bool) {
		for rows, err := range q.Rows(ctx, role("order"), field, role("kind"), role("flags")) {
			if err != nil {
				continue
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
