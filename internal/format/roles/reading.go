package roles

import (
	"cmp"
	"slices"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Form says what the records of a stream are, and so which of them are fills.
type Form string

// The forms. The first that fits a stream is its form, unless the stream declares what it holds.
const (
	Executions Form = "executions" // the shape execution; its fills have the kind execute
	Reports    Form = "reports"    // states of orders, each with the fill that caused it
	States     Form = "states"     // states of orders, which may or may not be fills
	Requests   Form = "requests"   // the input of a matching engine, whose fills are in another stream
	Events     Form = "events"     // of several kinds; the fills have the kind execute or print
	Quotes     Form = "quotes"     // bids and asks
	Fills      Form = "fills"      // each record is a fill, of one party or two
)

// A Reading is what a stream's records mean. Every query and every client takes it from Read.
type Reading struct {
	Resolver
	Form Form
	// IsDeclared means that the form rests on a declaration or on the shape execution, and not only on usual names.
	IsDeclared bool
	// IsTable means that the stream is not about trading, so that aggregates, scans and SQL take it as stored.
	IsTable bool
	// Statuses are the fields that may have the status of an order.
	Statuses []string
	// Selectors are the fields by which a filter can tell fills from other records: the statuses, the filled and the
	// remaining quantity, and the kind.
	Selectors []string
	// FillKinds are the kinds of the fills, if the records have kinds and are no states.
	FillKinds []uint8
}

// Read decides the reading of a stream from its schema, its declared meanings and a query's flags. It reads no record,
// and asks the dictionary only whether the status of a list of sales has strings.
func Read(r Resolver) Reading {
	g := Reading{Resolver: r, Statuses: r.statusFields()}
	g.Selectors = slices.Concat(g.Statuses, r.fieldsOf(Filled, Leaves))
	hasStates := len(g.Selectors) > 0
	g.Selectors = append(g.Selectors, r.fieldsOf(Kind)...)
	g.Form, g.IsDeclared = r.form(hasStates)
	switch g.Form {
	case Executions:
		g.FillKinds = []uint8{uint8(shapes.Execute)}
	case Events, Requests:
		g.FillKinds = []uint8{uint8(shapes.Execute), uint8(shapes.Print)}
	}
	g.IsTable = r.holds() == schema.HoldsTable || !r.isAboutTrading() || g.isListOfSales()
	return g
}

// HasOnlyAmounts reports whether nothing but a price and a quantity suggests that the stream is about trading.
func (g Reading) HasOnlyAmounts() bool {
	if g.IsDeclared || g.hasQuotes() || g.IsStated(Kind) || g.Parties() != (Parties{}) {
		return false
	}
	return len(g.fieldsOf(Side, Order, Client, Trade, Exec, Filled, Leaves))+len(g.SymbolFields()) == 0
}

// isListOfSales is true of a stream such as a shop's, with a price, a quantity and a status. Numbers without declared
// words do not say that the status is that of an order.
func (g Reading) isListOfSales() bool {
	hasWords := func(field string) bool {
		c := g.CodesIn(field, Status)
		return c.AreStrings || c.IsStated
	}
	return len(g.Statuses) > 0 && g.HasOnlyAmounts() && !slices.ContainsFunc(g.Statuses, hasWords)
}

// holds returns what a flag or the stream declares its records to be, or "".
func (r Resolver) holds() string {
	if m := r.History.Meanings(); m != nil {
		return cmp.Or(r.HoldsFlag, m.Holds)
	}
	return r.HoldsFlag
}

// IsDeclaredTable reports whether a flag or the stream says that the records are not about trading.
func (r Resolver) IsDeclaredTable() bool { return r.holds() == schema.HoldsTable }

func (r Resolver) form(hasStates bool) (_ Form, isDeclared bool) {
	switch holds := r.holds(); {
	case HoldsExecutions(r.History, r.Schema):
		return Executions, true
	case holds == schema.HoldsOrders:
		return r.formOfStates(), true
	case holds != "":
		return Fills, true
	case r.statesTrades():
		return Events, true
	case hasStates:
		// Beside the order's quantity, the other quantity may be that of a fill.
		isNamed := slices.ContainsFunc([]string{Status, Filled, Leaves}, r.IsStated)
		return r.formOfStates(), isNamed && !r.Has(OrderQuantity)
	case r.IsStated(Kind):
		return Requests, true
	case r.Has(Kind) && r.beganAs(shapes.OrderSchema()) && !r.beganAs(shapes.OrderEventSchema()):
		return Requests, false
	case r.Has(Kind):
		return Events, false
	case r.hasQuotes() && len(r.fieldsOf(Price)) == 0:
		return Quotes, false
	}
	return Fills, false
}

func (r Resolver) formOfStates() Form {
	if isOfLastFill(r.Field(Quantity)) && r.Has(Filled) && r.Has(Order) {
		return Reports
	}
	return States
}

func isOfLastFill(field string) bool { return strings.HasPrefix(Fold(field), "last") }

// statesTrades reports whether the kinds are stated, and can tell a trade. A field that only has the role holds the
// standard codes.
func (r Resolver) statesTrades() bool {
	if !r.IsStated(Kind) {
		return false
	}
	words := r.statedValues(r.Field(Kind))
	for _, word := range words {
		if word == shapes.Execute.String() || word == shapes.Print.String() {
			return true
		}
	}
	return len(words) == 0
}

// isAboutTrading is false for a stream such as one of payments, whose side and kind mean something else.
func (r Resolver) isAboutTrading() bool {
	if r.holds() != "" || r.IsStated(Kind) || r.hasQuotes() || HoldsExecutions(r.History, r.Schema) {
		return true
	}
	has := func(roles ...string) bool { return len(r.fieldsOf(roles...)) > 0 }
	if has(Price) && (len(r.SymbolFields()) > 0 || has(Quantity, Trade)) {
		return true
	}
	return has(Quantity, Filled, Leaves) && (has(Side, Order, Trade) || r.Parties() != Parties{})
}

func (r Resolver) hasQuotes() bool { return r.has("bid_px") && r.has("ask_px") }

// fieldsOf returns the fields that have one of some roles, or that compete for it.
func (r Resolver) fieldsOf(roles ...string) (fields []string) {
	for _, role := range roles {
		for _, field := range r.candidates(role) {
			if r.has(field) {
				fields = append(fields, field)
			}
		}
	}
	return fields
}

// SymbolFields returns the field of the symbol. Without one, it returns the fields that only have a usual name for it,
// because there are several, or because their type is one of IDs.
func (r Resolver) SymbolFields() (fields []string) {
	switch field := r.Field(Symbol); {
	case r.has(field):
		return []string{field}
	case field == "":
		return nil
	}
	for _, m := range r.Schema.Members() {
		if Of(m.Name) == Symbol && !r.isTaken(m.Name) {
			fields = append(fields, m.Name)
		}
	}
	return fields
}

// eventNames are usual for a field that tells an order's events apart, and too vague for a role.
var eventNames = []string{"state", "event", "eventtype", "exectype", "executiontype"}

// NamesEvents reports whether a field has a name that is usual for the kind or the status of an order's event.
func NamesEvents(field string) bool { return slices.Contains(eventNames, Fold(field)) }

// statusFields returns the field with the role Status, and those that are named like one.
func (r Resolver) statusFields() []string {
	fields := r.fieldsOf(Status)
	for i := 0; i < r.Schema.NumFields(); i += r.Schema.MemberOf(i).Words {
		name := r.Schema.MemberOf(i).Name
		if NamesEvents(name) && !slices.Contains(fields, name) && name != r.Field(Kind) {
			fields = append(fields, name)
		}
	}
	return fields
}

// FormName returns the form as users and clients see it.
func (g Reading) FormName() string {
	if g.IsTable {
		return schema.HoldsTable
	}
	return string(g.Form)
}

// NamesValues reports whether the values of a field are shown and quoted as words. Unless they are declared, the side
// and the kind of a plain table may mean anything, and so may the integers of a kind without a side.
func (g Reading) NamesValues(c Codes) bool {
	if c.IsStated || g.IsStated(c.Role) {
		return true
	}
	return !g.IsTable && (c.Role != Kind || c.AreStrings || g.Has(Side))
}

// HasStates reports whether the records are, or may be, states of orders.
func (g Reading) HasStates() bool { return g.Form == States || g.Form == Reports }

// KnowsFillKinds reports whether the kinds are known to tell the fills from other events: they are declared, they are
// those of a shape, or the dictionary has the word execute.
func (g Reading) KnowsFillKinds() bool {
	if g.Form != Executions && g.Form != Events {
		return false
	}
	if g.IsDeclared || g.HasShape(g.Field(Kind)) {
		return true
	}
	kinds := g.Codes(Kind)
	return kinds.AreStrings && !kinds.Field.Kind.IsID() && len(kinds.With(uint8(shapes.Execute))) > 0
}
