package report

import (
	"bytes"
	"context"
	"fmt"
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
	case h.What != schema.HoldsOrders:
		x.noteMixedKinds(ctx)
		return nil
	case h.HasLastFill && !x.repeatsFills(ctx):
		x.takesLastFills = true
		return nil
	}
	return x.checkStates(ctx, h)
}

// repeatsFills reports whether the last fills in the states of an order add up to more than it has filled. The state
// after a cancellation then still has the fill before it, or a state is stored twice.
func (x *execution) repeatsFills(ctx context.Context) bool {
	r := x.roles()
	keys := []string{r.Field(roles.Order), r.Field(roles.Symbol), r.Field(roles.Account), r.Field(roles.Side)}
	keys = slices.DeleteFunc(keys, func(field string) bool { return !x.hasField(field) })
	return x.hasGroup(ctx, query.Ne(x.qty, 0), keys, "sum("+x.qty+") > max("+r.Field(roles.Filled)+")")
}

// checkStates is takeFills for a stream that holds the states of orders, or may hold them.
func (x *execution) checkStates(ctx context.Context, h roles.Holding) error {
	where := x.condition(ctx)
	statuses := x.roles().Codes(roles.Status)
	if chosen := x.chosenBy(where, h.Fields...); chosen != nil {
		x.noteMixedKinds(ctx)
		byStatus := slices.Equal(chosen, []string{statuses.Field.Name})
		if byStatus && x.countsOrdersTwice(ctx, where) {
			x.note("the filter selects open orders too, and each of their records counts as a fill")
		} else if byStatus && x.omitsPartialFills(ctx, where) {
			x.note("the filter omits the states of partly filled orders; %s", seeFilled)
		}
		return nil
	}
	isCertain := h.IsStated && !mentions(x.args["where"], h.Fields...)
	if !isCertain && !x.countsOrdersTwice(ctx, where) {
		x.noteStatesAsFills(ctx, h)
		return nil
	}
	return invalid("the stream holds the states of orders, so one order would count as several fills; %s; "+
		"if each record is a fill, state that: ledgerctl alter DIR --holds fills", seeFilled)
}

const seeFilled = "ledgerctl orders lists what each has traded in the column filled"

// omitsPartialFills reports whether a filter of the status leaves out an open state that has a filled quantity.
func (x *execution) omitsPartialFills(ctx context.Context, where *query.Filter) bool {
	statuses, filled := x.roles().Codes(roles.Status), x.roles().Field(roles.Filled)
	omitted := statuses
	omitted.Values = slices.DeleteFunc(statuses.With(roles.StatusOpen), func(v roles.Value) bool {
		one := statuses
		one.Values = []roles.Value{v}
		return x.countPassing(where, one) > 0
	})
	_, _, found := x.findLast(ctx, query.And(withCode(omitted, roles.StatusOpen), query.Gt(filled, 0)), "ts")
	return found
}

// condition returns the argument where as a filter, before selection. It is nil if that names no field that tells
// fills from other records, or cannot be tested alone.
func (x *execution) condition(ctx context.Context) *query.Filter {
	return x.conditionOn(ctx, x.roles().Holds().Fields...)
}

// conditionOn is condition for a filter that names one of some fields.
func (x *execution) conditionOn(ctx context.Context, fields ...string) *query.Filter {
	if !mentions(x.args["where"], fields...) {
		return nil
	}
	scope, codes := x.scope(ctx)
	codes.allowUnknown, codes.onUnknown = true, nil
	_, f, _ := Condition{Where: x.args["where"]}.filter(scope.Schema, codes) // the query reports a mistake
	return f
}

// chosenBy returns those of some fields for which a filter lists the values that it wants. status == filled chooses
// the fills on purpose. status != cancelled lets all pass that its author has not thought of. where may be nil.
func (x *execution) chosenBy(where *query.Filter, fields ...string) (chosen []string) {
	unheardOf := bytes.Repeat([]byte{'~'}, x.schema.Width())
	for _, field := range fields {
		if !mentions(x.args["where"], field) {
			continue
		}
		if where == nil || !queries.MayHold(where, unheardOf, x.wordsOf(field)...) {
			chosen = append(chosen, field)
		}
	}
	return chosen
}

// wordsOf returns the stored fields of a field, of which an ID has several.
func (x *execution) wordsOf(field string) (names []string) {
	m, _ := x.schema.Member(field)
	for word := range m.Words {
		names = append(names, x.schema.Field(m.Index+word).Name)
	}
	return names
}

// ofFields returns the part of a filter that is about some fields. where may be nil.
func ofFields(where *query.Filter, fields ...string) (p query.Pred) {
	if where != nil {
		p, _, _ = queries.Split(where, fields...)
	}
	return p
}

// countsOrdersTwice reports whether a sum of the records that pass a filter is wrong for certain.
func (x *execution) countsOrdersTwice(ctx context.Context, where *query.Filter) bool {
	return (x.hasUnfilledOrders(ctx, where) && x.repeatsOrders(ctx, where)) || x.repeatsQuantities(ctx, where)
}

// repeatsQuantities reports whether the quantity is that of the order, and not of a fill: an order repeats it while its
// filled quantity grows from less, and none has filled more than its quantity.
func (x *execution) repeatsQuantities(ctx context.Context, where *query.Filter) bool {
	r := x.roles()
	order, hasOrder := x.schema.Member(r.Field(roles.Order))
	filled, hasFilled := x.schema.Member(r.Field(roles.Filled))
	if !hasOrder || !hasFilled || filled.Kind.Size() == 1 { // a byte only marks the order as complete
		return false
	}
	passes := query.And(hasID(order), query.Ne(x.qty, 0), ofFields(where, r.Field(roles.Status), filled.Name))
	hasOrderWith := func(condition string) bool {
		return x.hasGroup(ctx, passes, []string{order.Name}, fmt.Sprintf(condition, x.qty, filled.Name))
	}
	return hasOrderWith("min(%[1]s) == max(%[1]s) && min(%[2]s) < max(%[2]s) && min(%[2]s) < min(%[1]s)") &&
		!hasOrderWith("max(%[2]s) > max(%[1]s)")
}

