package report

import (
	"context"

	"example.com/ledger/query"
)

// netsReports reports whether the stream holds a program's reports, and the query counts their fills by the totals.
func (x *execution) netsReports() bool {
	mode := amendmentModes[x.args["amendments"]]
	hasFlags := x.amends(mode, x.view.Snapshots[0])
	return x.roles().Holds().HasLastFill && mode != query.IgnoreAmendments && !hasFlags
}

// readFills finds the repeats and busts in a program's reports once, for all queries that execution.from returns. Call
// it before selection.
func (x *execution) readFills(ctx context.Context) (err error) {
	if !x.netsReports() {
		return nil
	}
	if x.args.flag("follow") { // each round has new snapshots, in which package query searches by itself
		x.editReports = func(*query.Query) {}
		return nil
	}
	x.editReports, err = x.from(x.view).Seqs(x.bounds()).Where(x.guarded(ctx).records).NetReports(ctx)
	return err
}

// fillDoubts returns the orders whose fills disagree with their totals, among those that a condition concerns. The
// condition need not select fills.
func (x *execution) fillDoubts(ctx context.Context, where query.Pred) ([]query.FillDoubt, error) {
	if x.args["amendments"] == "ignore" || (!x.holdsExecutions() && !x.netsReports()) {
		return nil, nil
	}
	return x.from(x.view).Seqs(x.bounds()).Where(where).FillDoubts(ctx)
}
