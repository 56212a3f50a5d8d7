package roles

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A name that is on no list says nothing. If a query needs a role that no field has, and an unexplained field could
// have it, the user must say which is so. The lists of usual names only spare such questions.

// askedRoles are the roles that a stream can leave undecided, in the order of a message.
var askedRoles = []string{Account, Symbol, Kind, TimeInForce}

// knownNames have no role, and are no account, symbol, kind or time in force either. The fields of the shapes are
// known too.
var knownNames = []string{
	"id", "fee", "commission", "import_map", "kafka_offset",
	"first", "last", "taker_hi", "taker_lo", "maker_hi", "maker_lo", // the IDs that presets of imports store
}

// Spare returns the fields that nothing explains. A time, a price and a number with decimals are never spare.
func (g Reading) Spare() (fields []string) {
	explained := slices.Concat(g.Selectors, g.SymbolFields(), g.OrderFields())
	for role := range usualNames {
		if g.explains(role) {
			explained = append(explained, g.candidates(role)...)
		}
	}
	if p := g.Parties(); p != (Parties{}) {
		explained = append(explained, p.First, p.Second)
	}
	for _, m := range g.Schema.Members() {
		isNumber := m.IsTime() || m.Scale > 0 || isNamedAsPrice(m.Name)
		hasWords := g.statedValues(m.Name) != nil
		isExplained := slices.Contains(explained, m.Name) || g.isKnownName(m.Name)
		isExplained = isExplained || g.isTaken(m.Name) || g.isFlagged(m.Name) || isTimeAsText(m)
		if !isNumber && !hasWords && (!isExplained || g.mayBeParty(m)) {
			fields = append(fields, m.Name)
		}
	}
	return fields
}

// isNamedAsPrice reports whether a name ends as that of a price does, such as stop_price.
func isNamedAsPrice(field string) bool { return Of(lastWord(field)) == Price }

// isTimeAsText reports whether a field is stored as a program's text with the tag role=time is.
func isTimeAsText(m schema.Member) bool {
	return m.Kind.IsID() && slices.Contains([]string{"time", "timestamp", "ts", "at"}, lastWord(m.Name))
}

func lastWord(field string) string { return field[strings.LastIndexByte(field, '_')+1:] }

// mayBeParty reports whether a field has the name of an order's ID in a shape, and may be a customer all the same.
func (g Reading) mayBeParty(m schema.Member) bool {
	if g.isTaken(m.Name) || g.isFlagged(m.Name) || !g.IsOneAccount() {
		return false
	}
	isImported := g.has("import_map") // an import takes no column of customers for this field
	return m.Name == "taker" || m.Name == "maker" || (m.Name == Client && !m.Kind.IsID() && !isImported)
}

// explains is false if a field may have a usual name of a role by chance. One name alone proves no party, and a client
// is the ID of an order only beside that order.
func (g Reading) explains(role string) bool {
	switch {
	case g.IsStated(role):
		return true
	case role == Client:
		return g.Has(Order)
	}
	return !slices.Contains(partyRoles, role)
}

func (g Reading) isKnownName(field string) bool {
	original := g.History.Original(field)
	if role := cmp.Or(Of(field), Of(original)); role != "" {
		return g.explains(role)
	}
	if field == "currency" && g.has("import_map") && len(g.SymbolFields()) > 0 { // an import keeps that of the price
		return true
	}
	isOfShape := func(name string) bool {
		shape, _ := shapes.ByName(name)
		_, ok := shape.Member(original)
		return ok
	}
	isSame := func(known string) bool { return Fold(known) == Fold(field) }
	return slices.ContainsFunc(knownNames, isSame) || slices.ContainsFunc(shapes.Names(), isOfShape)
}

