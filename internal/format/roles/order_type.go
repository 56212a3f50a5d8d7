package roles

import (
	"slices"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A request may have an action, such as create, in the field of its kind, and the order's type in another field. That
// field needs no role: it is the further field whose values are kinds.

// StopOrder is the code of an order's type for an order that waits for a trigger.
const StopOrder = shapes.Pending

// OrderTypes returns the meaning of the values in the field with an order's type. Its Field has no Name if there is
// none. The events of a venue have no such field, because a venue shows only the orders that rest.
func (g Reading) OrderTypes() Codes {
	if g.has("venue_seq") {
		return Codes{Role: Kind}
	}
	for _, m := range g.Schema.Members() {
		hasOtherRole := m.Name == g.Field(Kind) || m.Name == g.Field(TimeInForce)
		if words := g.statedValues(m.Name); len(words) > 0 && roleOfWords(words) == Kind && !hasOtherRole {
			return g.CodesIn(m.Name, Kind)
		}
	}
	for _, field := range g.Spare() {
		if m, _ := g.Schema.Member(field); g.hasOrderTypes(m) {
			return g.plainOrderTypes(m)
		}
	}
	return Codes{Role: Kind}
}

// hasOrderTypes reports whether a spare field is named for an order's type, or has the string limit or market.
func (g Reading) hasOrderTypes(m schema.Member) bool {
	if name := Fold(m.Name); name == "ordertype" || name == "ordtype" {
		return m.Kind != schema.UUID
	}
	if m.Kind.IsID() || g.Dictionary == nil || !g.Dictionary.Has(m.Name) {
		return false
	}
	for text, word := range spellings()[Kind] {
		if word != shapes.Limit.String() && word != shapes.Market.String() {
			continue
		}
		if _, isHeld := g.Dictionary.Number(m.Name, text); isHeld {
			return true
		}
	}
	return false
}

// plainOrderTypes returns the types that a field has without a declaration. Its integers mean nothing.
func (g Reading) plainOrderTypes(m schema.Member) Codes {
	c := g.CodesIn(m.Name, Kind)
	if !c.AreStrings {
		c.Values = nil
	}
	stops := slices.Clone(c.unlisted)
	if m.Kind.IsID() {
		stops = []string{"stop", "STOP", "Stop"}
	}
	for _, text := range stops {
		if !strings.HasPrefix(Fold(text), "stop") {
			continue
		}
		if m.Kind.IsID() {
			c.add(text, c.KeyOfText([]byte(text)), StopOrder.String())
		} else if code, ok := g.Dictionary.Number(m.Name, text); ok {
			c.add(text, int64(code), StopOrder.String())
		}
	}
	c.IsStandard, c.unlisted, c.table = false, nil, newCodeTable(c.Values, c.none())
	return c
}
