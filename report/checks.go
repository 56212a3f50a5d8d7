package report

import (
	"cmp"
	"context"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
)

// check examines a request and its stream before the query reads its records.
func (x *execution) check(ctx context.Context, d Definition) error {
	if d.takes != anyRecords {
		if x.own.IsDeclaredTable() {
			return invalid("the stream is declared to be a plain table, which has no trades or orders; if it has, give " +
				"--holds fills or --holds orders, or withdraw that: ledgerctl alter DIR --holds auto")
		}
		if err := cmp.Or(x.checkRetired(roles.Symbol), x.checkRivals()); err != nil {
			return err
		}
	}
	if d.takes == orderEvents {
		if err := x.own.CheckAmounts(x.orderAmounts()...); err != nil {
			return err
		}
	}
	if err := x.checkPeriod(ctx); err != nil {
		return err
	}
	if d.takes == anyRecords && x.mode() != query.ApplyAmendments {
		return nil
	}
	x.surround(x.source, x.view)
	if err := x.own.CheckExecutionKinds(); err != nil {
		return err
	}
	if d.takes == fillRecords {
		x.own.NoteAbsentFills(ctx)
	}
	return nil
}

// orderAmounts returns the fields with which a replay of orders calculates.
func (x *execution) orderAmounts() []string {
	r := x.roles()
	fields := []string{x.px, x.qty, r.Field(r.OfOrder(roles.Price)), r.Field(r.OfOrder(roles.Quantity))}
	if r.ReportsStates() {
		fields = append(fields, r.Field(roles.Filled), r.Field(roles.Leaves))
	}
	return fields
}
