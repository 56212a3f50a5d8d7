package structs

import (
	"reflect"
	"slices"

	"example.com/ledger/internal/format/roles"
)

// suggestParties gives their roles to the two accounts of a trade, unless the type has an account of its own.
func suggestParties(all []suggestion) {
	if hasRole(all, roles.Account) || hasParties(all) {
		return
	}
	for _, pair := range [][2]string{{"buyer", "seller"}, {"taker", "maker"}} {
		if first, second := accountOf(all, pair[0]), accountOf(all, pair[1]); first >= 0 && second >= 0 {
			all[first].role, all[second].role = roles.Named(pair[0]), roles.Named(pair[1])
			return
		}
	}
	var names []string
	for _, x := range all {
		if x.mayBeAccount() {
			names = append(names, x.Name)
		}
	}
	p := possibleParties(names)
	first, second := indexOfName(all, p.First), indexOfName(all, p.Second)
	switch {
	case p.IsFirstBuyer:
		all[first].role, all[second].role = roles.Buyer, roles.Seller
	case p.First != "" && slices.ContainsFunc(all, suggestion.isOrderOfParty): // otherwise these may be the orders
		all[first].role, all[second].role = roles.Taker, roles.Maker
	case p.First != "":
		all[first].remark = "add role=taker if this is an account, or role=taker_order if it is an order"
		all[second].remark = "add role=maker or role=maker_order likewise"
	}
}

func indexOfName(all []suggestion, name string) int {
	return slices.IndexFunc(all, func(x suggestion) bool { return x.Name == name })
}

// hasParties reports whether some field has the role of a party's account.
func hasParties(all []suggestion) bool {
	return slices.ContainsFunc(all, func(x suggestion) bool { return x.role != roles.Account && isOfAccount(x.role) })
}

// accountOf returns the index of the field that seems to have the account of a party, or -1.
func accountOf(all []suggestion, party string) int {
	return slices.IndexFunc(all, func(x suggestion) bool {
		isOwner := hasWord(x.Name, party) && !hasWord(x.Name, "order", "fee", "side") &&
			hasWord(x.Name, "account", "acct", "user", "trader", "member", "firm", "customer", "wallet", "owner")
		isAccount := isOwner || roles.OfParty(x.Name) == roles.Named(party)
		return isAccount && x.mayBeAccount()
	})
}

func (x suggestion) mayBeAccount() bool { return x.isOpen() && x.bare().typ.Kind() != reflect.Bool }

func (x suggestion) isOrderOfParty() bool {
	ofOrders := []string{roles.TakerOrder, roles.MakerOrder, roles.BuyerOrder, roles.SellerOrder}
	return slices.Contains(ofOrders, roles.OfParty(x.Name))
}

// sideTag returns the tag of a bool that tells the side. That of a trade is the taker's.
func sideTag(name string) string {
	if hasWord(name, "maker") != hasWord(name, "sell", "sells", "seller", "ask") {
		return "side,buy=false,sell=true"
	}
	return "side,buy=true,sell=false"
}

// isOfAccount reports whether a role is that of an account, whose strings repeat.
func isOfAccount(role string) bool {
	return slices.Contains([]string{roles.Account, roles.Taker, roles.Maker, roles.Buyer, roles.Seller}, role)
}

// suggestOwner gives the role of the account to the field that says whose order or fill a record is.
func suggestOwner(all []suggestion) {
	if hasRole(all, roles.Account) || hasParties(all) || !hasRole(all, roles.Side) {
		return
	}
	for _, name := range []string{"user_id", "user", "trader_id", "trader", "owner_id", "owner", "customer_id"} {
		if i := indexOfName(all, name); i >= 0 && all[i].mayBeAccount() {
			all[i].role = roles.Account
			return
		}
	}
}
