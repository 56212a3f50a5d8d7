package report

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

const tradesHelp = `In a stream of order events, only the kinds execute and print count, unless
--where lists others. Executions of hidden orders have the kind print.`

// takeFills prepares a query that takes each record for a trade. It leaves out the other events where their kinds are
// known, and refuses records that may be no fills. Call it before selection.
func (x *execution) takeFills(ctx context.Context) error {
	h := x.roles().Holds()
	x.takesFills = true
	if !h.IsStated && x.roles().OmitsStatus() {
		return invalid("the program's type has a status that is not stored, so the records may be states of orders; " +
			confirmFills)
	}
	switch {
	case x.holdsExecutions():
		return nil
	case h.FillKinds != nil && x.isOfPositions():
		return x.checkMeanings(ctx, query.Pred{}, roles.Kind)
	case h.FillKinds != nil:
		return x.checkCodes(ctx, x.sized(), roles.Kind)
	case h.IsStated && h.What == schema.HoldsFills:
		return nil
	case h.What != schema.HoldsOrders:
		if err := x.checkKinds(ctx); err != nil {
			return err
		}
		return x.checkRepeatedOrders(ctx, h.Unrelated)
	case h.HasLastFill:
		x.takesLastFills = true
		return x.readFills(ctx)
	}
	return x.checkStates(ctx, h)
}

const (
	confirmFills  = "if each record is a fill, state that: ledgerctl alter DIR --holds fills"
	askWhatIsHeld = "state what the records are: ledgerctl alter DIR --holds fills, or ledgerctl alter DIR --holds orders"
)

// fillKinds returns the kinds that a query of fills takes, or nil for all records. A shape and plain words need no
// statement.
func (x *execution) fillKinds() []uint8 {
	r := x.roles()
	h := r.Holds()
	if h.FillKinds != nil || h.What != roles.HoldsEvents || !x.takesFills {
		return h.FillKinds
	}
	kinds := r.Codes(roles.Kind)
	areWords := kinds.AreStrings || kinds.Field.Kind.IsID()
	if r.HasShape(kinds.Field.Name) || (areWords && len(kinds.With(uint8(shapes.Execute))) > 0) {
		return []uint8{uint8(shapes.Execute), uint8(shapes.Print)}
	}
	return nil
}

// A guardedSelection has the records that a guard tests.
type guardedSelection struct {
	records query.Pred
	filter  *query.Filter // nil if the filter cannot be tested alone
}

// guarded returns the records that the query takes, before selection has bound them.
func (x *execution) guarded(ctx context.Context) guardedSelection {
	c, err := x.args.Condition(x.schema.Unit())
	if err != nil { // the query reports a mistake
		return guardedSelection{}
	}
	scope, codes := x.scope(ctx)
	codes.allowUnknown, codes.onUnknown = true, nil
	records, filter, err := c.filter(scope.Schema, codes)
	if err != nil {
		return guardedSelection{}
	}
	hasStart := c.Since != nil || mentions(x.args["where"], x.periodFields()...)
	if x.carries() && hasStart { // the records before the period count too
		var fields []string
		for _, m := range x.schema.Members() {
			if !slices.Contains(x.periodFields(), m.Name) {
				fields = append(fields, m.Name)
			}
		}
		records = ofFields(filter, fields...)
	}
	return guardedSelection{records, filter}
}

// exceedsTotals reports whether the quantities in some records of an order add up to more than the order has filled.
func (x *execution) exceedsTotals(ctx context.Context, records query.Pred) bool {
	r := x.roles()
	keys := []string{r.Field(roles.Order), r.Field(roles.Symbol), r.Field(roles.Account), r.Field(roles.Side)}
	keys = slices.DeleteFunc(keys, func(field string) bool { return !x.hasField(field) })
	isTooMuch := fmt.Sprintf("sum(%s) > max(%s)", x.qty, r.Field(roles.Filled))
	return x.hasGroup(ctx, query.And(records, query.Ne(x.qty, 0)), keys, isTooMuch)
}

