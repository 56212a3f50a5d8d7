package report

import (
	"context"
	"fmt"
	"strings"

	"example.com/ledger/query"
)

// checkLastFills is takeFills for a program's execution reports. It compares each fill with its order's total, so that
// a repeated report counts once and a bust voids its fill. It warns of the orders that still disagree.
func (x *execution) checkLastFills(ctx context.Context) {
	mode := amendmentModes[x.args["amendments"]]
	if mode == query.IgnoreAmendments || x.args.flag("follow") || x.amends(mode, x.view.Snapshots[0]) {
		x.noteExcessFills(ctx)
		return
	}
	memory := x.memory.Step()
	defer memory.Reset()
	from, to := x.bounds()
	q := x.from(x.view).Within(memory).Where(x.guarded(ctx).records)
	if from > 0 {
		q.Where(query.Ge("seq", from))
	}
	check, err := queries.CheckReports(ctx, q, to)
	if err != nil {
		x.note("the fills count as they are stored, "+
			"because they cannot be compared with the totals of their orders: %s", bare(err))
		memory.Reset()
		x.noteExcessFills(ctx)
		return
	}
	x.editReports = check.Apply
	x.noteWithOrders("some fills missing: the result lacks them; the total has grown by more than the stored fills",
		check.Lacking)
	x.noteWithOrders("more fills than reported: all count, although they add up to more than the total",
		check.Exceeding)
	x.noteWithOrders("a bust is left out, because its fill is not stored", check.Unmatched)
	x.noteWithOrders("equal fills count once, although they may be of two orders with the same ID", check.Reused)
}

// noteExcessFills is the check for a query that takes the fills as they are stored.
func (x *execution) noteExcessFills(ctx context.Context) {
	if x.exceedsTotals(ctx, x.guarded(ctx).records) {
		x.note("an order's fills add up to more than its total, and a repeated report counts twice here; %s", seeFilled)
	}
}

// noteNegativeFills warns of the fills that candles and bars leave out. That warning replaces the warning of mixed
// signs, and a query that follows gives it once.
func (x *execution) noteNegativeFills(ctx context.Context) {
	if !x.takesLastFills || x.notedSigns {
		return
	}
	x.notedSigns = x.hasGroup(ctx, query.And(x.holds, query.Lt(x.qty, 0)), nil, "count() > 0")
	if x.notedSigns {
		x.note("the fills with a negative %s are left out", x.qty)
	}
}

// noteWithOrders gives a warning with the IDs of some orders, if there are any.
func (x *execution) noteWithOrders(warning string, ids []string) {
	const most = 10
	if len(ids) == 0 {
		return
	}
	var names []string
	for _, id := range ids[:min(len(ids), most)] {
		names = append(names, fmt.Sprintf("%q", id))
	}
	list := strings.Join(names, ", ")
	if len(ids) > most {
		list += fmt.Sprintf(" and %d more, which ledgerctl orders lists", len(ids)-most)
	}
	x.note("%s; see the order %s", warning, list)
}
