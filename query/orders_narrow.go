package query

import (
	"context"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// A filter cannot be applied to execution reports before their replay, because a report may omit or change the account
// of its order. But an order that passes the filter has some record that does, a lead. Reports affect each other only
// through their IDs. So it is enough to replay the leads, and all records that a chain of equal IDs links to them.

const (
	// narrowShare is the inverse of the share of all records up to which such a replay is faster than that of all.
	narrowShare = 8
	// narrowSearchesMax limits the scans for further records. Each follows one more replacement or reuse of an ID.
	narrowSearchesMax = 4
)

// leadsOf returns conditions of which each holds for some record of every order that passes a filter. The order must
// meet ofRow, and one of its records ofRecord. Its account and its symbol may come from two further records.
func (r *orderRun) leadsOf(ofRow, ofRecord *tree) []*tree {
	leads := []*tree{ofRow.on(r.columnsOf([]string{roles.Account})), ofRow.on(r.columnsOf([]string{roles.Symbol})),
		ofRecord}
	return slices.DeleteFunc(leads, func(t *tree) bool { return t == always })
}

// replayLeads returns a run that has all orders that may pass the filter, as a replay of all records would have them.
// It returns nil if that takes such a replay, which then also meets any error again.
func (r *orderRun) replayLeads(ctx context.Context) *orderRun {
	hasGaps := slices.ContainsFunc(r.q.snapshots(), func(v *stream.Snapshot) bool { return len(v.Dropped()) > 0 })
	if len(r.leads) == 0 || hasGaps || r.opening != nil || r.o.Events != nil {
		return nil
	}
	// A sign may mean a sale. The replay of all records refuses that, also for an account that only buys.
	if isSigned, err := r.hasRecord(ctx, Lt(r.own.members[ofQuantity].Name, 0)); isSigned || err != nil {
		return nil
	}
	narrow, q := *r, *r.q
	q.budget = r.q.budget.Step()
	narrow.q = &q
	most := q.storedRecords() / narrowShare
	for _, lead := range r.leads {
		if f := narrow.replayLinked(ctx, lead.pred(), most); f != nil {
			return f
		}
		q.budget.Reset()
	}
	return nil
}

// replayLinked is replayLeads for one condition. It gives up if more than most records are linked.
func (r *orderRun) replayLinked(ctx context.Context, lead Pred, most int64) *orderRun {
	c, selected := orders.NewCandidates(), lead
	var f *orderRun
	var replayed recordCount
	for range narrowSearchesMax + 1 {
		found, err := r.countRecords(ctx, selected, most)
		if err != nil || found.n > most {
			return nil
		}
		if f != nil && found.n == replayed.n {
			// A report out of order, also in another account, makes a replay of all records go by time.
			isOrderKnown := found.isSorted || f.isUnordered
			if isOrderKnown && f.table.IsSelfContained() {
				return f
			}
			return nil
		}
		r.q.budget.Reset()
		attempt := *r // a replay that lacks records may find a disorder that the next does not
		f, err = attempt.pass(ctx, func(f *orderRun) error {
			f.own.q.Where(selected)
			return nil
		})
		if err != nil {
			return nil
		}
		f.table.AddAllNames(c)
		if f.mem.Reserve(int64(c.Len())*soughtBytes) != nil {
			return nil
		}
		selected, replayed = Or(lead, f.own.naming(c)), found
	}
	return nil
}

// A recordCount describes the records for which a condition holds.
type recordCount struct {
	n        int64
	isSorted bool // by ts
}

// countRecords stops after more than most records.
func (r *orderRun) countRecords(ctx context.Context, where Pred, most int64) (recordCount, error) {
	n, times := int64(0), noTimes
	for rows, err := range r.upToEnd(r.q).Where(where).storedRows(ctx, "ts") {
		if err != nil {
			return recordCount{}, err
		}
		times.observe(rows.Bits(0))
		n += int64(rows.Len())
		if n > most {
			break
		}
	}
	return recordCount{n: n, isSorted: !times.unsorted}, nil
}
