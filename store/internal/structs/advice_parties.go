package structs

import (
	"reflect"
	"slices"

	"example.com/ledger/internal/format/roles"
)

// suggestParties gives their roles to the two accounts of a trade, unless the type has an account of its own.
func suggestParties(all []suggestion) {
	for _, pair := range [][2]string{{"buyer", "seller"}, {"taker", "maker"}} {
		first, second := accountOf(all, pair[0]), accountOf(all, pair[1])
		if first < 0 || second < 0 || hasRole(all, roles.Account) {
			continue
		}
		all[first].role, all[second].role = roles.Named(pair[0]), roles.Named(pair[1])
		return
	}
}

// accountOf returns the index of the field that seems to have the account of a party, or -1.
func accountOf(all []suggestion, party string) int {
	return slices.IndexFunc(all, func(x suggestion) bool {
		isOwner := hasWord(x.Name, party) && !hasWord(x.Name, "order", "fee", "side") &&
			hasWord(x.Name, "account", "acct", "user", "trader", "member", "firm", "customer", "wallet", "owner")
		isAccount := isOwner || roles.OfParty(x.Name) == roles.Named(party)
		return isAccount && x.isOpen() && x.typ.Kind() != reflect.Bool
	})
}

// isOfAccount reports whether a role is that of an account, whose strings repeat.
func isOfAccount(role string) bool {
	return slices.Contains([]string{roles.Account, roles.Taker, roles.Maker, roles.Buyer, roles.Seller}, role)
}
