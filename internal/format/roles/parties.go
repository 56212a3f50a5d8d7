package roles

import (
	"fmt"
	"slices"

	"example.com/ledger/schema"
)

// The roles in a record of a trade between two parties.
const (
	// The accounts. The side is the taker's. A buyer and a seller need no side.
	Taker  = "taker_acct"
	Maker  = "maker_acct"
	Buyer  = "buyer"
	Seller = "seller"

	// The IDs of their orders.
	TakerOrder  = "taker_order"
	MakerOrder  = "maker_order"
	BuyerOrder  = "buyer_order"
	SellerOrder = "seller_order"

	// The sequence numbers of their orders' records. Only a statement gives a field such a role.
	TakerSeq = "taker_seq"
	MakerSeq = "maker_seq"
)

var (
	orderIDRoles  = []string{TakerOrder, MakerOrder, BuyerOrder, SellerOrder}
	orderSeqRoles = []string{TakerSeq, MakerSeq}
	partyRoles    = slices.Concat([]string{Taker, Maker, Buyer, Seller}, orderIDRoles, orderSeqRoles)
)

// OfParty returns the role of a party, or of a party's order, that a field with this name usually has, or "".
func OfParty(name string) string {
	if Of(name) != "" {
		return ""
	}
	return byFoldedName()[Fold(name)]
}

// Named returns the role that a word in a statement means, or "". As the names of fields, taker and maker mean no
// accounts, because the shape fill has the orders in those.
func Named(word string) string {
	switch Fold(word) {
	case "taker":
		return Taker
	case "maker":
		return Maker
	}
	return byFoldedName()[Fold(word)]
}

// StatesParties reports whether a statement has a role of this file. m may be nil.
func StatesParties(m *schema.Meanings) bool {
	if m == nil {
		return false
	}
	for word := range m.Roles {
		if slices.Contains(partyRoles, Named(word)) {
			return true
		}
	}
	return false
}

// Parties are the fields with the two accounts of a trade.
type Parties struct {
	First, Second string // the taker's and the maker's, or the buyer's and the seller's; either may be ""
	IsFirstBuyer  bool
}

// Parties returns the accounts of a stream whose records have two. A stated role outranks a usual name. Beside an
// account, a buyer and a seller may be the brokers of its fill, so they count only if they are stated.
func (r Resolver) Parties() Parties {
	sides := Parties{First: r.existing(Buyer), Second: r.existing(Seller), IsFirstBuyer: true}
	liquidity := Parties{First: r.existing(Taker), Second: r.existing(Maker)}
	hasAccount := len(r.candidates(Account)) > 0
	isOtherName := liquidity.First != "" && r.IsGuessed(Taker)
	switch {
	case r.IsStated(Buyer), r.IsStated(Seller):
		return sides
	case hasAccount && isOtherName, liquidity.First == "" && liquidity.Second != "" && r.IsGuessed(Maker):
		return Parties{}
	case liquidity != Parties{}, hasAccount, !r.mayBeAccount(sides.First), !r.mayBeAccount(sides.Second):
		return liquidity
	}
	return sides
}

// mayBeAccount reports whether a field exists, and is too wide for a boolean.
func (r Resolver) mayBeAccount(field string) bool {
	m, found := r.Schema.Member(field)
	return found && m.Kind.Size() > 1
}

// IsMakersSide reports whether the name of a field says that it has the side of the order that has rested.
func IsMakersSide(name string) bool {
	return slices.Contains([]string{"makerside", "passiveside", "restingside"}, Fold(name))
}

// existing returns the field with a role, or "".
func (r Resolver) existing(role string) string {
	if field := r.Field(role); r.has(field) {
		return field
	}
	return ""
}

// A Naming is the way in which fills refer to their orders.
type Naming string

// The namings. The fields taker and maker of the shape fill may have either, so they are Unstated by themselves.
const (
	Unstated Naming = ""
	ByID     Naming = "id"
	BySeq    Naming = "seq"
)

// NamingOf returns the way in which a field of a fill refers to an order.
func (r Resolver) NamingOf(field string) Naming {
	isOf := func(role string) bool { return r.IsStated(role) && r.Field(role) == field }
	switch {
	case slices.ContainsFunc(orderSeqRoles, isOf):
		return BySeq
	case slices.ContainsFunc(orderIDRoles, isOf), field != "taker" && field != "maker":
		return ByID
	case slices.ContainsFunc(orderSeqRoles, r.IsStated): // the other party's field is stated
		return BySeq
	case slices.ContainsFunc(orderIDRoles, r.IsStated):
		return ByID
	}
	return Unstated
}

// IsOfMaker reports whether a field of a fill refers to the order that has rested.
func (r Resolver) IsOfMaker(field string) bool {
	return field == "maker" || field == r.Field(MakerSeq) || field == r.Field(MakerOrder)
}

// OrderFields returns the fields in which a fill refers to the orders of its parties.
func (r Resolver) OrderFields() (fields []string) {
	add := func(field string) {
		if field != "" && !slices.Contains(fields, field) {
			fields = append(fields, field)
		}
	}
	for _, name := range []string{"taker", "maker"} {
		isAccount := name == r.Field(Taker) || name == r.Field(Maker)
		if r.has(name) && !isAccount {
			add(name)
		}
	}
	if slices.ContainsFunc(orderSeqRoles, r.IsStated) {
		for _, role := range orderSeqRoles {
			if r.IsStated(role) {
				add(r.Field(role))
			}
		}
		return fields
	}
	mayGuess := fields == nil && r.existing(Order) == ""
	for _, role := range orderIDRoles {
		isStandard := !r.IsGuessed(role) && (role == TakerOrder || role == MakerOrder)
		if r.IsStated(role) || isStandard || mayGuess {
			add(r.existing(role))
		}
	}
	return fields
}

// checkNamings refuses a statement by which one field has both IDs and sequence numbers.
func checkNamings(m *schema.Meanings) error {
	for _, bySeq := range orderSeqRoles {
		for _, byID := range orderIDRoles {
			if field := m.Roles[bySeq]; field != "" && field == m.Roles[byID] {
				return fmt.Errorf("%s cannot be both the %s and the %s; withdraw one, as in --role %[2]s=", field,
					bySeq, byID)
			}
		}
	}
	return nil
}
