package report

import (
	"slices"

	"example.com/ledger/internal/format/roles"
)

// roleNames are what the filters of orders, book, positions and lifecycle have in common.
type roleNames struct {
	aliases  map[string]string // the field for each name of a role, unless a field has that name
	accounts []string          // the fields in which a string that no record has yet selects nothing
}

// filterRoles can be named in such a filter. The state of an order has names of its own.
var filterRoles = []string{roles.Account, roles.Symbol, roles.Side, roles.Price, roles.Quantity, roles.Order,
	roles.Client, roles.Prior, roles.Kind}

// roleNamesOf returns the names for a stream. With ofOrders, the price and the quantity are those of the order, also
// where a record has those of its fill too.
func roleNamesOf(r roles.Resolver, ofOrders bool) roleNames {
	has := func(field string) bool {
		_, found := r.Schema.Member(field)
		return found
	}
	names := roleNames{aliases: map[string]string{}}
	for _, role := range filterRoles {
		field := r.Field(role)
		if ofOrders {
			field = r.Field(r.OfOrder(role))
		}
		for _, name := range []string{role, roles.Word(role)} {
			if has(field) && !has(name) {
				names.aliases[name] = field
			}
		}
	}
	parties := r.Parties()
	names.accounts = slices.DeleteFunc([]string{r.Field(roles.Account), parties.First, parties.Second},
		func(field string) bool { return !has(field) })
	return names
}