// selectsFills reports whether the orders' totals prove that the selected records are all fills.
func (x *execution) selectsFills(ctx context.Context, s guardedSelection) bool {
	r := x.roles()
	filled, hasFilled := x.schema.Member(r.Field(roles.Filled))
	hasTotals := hasFilled && !filled.Kind.IsID() && x.hasField(r.Field(roles.Order)) && x.hasField(x.qty)
	isAllStates := r.Holds().IsStated && !x.args.has("where")
	if !hasTotals || isAllStates || x.args.flag("follow") {
		return false
	}
	isCounted := query.And(query.Gt(x.qty, 0), x.known(filled.Name, query.Gt(filled.Name, 0)))
	_, _, hasOther := x.findLast(ctx, query.And(s.records, query.Ne(x.qty, 0), query.Not(isCounted)), "ts")
	return !hasOther && !x.exceedsTotals(ctx, s.records)
}

// checkStates is takeFills for a stream that holds the states of orders, or may hold them.
func (x *execution) checkStates(ctx context.Context, h roles.Holding) error {
	s := x.guarded(ctx)
	isChosen := x.chosenBy(s.filter, h.Fields...) != nil
	areFills := x.selectsFills(ctx, s)
	countsTwice := !areFills && x.countsOrdersTwice(ctx, s)
	isCertain := h.IsStated && !mentions(x.args["where"], h.Fields...)
	switch {
	case countsTwice, isCertain && !areFills:
		return invalid("the stream holds the states of orders, so one order would count as several fills; %s; %s",
			seeFilled, confirmFills)
	case isChosen, areFills:
		if x.omitsPartialFills(ctx, s) {
			return invalid("the filter omits the states of partly filled orders; %s; %s", seeFilled, confirmFills)
		}
		x.noteHiddenExecutions(ctx, s)
		return nil
	case x.showsStates(ctx, h):
		return x.checkStatuses(ctx, h, s)
	}
	return x.checkRepeatedOrders(ctx, h.Fields)
}

// checkStatuses refuses records whose fields suggest order events, if a status is not that of a fill or an ID repeats.
func (x *execution) checkStatuses(ctx context.Context, h roles.Holding, s guardedSelection) error {
	r := x.roles()
	for _, field := range h.Fields {
		if field == r.Field(roles.Filled) || field == r.Field(roles.Leaves) {
			continue
		}
		c := r.CodesIn(field, roles.Status)
		others := query.And(s.records, hasValue(c), query.Not(withCode(c, roles.StatusFilled)))
		for _, value := range x.valuesWhere(ctx, c, others) {
			if !roles.SayFill([]string{value}) {
				return invalid("a record has %.40q in %s, so it may be no fill; select the fills with --where, or %s",
					value, field, askWhatIsHeld)
			}
		}
	}
	if x.repeatsOrders(ctx, s.records) {
		return invalid("an order's ID repeats beside the field %s; %s", h.Fields[0], askWhatIsHeld)
	}
	unfilled := map[string]string{r.Field(roles.Filled): "%s < " + x.qty, r.Field(roles.Leaves): "%s > 0"}
	for _, field := range h.Fields {
		if unfilled[field] == "" {
			continue
		}
		isUnfilled, err := query.ParseWhere(x.schema, fmt.Sprintf(unfilled[field], field))
		if err != nil { // the field is no number
			continue
		}
		if seq, _, found := x.findLast(ctx, query.And(s.records, isUnfilled), "ts"); found {
			return invalid("by its field %s, record %d may be an order that is not filled; %s", field, seq, askWhatIsHeld)
		}
	}
	return nil
}

const seeFilled = "ledgerctl orders lists what each has traded in the column filled"

// omitsPartialFills reports whether a filter leaves out the open states that have a filled quantity, by their state.
func (x *execution) omitsPartialFills(ctx context.Context, s guardedSelection) bool {
	r := x.roles()
	if s.filter == nil || !x.hasField(r.Field(roles.Filled)) {
		return false
	}
	_, others, _ := s.filter.Split(r.Field(roles.Status), r.Field(roles.Filled), r.Field(roles.Leaves))
	partial := query.And(withCode(r.Codes(roles.Status), roles.StatusOpen), query.Gt(r.Field(roles.Filled), 0), others)
	_, _, found := x.findLast(ctx, query.And(partial, query.Not(s.records)), "ts")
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
		if where == nil || !where.MayHold(unheardOf, x.wordsOf(field)...) {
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
		p, _, _ = where.Split(fields...)
	}
	return p
}