// hasID returns the condition that a field names an order.
func hasID(order schema.Member) query.Pred {
	if order.Kind.IsID() {
		return query.Ne(order.Name, "")
	}
	return query.Ne(order.Name, 0)
}

// hasUnfilledOrders reports whether the status shows that some records with a quantity are fills, and that others are
// not. Only the statuses that pass the filter count.
func (x *execution) hasUnfilledOrders(ctx context.Context, where *query.Filter) bool {
	statuses := x.roles().Codes(roles.Status)
	passes := ofFields(where, statuses.Field.Name)
	entries := statuses
	entries.Values = slices.DeleteFunc(statuses.With(roles.StatusOpen), func(v roles.Value) bool {
		return strings.HasPrefix(roles.Fold(v.Text), "partial")
	})
	if len(entries.Values) == 0 || !x.hasField(x.qty) {
		return false
	}
	isEntry := query.And(withCode(entries, roles.StatusOpen), query.Ne(x.qty, 0))
	if statuses.IsStated && x.countPassing(where, entries) < len(entries.Values) {
		return false // the word open is for partial fills too, and the filter tells them apart
	}
	_, _, hasEntry := x.findLast(ctx, query.And(passes, isEntry), "ts")
	trades := statuses
	trades.Values = slices.DeleteFunc(statuses.With(roles.StatusOpen, roles.StatusFilled), func(v roles.Value) bool {
		return slices.Contains(entries.Values, v)
	})
	_, _, hasTrade := x.findLast(ctx, query.And(passes, withCode(trades, roles.StatusOpen, roles.StatusFilled)), "ts")
	return hasEntry && (hasTrade || statuses.IsStated)
}

// countPassing returns how many of some values a filter lets pass. where may be nil.
func (x *execution) countPassing(where *query.Filter, c roles.Codes) (n int) {
	rec := make([]byte, x.schema.Width())
	for _, v := range c.Values {
		c.Put(rec, v)
		if where == nil || queries.MayHold(where, rec, x.wordsOf(c.Field.Name)...) {
			n++
		}
	}
	return n
}

// repeatsOrders reports whether the ID of an order is in several records whose status passes the filter.
func (x *execution) repeatsOrders(ctx context.Context, where *query.Filter) bool {
	order, ok := x.schema.Member(x.roles().Field(roles.Order))
	if !ok {
		return false
	}
	passes := ofFields(where, x.roles().Field(roles.Status))
	return x.hasGroup(ctx, query.And(hasID(order), passes), []string{order.Name}, "count() > 1")
}

// noteStatesAsFills gives the warning of h, unless the text of its char fields is not about orders.
func (x *execution) noteStatesAsFills(ctx context.Context, h roles.Holding) {
	showsEvents := func(field string) bool {
		c := x.roles().CodesIn(field, roles.Status)
		return !c.Field.Kind.IsID() || roles.ShowEvents(field, x.heldValues(ctx, c))
	}
	if h.IsStated || slices.ContainsFunc(h.Fields, showsEvents) {
		x.note("%s", h.Warning())
	}
}

// isFill excludes the other events of a stream whose kinds tell them from fills.
func (x *execution) isFill() query.Pred {
	if x.takesLastFills {
		return query.Ne(x.qty, 0)
	}
	if kinds := x.roles().Holds().FillKinds; kinds != nil {
		return hasCode(x.roles(), roles.Kind, kinds...)
	}
	return query.And()
}

// onlyFills adds isFill to the condition of a query that takes fills, unless that chooses the kinds itself. Package
// query does so for executions.
func (x *execution) onlyFills(where query.Pred) query.Pred {
	if x.takesLastFills {
		return query.And(where, x.isFill())
	}
	if !x.takesFills || x.holdsExecutions() || x.roles().Holds().FillKinds == nil {
		return where
	}
	fills := x.roles().Codes(roles.Kind)
	fills.Values = fills.With(x.roles().Holds().FillKinds...)
	if mentions(x.args["where"], fills.Field.Name) {
		f, _ := x.filter(where) // the query reports a mistake
		if x.chosenBy(f, fills.Field.Name) != nil || x.countPassing(f, fills) == 0 {
			return where
		}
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
	case x.chosenBy(x.condition(ctx), x.roles().Holds().Fields...) == nil:
		isOther := query.Not(hasCode(x.roles(), roles.Kind, shapes.Execute, shapes.Print))
		if mayHave(query.And(isOther, ofFields(x.condition(ctx), kind))) {
			x.note("these are the prices of all kinds of records; %s", advice)
		}
	case onlyExecute && mayHave(hasCode(x.roles(), roles.Kind, shapes.Print)):
		x.note("the kind execute does not include hidden executions; %s", advice)
	}
}

// noteSummedOrders warns if aggregates add up the quantities of a stream that seems to hold the states of orders.
func (x *execution) noteSummedOrders(ctx context.Context) {
	selected := x.args["select"] + " " + x.args["having"]
	if !mentions(selected, x.qty) || !mentions(selected, "sum", "vwap", "notional") {
		return
	}
	h := x.roles().Holds()
	if h.Warning() == "" || mentions(selected+" "+x.args["by"], h.Fields...) {
		return
	}
	if x.chosenBy(x.condition(ctx), h.Fields...) == nil {
		x.noteStatesAsFills(ctx, h)
	}
}
