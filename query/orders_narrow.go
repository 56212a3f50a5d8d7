package query

import (
	"context"
	"slices"

	"example.com/ledger/internal/format/roles"
)

// A filter cannot be applied to the records before their replay, because a record may omit or change the account of
// its order. But an order that passes the filter has some record that does, a lead. So it is enough to replay the
// leads, and the records that are linked to them.

// leadsOf returns conditions of which each holds for some record of every order that passes a filter. The order must
// meet ofRow, and one of its records ofRecord. Its account and its symbol may come from two further records.
func (r *orderRun) leadsOf(ofRow, ofRecord *tree) []*tree {
	leads := []*tree{ofRow.on(r.columnsOf([]string{roles.Account})), ofRow.on(r.columnsOf([]string{roles.Symbol})),
		ofRecord}
	return slices.DeleteFunc(leads, func(t *tree) bool { return t == always })
}

// replayLeads returns a finished run that has all orders that may pass the filter, as a replay of all records would
// have them. It returns nil if that takes such a replay, which then also meets any error again.
func (r *orderRun) replayLeads(ctx context.Context) *orderRun {
	if len(r.leads) == 0 || r.isPrefiltered || !r.hasAllRecords() || r.o.Events != nil {
		return nil
	}
	l, ok := r.links()
	if !ok || r.mayHaveSigns(ctx) {
		return nil
	}
	for _, lead := range r.leads {
		if l.count(ctx, lead.pred()) > l.few() {
			continue
		}
		linked, err := l.toSelected(ctx, lead.pred(), l.few())
		if err != nil {
			continue
		}
		f, err := r.replayPicked(ctx, linked)
		if err != nil {
			return nil
		}
		if f.standsForAll(ctx, linked) {
			f.table.ForgetStrays()
			return f
		}
		f.mem.Reset()
	}
	return nil
}

// mayHaveSigns reports whether a quantity may be negative. A replay of all records refuses that, because the sign may
// mean a sale, and so must one of an account that only buys.
func (r *orderRun) mayHaveSigns(ctx context.Context) bool {
	for _, s := range []*orderSource{r.own, r.fills} {
		if s == nil || s.members[ofQuantity].Name == "" {
			continue
		}
		if isSigned, err := hasRecordIn(ctx, s.q, Lt(s.members[ofQuantity].Name, 0)); isSigned || err != nil {
			return true
		}
	}
	return false
}

// standsForAll reports whether the replay of some records has what a replay of all would print for their orders.
func (r *orderRun) standsForAll(ctx context.Context, linked picks) bool {
	if r.fills != nil { // otherwise no fill at all may have found its order, which the list must tell
		matched, _ := r.table.FillCounts()
		return matched > 0
	}
	if !r.IsReports || r.isUnordered {
		return true
	}
	// A report out of order, also in another account, makes a replay of all records go by time.
	times := noTimes
	err := r.upToEnd(r.q).pick(linked, 0).eachRows(ctx, []string{"ts"}, func(rows *Rows) error {
		times.observe(rows.Bits(0))
		return nil
	})
	return err == nil && !times.unsorted
}