// countsOrdersTwice reports whether a sum of the selected records is wrong for certain.
func (x *execution) countsOrdersTwice(ctx context.Context, s guardedSelection) bool {
	return (x.hasUnfilledOrders(ctx, s) && x.repeatsOrders(ctx, s.records)) || x.repeatsQuantities(ctx, s.records)
}

// repeatsQuantities reports whether the quantity is that of the order, and not of a fill: an order repeats it in some
// records while its filled quantity grows from less, and no order has filled more than its quantity.
func (x *execution) repeatsQuantities(ctx context.Context, records query.Pred) bool {
	r := x.roles()
	order, hasOrder := x.schema.Member(r.Field(roles.Order))
	filled, hasFilled := x.schema.Member(r.Field(roles.Filled))
	if !hasOrder || !hasFilled || filled.Kind.Size() == 1 { // a byte only marks the order as complete
		return false
	}
	hasOrderWith := func(among query.Pred, condition string) bool {
		sized := query.And(hasID(order), query.Ne(x.qty, 0), among)
		return x.hasGroup(ctx, sized, []string{order.Name}, fmt.Sprintf(condition, x.qty, filled.Name))
	}
	return hasOrderWith(records, "min(%[1]s) == max(%[1]s) && min(%[2]s) < max(%[2]s) && min(%[2]s) < min(%[1]s)") &&
		!hasOrderWith(query.And(), "max(%[2]s) > max(%[1]s)")
}

// hasID returns the condition that a field names an order.
func hasID(order schema.Member) query.Pred {
	if order.Kind.IsID() {
		return query.Ne(order.Name, "")
	}
	return query.Ne(order.Name, 0)
}

// hasUnfilledOrders reports whether the status shows that some records with a quantity are fills, and that others are
// not. Only a selected record counts as unfilled.
func (x *execution) hasUnfilledOrders(ctx context.Context, s guardedSelection) bool {
	statuses := x.roles().Codes(roles.Status)
	passes := ofFields(s.filter, statuses.Field.Name)
	entries := statuses
	entries.Values = slices.DeleteFunc(statuses.With(roles.StatusOpen), func(v roles.Value) bool {
		return strings.HasPrefix(roles.Fold(v.Text), "partial")
	})
	if len(entries.Values) == 0 || !x.hasField(x.qty) {
		return false
	}
	isEntry := query.And(withCode(entries, roles.StatusOpen), query.Ne(x.qty, 0))
	if statuses.IsStated && x.countPassing(s.filter, entries) < len(entries.Values) {
		return false // the word open is for partial fills too, and the filter tells them apart
	}
	_, _, hasEntry := x.findLast(ctx, query.And(s.records, isEntry), "ts")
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
		if where == nil || where.MayHold(rec, x.wordsOf(c.Field.Name)...) {
			n++
		}
	}
	return n
}

// repeatsOrders reports whether the ID of an order is in several of some records.
func (x *execution) repeatsOrders(ctx context.Context, records query.Pred) bool {
	order, ok := x.schema.Member(x.roles().Field(roles.Order))
	return ok && x.hasGroup(ctx, query.And(hasID(order), records), []string{order.Name}, "count() > 1")
}

// checkRepeatedOrders refuses an order's ID that repeats beside a status whose strings tell nothing about orders. A
// trade's ID says that the records are fills, and so does a status that is always "filled".
func (x *execution) checkRepeatedOrders(ctx context.Context, statuses []string) error {
	r := x.roles()
	if len(statuses) == 0 || !x.hasField(r.Field(roles.Order)) || x.hasField(r.Field(roles.Trade)) {
		return nil
	}
	saysFills := func(field string) bool { return roles.SayFill(x.heldValues(ctx, r.CodesIn(field, roles.Status))) }
	if slices.ContainsFunc(statuses, saysFills) || !x.repeatsOrders(ctx, x.guarded(ctx).records) {
		return nil
	}
	return invalid("an order's ID repeats beside the field %s; %s", statuses[0], askWhatIsHeld)
}

