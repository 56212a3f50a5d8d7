package roles

import (
	"slices"
	"strings"
)

// HoldsStates reports whether each record has the whole state of its order. Unless the stream states that, it must have
// no kinds. If it has statuses that are not understood, another must mean open.
func (r Resolver) HoldsStates() bool {
	if !slices.ContainsFunc([]string{Status, Filled, Leaves}, r.Has) {
		return false
	}
	g := Read(r)
	if !g.HasStates() {
		return false
	}
	statuses := r.Codes(Status)
	areReadable := !r.HasUnknownStatuses() || len(statuses.With(StatusOpen)) > 0
	return g.IsDeclared || (!r.Has(Kind) && areReadable)
}

// ReportsStates reports whether a record says what is filled or left of its order, or has a status that is understood.
func (r Resolver) ReportsStates() bool {
	isAmount := func(role string) bool {
		m, found := r.Schema.Member(r.Field(role))
		return found && !m.Kind.IsID()
	}
	if r.HoldsStates() {
		return true
	}
	return r.has(r.Field(Kind)) && (isAmount(Filled) || isAmount(Leaves) || r.HasStatusBesideKind())
}

// HasStatusBesideKind reports whether events have the status of their order too, in words that are understood.
func (r Resolver) HasStatusBesideKind() bool {
	status := r.Field(Status)
	return r.has(status) && status != r.Field(Kind) && !r.HasUnknownStatuses()
}

// HasUnknownStatuses reports whether the stream has a status that it does not state, and that is not in plain words.
func (r Resolver) HasUnknownStatuses() bool {
	c := r.Codes(Status)
	return c.Field.Name != "" && !c.IsStated && (len(c.Values) == 0 || len(c.unlisted) > 0)
}

// OfOrder returns the role that has the Price or the Quantity of an order, and any other role as it is. The quantity of
// the last fill never stands for that of the order, even if no field has the role OrderQuantity.
func (r Resolver) OfOrder(role string) string {
	own := map[string]string{Price: OrderPrice, Quantity: OrderQuantity}[role]
	if own == "" {
		return role
	}
	name := Fold(r.Field(role))
	isOfFill := role == Quantity && slices.Contains([]string{"fillqty", "fillquantity", "fillsize"}, name)
	isOfFill = isOfFill || (role == Quantity && strings.HasPrefix(name, "last"))
	if (r.has(r.Field(own)) || isOfFill) && r.HoldsStates() {
		return own
	}
	return role
}
