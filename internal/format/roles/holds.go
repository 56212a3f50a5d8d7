package roles

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// HoldsEvents is what a stream holds if its kinds tell the fills from other events.
const HoldsEvents = "events"

// Holding says what the records of a stream are.
type Holding struct {
	What     string // schema.HoldsFills, schema.HoldsOrders or HoldsEvents
	IsStated bool   // or, for executions, given by the shape
	// Fields are those by which a filter can select the fills.
	Fields []string
	// Unrelated have the name of such a field, but strings that show no events: see ShowEvents.
	Unrelated []string
	// FillKinds are the kinds of the fills, if queries take only those.
	FillKinds []uint8
	// HasLastFill means that each state has the fill that caused it, as an execution report has: last_qty and cum_qty.
	HasLastFill bool
}

// Holds returns what the stream holds.
func (r Resolver) Holds() Holding {
	h := Holding{What: schema.HoldsFills}
	for _, field := range r.stateFields() {
		if r.mayShowEvents(field) {
			h.Fields = append(h.Fields, field)
		} else {
			h.Unrelated = append(h.Unrelated, field)
		}
	}
	hasStates := len(h.Fields) > 0
	kind := r.Field(Kind)
	if r.has(kind) {
		h.Fields = append(h.Fields, kind)
	}
	stated := r.holds()
	switch {
	case HoldsExecutions(r.History, r.Schema):
		h.What, h.IsStated, h.FillKinds = HoldsEvents, true, []uint8{uint8(shapes.Execute)}
	case stated != "":
		h.What, h.IsStated = stated, true
	case r.statesTrades():
		h.What, h.IsStated, h.FillKinds = HoldsEvents, true, []uint8{uint8(shapes.Execute), uint8(shapes.Print)}
	case hasStates:
		isStated := slices.ContainsFunc([]string{Status, Filled, Leaves}, r.IsStated)
		// Beside the order's quantity, the other one is that of a fill.
		h.What, h.IsStated = schema.HoldsOrders, isStated && !r.has(r.Field(OrderQuantity))
	case r.has(kind):
		h.What = HoldsEvents
	}
	h.HasLastFill = h.What == schema.HoldsOrders && isOfLastFill(r.Field(Quantity)) && r.has(r.Field(Filled)) && r.has(r.Field(Order))
	return h
}

// HoldsStates reports whether each record has the whole state of its order. Unless the stream states that, it must have
// no kinds. If it has statuses that are not understood, another must mean open.
func (r Resolver) HoldsStates() bool {
	h := r.Holds()
	hasRole := func(role string) bool { return r.has(r.Field(role)) }
	if h.What != schema.HoldsOrders || !slices.ContainsFunc([]string{Status, Filled, Leaves}, hasRole) {
		return false
	}
	statuses := r.Codes(Status)
	areReadable := !r.HasUnknownStatuses() || len(statuses.With(StatusOpen)) > 0
	return h.IsStated || (!hasRole(Kind) && areReadable)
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

// stateFields returns the fields that may have the state of an order, the status first.
func (r Resolver) stateFields() (fields []string) {
	for _, role := range []string{Status, Filled, Leaves} {
		for _, field := range r.candidates(role) {
			if r.has(field) {
				fields = append(fields, field)
			}
		}
	}
	for _, m := range r.Schema.Members() {
		if slices.Contains(eventNames, Fold(m.Name)) && !slices.Contains(fields, m.Name) && m.Name != r.Field(Kind) {
			fields = append(fields, m.Name)
		}
	}
	return fields
}

// mayShowEvents is ShowEvents for a field. Without a dictionary's strings, it may.
func (r Resolver) mayShowEvents(field string) bool {
	if r.Dictionary == nil || r.IsStated(Status) {
		return true
	}
	const examined = 256
	var texts []string
	for code := range min(r.Dictionary.Len(field), examined) {
		text, _ := r.Dictionary.Text(field, uint64(code)+1)
		texts = append(texts, text)
	}
	return ShowEvents(field, texts)
}

// ShowEvents reports whether the strings of a field such as status may tell an order's events apart. They do not if the
// only one says that a record is a fill, as in a broker's file. Under a name that does not speak of orders, one must be
// a letter or a word of orders: a settlement has a status too, and an address a state.
func ShowEvents(field string, texts []string) bool {
	if SayFill(texts) {
		return false
	}
	isOfOrders := func(text string) bool {
		hasStem := func(stem string) bool { return strings.Contains(Fold(text), stem) }
		return len(text) == 1 || PlainWord(Status, text) != "" || slices.ContainsFunc(orderStems, hasStem)
	}
	isVague := Fold(field) == Status || Fold(field) == "state"
	return len(texts) == 0 || !isVague || slices.ContainsFunc(texts, isOfOrders)
}

// SayFill reports whether the only string of a field such as status says that a record is a fill.
func SayFill(texts []string) bool {
	return len(texts) == 1 && slices.Contains([]string{"filled", "fill", "executed", "trade"}, Fold(texts[0]))
}

// orderStems are parts of the words for an order's state that are not plain.
var orderStems = []string{"fill", "cancel", "cxl", "exec", "replac", "pendingnew", "live", "done", "submit", "placed"}

// Warning says that a sum of all records is no sum of fills, or is "".
func (h Holding) Warning() string {
	const remedy = "ledgerctl alter DIR --holds fills"
	switch {
	case h.What != schema.HoldsOrders:
		return ""
	case h.IsStated:
		return "the stream holds the states of orders, and every record counts as a fill; if each is one, state that: " +
			remedy
	}
	return fmt.Sprintf("the field %s suggests order events, but every record counts as a fill; "+
		"state what the records are: %s, or ledgerctl alter DIR --holds orders", h.Fields[0], remedy)
}

// Unpriced returns the text of the condition of query.Unpriced, or "" if the stream can hold no such records.
func (r Resolver) Unpriced() string {
	flags, _ := r.Schema.Member("flags")
	if flags.Kind.Size() < 2 || !r.has(r.Field(Kind)) || !r.has(r.Field(Order)) {
		return ""
	}
	kinds := r.Codes(Kind)
	executions := kinds.Literals(uint8(shapes.Execute))
	for i, literal := range executions {
		executions[i] = strconv.Quote(literal)
	}
	// The first comparison of flags adds nothing to the last, but the bounds of a segment can decide it.
	return fmt.Sprintf("flags >= %d && %s == 0 && %s in [%s] && flags & %[1]d != 0", shapes.FlagGap, r.Field(Price),
		kinds.Field.Name, strings.Join(executions, ", "))
}

// SideWarning says that the integers of the side are read as Ledger's codes without a statement, or is "". The caller
// knows whether an import has written them.
func (r Resolver) SideWarning() string {
	c := r.Codes(Side)
	if c.Field.Name == "" || c.IsStated || c.AreStrings || r.HasShape(c.Field.Name) {
		return ""
	}
	return fmt.Sprintf("the meaning of %s is not stated, so 0 counts as buy and 1 as sell; confirm or correct that: "+
		"ledgerctl alter DIR --values '%[1]s:{0=buy,1=sell}'", c.Field.Name)
}