// showsStates reports whether the fields of h may be about orders. They are not if the text of the char fields says so.
func (x *execution) showsStates(ctx context.Context, h roles.Holding) bool {
	showsEvents := func(field string) bool {
		c := x.roles().CodesIn(field, roles.Status)
		return !c.Field.Kind.IsID() || roles.ShowEvents(field, x.heldValues(ctx, c))
	}
	return h.IsStated || slices.ContainsFunc(h.Fields, showsEvents)
}

// isFill excludes the other events of a stream whose kinds tell them from fills.
func (x *execution) isFill() query.Pred {
	if x.takesLastFills {
		return query.Ne(x.qty, 0)
	}
	if kinds := x.fillKinds(); kinds != nil {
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
	if !x.takesFills || x.holdsExecutions() || x.fillKinds() == nil {
		return where
	}
	fills := x.roles().Codes(roles.Kind)
	fills.Values = fills.With(x.fillKinds()...)
	if mentions(x.args["where"], fills.Field.Name) {
		f, _ := x.filter(where) // the query reports a mistake
		if x.chosenBy(f, fills.Field.Name) != nil || x.countPassing(f, fills) == 0 {
			return where
		}
	}
	return query.And(where, x.isFill())
}

// checkKinds is takeFills for a stream with a field of kinds that it does not state.
func (x *execution) checkKinds(ctx context.Context) error {
	kind := x.roles().Field(roles.Kind)
	if !x.hasField(kind) {
		return nil
	}
	s := x.guarded(ctx)
	if x.chosenBy(s.filter, kind) != nil {
		x.noteHiddenExecutions(ctx, s)
		return nil
	}
	isTrade := hasCode(x.roles(), roles.Kind, shapes.Execute, shapes.Print)
	if x.fillKinds() != nil && !mentions(x.args["where"], kind) {
		if _, _, hasTrade := x.findAnywhere(ctx, isTrade, "ts"); hasTrade || x.args.flag("follow") {
			return nil
		}
	}
	if seq, _, found := x.findLast(ctx, query.And(s.records, query.Not(isTrade)), "ts"); found {
		return invalid("by its field %s, record %d is not known to be a trade; select the trades with --where, or "+
			"state the kinds: ledgerctl alter DIR --values '%[1]s:{VALUE=execute}'; %[3]s", kind, seq, confirmFills)
	}
	return nil
}

// noteHiddenExecutions tells that a filter of kinds leaves out the executions of hidden orders.
func (x *execution) noteHiddenExecutions(ctx context.Context, s guardedSelection) {
	kinds := x.roles().Codes(roles.Kind)
	passes := func(word shapes.Kind) bool {
		only := kinds
		only.Values = kinds.With(uint8(word))
		return x.countPassing(s.filter, only) > 0
	}
	if kinds.Field.Name == "" || s.filter == nil || !passes(shapes.Execute) || passes(shapes.Print) {
		return
	}
	_, others, _ := s.filter.Split(kinds.Field.Name)
	_, _, found := x.findLast(ctx, query.And(hasCode(x.roles(), roles.Kind, shapes.Print), others), "ts")
	if found || x.args.flag("follow") {
		x.note("the kind execute does not include hidden executions; without --where on %s, they count too",
			kinds.Field.Name)
	}
}

// checkSummedOrders refuses aggregates that add up the quantities of a stream that seems to hold the states of orders.
func (x *execution) checkSummedOrders(ctx context.Context) error {
	selected := x.args["select"] + " " + x.args["having"]
	if !mentions(selected, x.qty) || !mentions(selected, "sum", "vwap", "notional") {
		return nil
	}
	h := x.roles().Holds()
	if h.What != schema.HoldsOrders || h.HasLastFill || mentions(selected+" "+x.args["by"], h.Fields...) {
		return nil
	}
	s := x.guarded(ctx)
	if x.chosenBy(s.filter, h.Fields...) != nil || x.selectsFills(ctx, s) || !x.showsStates(ctx, h) {
		return nil
	}
	if !h.IsStated {
		return x.checkStatuses(ctx, h, s)
	}
	if x.repeatsOrders(ctx, s.records) {
		return invalid("the stream holds the states of orders, so a sum would count an order several times; select "+
			"or group by its status; %s", seeFilled)
	}
	return nil
}
