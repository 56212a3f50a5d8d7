package fills

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
)

// The states of orders count as fills only if they pass one test. With an order and its filled quantity, the selected
// quantities must fit each order's total. Otherwise each selected status must mean filled, or the filter must list the
// statuses, and not both new and filled ones.

const seeFilled = "ledgerctl orders lists what each has traded in the column filled"

func errStates() error {
	return refuse("the stream holds the states of orders, so one order would count as several fills; select the fills "+
		"by their status, or group a sum by it; %s; %s", seeFilled, confirmFills)
}

// takeStates is checkStates for a query that needs all fills of the selected orders.
func (n *Net) takeStates(ctx context.Context) error {
	if err := n.checkStates(ctx); err != nil {
		return err
	}
	if err := n.checkPartialFills(ctx); err != nil || !n.choice.lists(n.Field(roles.Kind)) {
		return err
	}
	return n.noteHiddenExecutions(ctx)
}

// checkStates refuses selected records that may be no fills.
func (n *Net) checkStates(ctx context.Context) error {
	filled, qty := n.member(roles.Filled), n.member(roles.Quantity)
	isTotal := filled.Kind.Size() > 1 && !filled.Kind.IsID() // a byte only marks the order as complete
	hasTotals := filled.Name != "" && isTotal && n.Has(roles.Order) && qty.Name != ""
	mayProve := hasTotals && len(n.choice.named) > 0
	switch {
	case n.IsDeclared && !mayProve && !n.choice.names(n.Selectors...): // this needs no memory
		return errStates()
	case hasTotals:
		if err := n.checkTotals(ctx, qty.Name, filled.Name); err != nil {
			return err
		}
		return n.checkStatusesAreKnown(ctx)
	case n.choice.lists(n.Selectors...):
		return n.checkListedStatuses()
	}
	if err := n.checkStatuses(ctx); err != nil {
		return err
	}
	return n.checkRests(ctx)
}

// checkTotals refuses selected quantities that add up to more than their order has filled.
func (n *Net) checkTotals(ctx context.Context, qty, filled string) error {
	sized := query.And(n.choice.Records, n.Sized())
	isTooMuch, err := n.Exists(ctx, query.And(sized, query.Not(n.Known(filled, query.Ne(filled, 0)))))
	if !isTooMuch && err == nil {
		keys := []string{n.Field(roles.Order), n.Field(roles.Symbol), n.Field(roles.Account), n.Field(roles.Side)}
		keys = slices.DeleteFunc(keys, func(field string) bool { return !n.hasField(field) })
		isTooMuch, err = n.hasGroup(ctx, sized, keys, fmt.Sprintf("sum(abs(%s)) > max(abs(%s))", qty, filled))
	}
	if isTooMuch {
		return errStates()
	}
	return err
}

// checkPartialFills refuses a filter that leaves out partly filled orders by their state.
func (n *Net) checkPartialFills(ctx context.Context) error {
	filled := n.member(roles.Filled)
	if filled.Name == "" || filled.Kind.IsID() || !n.choice.names(n.Selectors...) {
		return nil
	}
	_, others, _ := n.choice.bound.Split(n.Field(roles.Status), filled.Name, n.Field(roles.Leaves))
	partly := func(statuses ...uint8) query.Pred {
		return query.And(withCode(n.Codes(roles.Status), statuses...), query.Gt(filled.Name, 0), others)
	}
	partial := partly(roles.StatusOpen)
	all, err := n.count(ctx, partial)
	if all == 0 && err == nil { // the stream may have only each order's last state
		partial = partly(roles.StatusCancelled, roles.StatusExpired)
		all, err = n.count(ctx, partial)
	}
	if all == 0 {
		return err
	}
	selected, err := n.count(ctx, query.And(partial, n.choice.Records))
	if err != nil || selected == all {
		return err
	}
	return refuse("the filter omits the states of partly filled orders; %s; %s", seeFilled, confirmFills)
}

// checkListedStatuses refuses a filter that lists the entries of orders beside their fills. A declared word open may
// also stand for partial fills, which a filter can tell apart by listing only some of its values.
func (n *Net) checkListedStatuses() error {
	isPartial := func(v roles.Value) bool { return strings.HasPrefix(roles.Fold(v.Text), "partial") }
	for _, field := range n.Statuses {
		c := n.CodesIn(field, roles.Status)
		if !n.choice.lists(field) {
			continue
		}
		open := c.With(roles.StatusOpen)
		entries := slices.DeleteFunc(slices.Clone(open), isPartial)
		listed := len(n.choice.passing(c, entries))
		hasEntries := listed > 0 && (!c.IsStated || listed == len(entries))
		hasFills := len(n.choice.passing(c, c.With(roles.StatusOpen, roles.StatusFilled))) > listed
		if hasEntries && (hasFills || c.IsStated) {
			return errStates()
		}
	}
	return nil
}

// checkStatuses refuses a selected record whose status is not that of a fill.
func (n *Net) checkStatuses(ctx context.Context) error {
	for _, field := range n.Statuses {
		if err := n.checkStatus(ctx, n.CodesIn(field, roles.Status), roles.StatusFilled); err != nil {
			return err
		}
	}
	return nil
}

// checkStatusesAreKnown refuses a status such as BUSTED, which takes a fill back although it fits its order's total.
func (n *Net) checkStatusesAreKnown(ctx context.Context) error {
	c := n.Codes(roles.Status)
	if !c.AreStrings || n.choice.lists(c.Field.Name) {
		return nil
	}
	return n.checkStatus(ctx, c, roles.StatusOpen, roles.StatusFilled, roles.StatusCancelled, roles.StatusExpired,
		roles.StatusRejected)
}

// checkStatus refuses a selected record with another status than some, unless its text says that it is a fill.
func (n *Net) checkStatus(ctx context.Context, c roles.Codes, allowed ...uint8) error {
	unseen := query.And(n.choice.Records, hasValue(c), query.Not(withCode(c, allowed...)))
	for {
		v, err := n.findValue(ctx, c, unseen)
		if err != nil || !v.IsFound {
			return err
		}
		if !roles.SaysFill(v.Text) {
			return refuse("a record has %.40q in %s, so it may be no fill; select the fills with --where; %s",
				v.Text, c.Field.Name, askWhatIsHeld)
		}
		unseen = query.And(unseen, v.others)
	}
}

// checkRests refuses a selected record of which a part is not filled.
func (n *Net) checkRests(ctx context.Context) error {
	qty := n.member(roles.Quantity)
	for _, role := range []string{roles.Filled, roles.Leaves} {
		m := n.member(role)
		if m.Name == "" || m.Kind.IsID() || (role == roles.Filled && qty.Name == "") {
			continue
		}
		condition := m.Name + " > 0"
		if role == roles.Filled {
			condition = m.Name + " < " + qty.Name
		}
		isUnfilled, err := query.ParseWhere(n.Schema, condition)
		if err != nil {
			return err
		}
		unfilled, err := n.Last(ctx, query.And(n.choice.Records, isUnfilled), "ts")
		if err != nil {
			return err
		}
		if unfilled.IsFound {
			return refuse("by its field %s, record %d may be an order that is not filled; %s", m.Name, unfilled.Seq,
				askWhatIsHeld)
		}
	}
	return nil
}
