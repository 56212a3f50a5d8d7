package report

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var roleParam = Param{Name: "role", Type: Fields, check: parsedBy(roles.Parse),
	Help: "`ROLE=FIELD` names the field with the price, quantity, symbol, account, side or order"}

var holdsParam = choice("holds", "`what` each record is: fills, orders for their states, or table for none",
	schema.HoldsFills, schema.HoldsOrders, schema.HoldsTable)

// roleFields are the names of the stream's fields by role. One that hasField denies stands for a missing role.
type roleFields struct {
	px, qty, sym, side string
	price, quantity    string // the arguments, or the fields of the roles in place of their defaults
	taker, maker       string // likewise: see bindAccount
	stated             roles.Stated
	isPriceFound       bool // by its role, under another name than px
}

// bindRoles finds the fields of the roles. given are the request's arguments, without defaults.
func (x *execution) bindRoles(given Args) error {
	for param, role := range map[string]string{"price": roles.Price, "quantity": roles.Quantity, "taker": roles.Account,
		"order_field": roles.Order} {
		if field, isStated := x.stated[role]; isStated && given.has(param) && given[param] != field {
			return invalid("--role and --%s name different fields: leave one out", strings.ReplaceAll(param, "_", "-"))
		}
	}
	r := x.roles()
	x.px, x.qty, x.sym, x.side = r.Field(roles.Price), r.Field(roles.Quantity), r.Field(roles.Symbol), r.Field(roles.Side)
	x.isPriceFound = x.px != roles.Price && !given.has("price")
	x.price, x.quantity = cmp.Or(given["price"], x.px, roles.Price), given["quantity"]
	if x.args.has("quantity") && !given.has("quantity") {
		x.quantity = x.qty
	}
	x.taker, x.maker = x.args["taker"], x.args["maker"]
	if given.has("fills") { // which may have the stated fields
		return nil
	}
	return x.checkStated(x.schema)
}

// checkStated refuses a stated field that is neither in the stream nor in other.
func (x *execution) checkStated(other *schema.Schema) error {
	for _, field := range slices.Sorted(maps.Values(x.stated)) {
		if _, inOther := other.Member(field); field != "" && !inOther && !x.hasField(field) {
			return invalid("--role: the stream has no field %.70q", field)
		}
	}
	return nil
}

// requireRoles fails unless a stream has one field for each role.
func (x *execution) requireRoles(snap *stream.Snapshot, needed ...string) error {
	r := x.rolesOf(snap)
	if err := r.Check(needed...); err != nil {
		return asInvalid(err)
	}
	for _, role := range needed {
		if _, err := printing.Columns(r.Schema, []string{r.Field(role)}, false); err != nil {
			return invalid("%v; name the field with --role %s=FIELD", err, roles.Word(role))
		}
	}
	return nil
}

// askRoles fails if several fields may have a role that the query can do without.
func (x *execution) askRoles(optional ...string) error {
	if err := x.roles().Check(optional...); err != nil {
		return asInvalid(err)
	}
	return nil
}

// askAmounts fails if the argument price or quantity has kept its default, because several fields may be meant.
func (x *execution) askAmounts() error {
	if err := x.askRoles(roles.Price); err != nil && x.price == roles.Price {
		return err
	}
	if x.quantity == roles.Quantity {
		return x.askRoles(roles.Quantity)
	}
	return nil
}

// checkRetired refuses to merge what a retired field told apart.
func (x *execution) checkRetired(role string) error {
	field := x.roles().Retired(role)
	if field == "" {
		return nil
	}
	return invalid("the field %s was retired, so all records would count as one %s; an earlier --schema-version tells "+
		"them apart; if there is only one, state that: ledgerctl alter DIR --role %[2]s=", field, roles.Word(role))
}

// checkRivals refuses a role for which a renamed field and an added field compete.
func (x *execution) checkRivals() error {
	r := x.roles()
	if r.History.Len() == 1 {
		return nil
	}
	for _, role := range slices.Sorted(maps.Keys(r.All())) {
		if rival := r.Rival(role); rival != "" {
			return invalid("the %[1]s may be in %[2]s or in %[3]s; to choose, run ledgerctl alter DIR --role %[1]s=FIELD",
				roles.Word(role), r.Field(role), rival)
		}
	}
	return nil
}

// roleChanges is query.FieldChanges, and lists the roles that other fields than the standard ones have, and the stated
// values. Saved positions can be continued only while it stays the same.
func (x *execution) roleChanges() string { return roleChangesOf(x.roles()) }

func roleChangesOf(r roles.Resolver) string {
	var changes strings.Builder
	changes.WriteString(query.FieldChangesIn(r.History, r.Schema))
	for _, role := range []string{roles.Price, roles.Quantity, roles.Symbol, roles.Side} {
		field := r.Field(role)
		_, hasStandard := r.Schema.Member(role)
		isAbsent := field == "" && !hasStandard
		if field != role && !isAbsent {
			changes.WriteString(" " + role + "=" + r.History.Original(field))
		}
	}
	if rules := r.Rules(); rules != "" {
		changes.WriteString(" " + rules)
	}
	return strings.TrimSpace(changes.String())
}

// mayLackSymbols reports whether a refused opening may fit if no field is the symbol. Up to release 7, only
// the field sym was a symbol, so an opening of that time has all of a stream's other symbols in one.
func (x *execution) mayLackSymbols(refusal error) bool {
	isRefused := errors.Is(refusal, ErrState) || errors.As(refusal, new(*ArgumentError))
	isStandard := x.px == roles.Price && x.qty == roles.Quantity && !x.args.has("role")
	return isRefused && isStandard && x.args.has("opening") && x.sym != roles.Symbol && !x.hasWritten
}
