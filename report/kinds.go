package report

import (
	"context"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

const tradesHelp = `In a stream of a venue's order events, select the trades with --where 'kind in
["execute", "print"]'. Executions of hidden orders have the kind print.
In the shape execution, and where the stream states its kinds, only fills count,
without any flag.`

// takeFills prepares a query that takes each record for a trade. It leaves out the other events where the stream states
// their kinds, refuses the states of orders, and warns where it cannot tell. Call it before selection.
func (x *execution) takeFills(ctx context.Context) error {
	h := x.roles().Holds()
	x.takesFills = true
	switch {
	case x.holdsExecutions():
		return nil
	case h.FillKinds != nil:
		return x.checkCodes(ctx, query.Pred{}, roles.Kind)
	case h.IsStated && h.What == schema.HoldsFills:
		return nil
	case h.What != schema.HoldsOrders || mentions(x.args["where"], h.Fields...):
		x.noteMixedKinds(ctx)
		return nil
	}
	if !h.IsStated && !x.hasUnfilledOrders(ctx) {
		x.note("%s", h.Warning())
		return nil
	}
	selection := ""
	if len(h.Fields) > 0 {
		selection = "--where selects the fills by " + h.Fields[0] + " if they have records of their own; "
	}
	return invalid("the stream holds the states of orders, so one order would count as several fills; "+
		"ledgerctl orders lists them; %sif each record is a fill, state that: ledgerctl alter DIR --holds fills",
		selection)
}

// hasUnfilledOrders reports whether a status shows that some records with a quantity are fills, and that others are
// not. A sum of all is then wrong for certain.
func (x *execution) hasUnfilledOrders(ctx context.Context) bool {
	statuses := x.roles().Codes(roles.Status)
	entries := statuses
	entries.Values = slices.DeleteFunc(statuses.With(roles.StatusOpen), func(v roles.Value) bool {
		return strings.HasPrefix(roles.Fold(v.Text), "partial")
	})
	if len(entries.Values) == 0 || !x.hasField(x.qty) {
		return false
	}
	_, _, hasEntry := x.findLast(ctx, query.And(withCode(entries, roles.StatusOpen), query.Ne(x.qty, 0)), "ts")
	trades := statuses
	trades.Values = slices.DeleteFunc(statuses.With(roles.StatusOpen, roles.StatusFilled), func(v roles.Value) bool {
		return slices.Contains(entries.Values, v)
	})
	_, _, hasTrade := x.findLast(ctx, withCode(trades, roles.StatusOpen, roles.StatusFilled), "ts")
	return hasEntry && hasTrade
}

// isFill excludes the other events of a stream whose kinds tell them from fills.
func (x *execution) isFill() query.Pred {
	if kinds := x.roles().Holds().FillKinds; kinds != nil {
		return hasCode(x.roles(), roles.Kind, kinds...)
	}
	return query.And()
}

// onlyFills adds isFill to the condition of a query that takes fills, unless that chooses the kinds itself. Package
// query does so for executions.
func (x *execution) onlyFills(where query.Pred) query.Pred {
	if !x.takesFills || x.holdsExecutions() {
		return where
	}
	if x.roles().Holds().FillKinds == nil || mentions(x.args["where"], x.roles().Field(roles.Kind)) {
		return where
	}
	return query.And(where, x.isFill())
}

// noteMixedKinds warns if orders count as trades, or if hidden executions are left out.
func (x *execution) noteMixedKinds(ctx context.Context) {
	kind := x.roles().Field(roles.Kind)
	advice := "--where '" + kind + ` in ["execute", "print"]' takes a venue's trades, hidden ones included`
	where := x.args["where"]
	onlyExecute := strings.Contains(where, "execute") && !strings.Contains(where, "print") && !strings.Contains(where, "!")
	mayHave := func(p query.Pred) bool {
		if x.args.flag("follow") || !x.roles().Codes(roles.Kind).IsStandard {
			return true
		}
		_, _, found := x.findLast(ctx, p, "ts")
		return found
	}
	switch {
	case !x.hasField(kind):
	case !mentions(where, x.roles().Holds().Fields...):
		if mayHave(query.Not(hasCode(x.roles(), roles.Kind, shapes.Execute, shapes.Print))) {
			x.note("these are the prices of all kinds of records; %s", advice)
		}
	case onlyExecute && mayHave(hasCode(x.roles(), roles.Kind, shapes.Print)):
		x.note("the kind execute does not include hidden executions; %s", advice)
	}
}

// noteSummedOrders warns if aggregates add up the quantities of a stream that seems to hold the states of orders.
func (x *execution) noteSummedOrders() {
	selected := x.args["select"] + " " + x.args["having"]
	if !mentions(selected, x.qty) || !mentions(selected, "sum", "vwap", "notional") {
		return
	}
	h := x.roles().Holds()
	if h.Warning() != "" && !mentions(selected+" "+x.args["where"]+" "+x.args["by"], h.Fields...) {
		x.note("%s", h.Warning())
	}
}