// lacks reports whether a role matters for the stream's form, and neither a field nor a declaration settles it.
func (g Reading) lacks(role string) bool {
	if len(g.candidates(role)) > 0 { // "" is one, if the role is ruled out
		return false
	}
	switch role {
	case Account:
		return g.IsOneAccount()
	case Symbol:
		return len(g.SymbolFields()) == 0
	case Kind: // an order has several events, and only a fill has the ID of a trade
		namesOrders := g.Has(Order) || len(g.OrderFields()) > 1
		namesTrades := g.Has(Trade) || len(g.usuallyNamed(Trade, g.Schema)) > 0
		return g.Form == Fills && !g.IsDeclared && namesOrders && !namesTrades
	}
	return g.MayHoldRequests()
}

// MayHoldRequests is false for the events of a venue, which shows only the orders that rest.
func (g Reading) MayHoldRequests() bool {
	mayLackTrades := g.Form == Requests || (g.Form == Events && !g.IsDeclared)
	return mayLackTrades && g.Has(Order) && !g.has("venue_seq")
}

// Undecided returns the roles that some query would ask for.
func (g Reading) Undecided() []string {
	if g.IsTable {
		return nil
	}
	open, _ := g.openPoints(askedRoles, nil)
	return open
}

// openPoints returns those of the needed roles that a spare field may have, and those fields.
func (g Reading) openPoints(needed, used []string) (open, fields []string) {
	for _, role := range askedRoles {
		if slices.Contains(needed, role) && g.lacks(role) {
			open = append(open, role)
		}
	}
	if open == nil {
		return nil, nil
	}
	spare := slices.DeleteFunc(g.Spare(), func(field string) bool { return slices.Contains(used, field) })
	open = slices.DeleteFunc(open, func(role string) bool {
		return !slices.ContainsFunc(spare, func(field string) bool { return g.canHave(field, role) })
	})
	return open, slices.DeleteFunc(spare, func(field string) bool {
		return !slices.ContainsFunc(open, func(role string) bool { return g.canHave(field, role) })
	})
}

// canHave is false if the type of a field rules a role out, or if it is spare only because it may be a customer.
func (g Reading) canHave(field, role string) bool {
	m, _ := g.Schema.Member(field)
	return role == Account || (m.Kind != schema.UUID && !g.mayBeParty(m))
}

// Ask returns an error that has all open points, if a spare field may have one of the roles that a query needs. used
// are the fields for which the query has a purpose of its own, such as its keys.
func (g Reading) Ask(needed, used []string) error {
	isUndeclared := g.Form == Fills && !g.IsDeclared && len(g.candidates(Kind)) == 0
	if slices.Contains(needed, Kind) && isUndeclared && g.History.Names(Kind) != nil {
		return errors.New("the field kind is retired, so the records may be no fills; read an earlier version with " +
			"--schema-version, or declare that each record is a fill: ledgerctl alter DIR --holds fills")
	}
	open, fields := g.openPoints(needed, used)
	if len(open) == 0 {
		return nil
	}
	field := "FIELD" // a message that chose one of several would be pasted without thought
	if len(fields) == 1 {
		field = fields[0]
	}
	var nouns, namings, denials []string
	for _, role := range open {
		noun, denial := "the "+Word(role), "--role "+Word(role)+"="
		namings = append(namings, denial+field)
		switch role {
		case Kind:
			noun, denial = "the kind of record", "--holds "+schema.HoldsFills
		case TimeInForce:
			noun = "the time in force"
		}
		nouns, denials = append(nouns, noun), append(denials, denial)
	}
	naming := either(namings)
	if g.Form == Fills && slices.Contains(open, Account) && len(fields) > 1 { // one account would leave a party out
		naming += "; a trade's two parties take --role taker=FIELD,maker=FIELD or --role buyer=FIELD,seller=FIELD"
	}
	return fmt.Errorf("%s may be %s; if so, name the field, as in ledgerctl alter DIR %s; if not, declare that: "+
		"ledgerctl alter DIR %s; a query takes the same flags, and Go has Config.Meanings", either(fields), either(nouns),
		naming, strings.Join(denials, " "))
}

// either joins some words as in "a, b or c".
func either(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " or " + words[last]
}
