package structs

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

// This file holds the heuristics that guess a tag from a field's name. A guess is only printed, for the user to paste.

func hasWord(name string, words ...string) bool {
	return slices.ContainsFunc(strings.Split(name, "_"), func(word string) bool { return slices.Contains(words, word) })
}

func lastWord(name string) string { return name[strings.LastIndexByte(name, '_')+1:] }

func isTimeName(name string) bool {
	return hasWord(name, "time", "timestamp", "ts", "mts", "at", "date", "datetime", "millis", "clock", "created",
		"updated") && !hasWord(name, "force", "by", "price")
}

// vagueNames lists field names that hint at a role (what a field means to queries, such as price), but too weakly for
// queries to rely on. If a struct has several of the names for one role, the earliest name in the list gets the role.
var vagueNames = []struct {
	role, beside string // role is suggested only if beside is "", or if some field has beside as its role
	names        []string
}{
	{roles.Symbol, "", []string{"trading_symbol", "tradingsymbol", "asset_pair", "coin", "market"}},
	{roles.Side, "", []string{"transaction_type", "maker_side"}},
	{roles.Side, "", sideFlags},
	{roles.Price, "", []string{"limit_price", "average_price", "avg_price"}},
	{roles.Quantity, "", []string{"amount", "exec_amount", "fill_sz"}},
	{roles.Order, roles.Status, []string{"id"}},
	{roles.OrderQuantity, roles.Status, []string{"qty_initial", "initial_qty", "original_qty", "original_quantity"}},
	{roles.Leaves, roles.Status, []string{"qty_remaining"}},
}

var feeWords = []string{"fee", "fees", "commission", "rebate"}

// sideFlags are the names of a bool that tells the side.
var sideFlags = []string{"buy", "is_buy", "is_buyer", "buys", "bid", "is_bid", "sell", "is_sell", "is_ask",
	"taker_buys", "taker_is_buyer", "is_taker_buy", "buyer_is_taker", "buyer_is_maker", "is_buyer_maker"}

// isOpen reports whether a role may still be suggested for the field: the field has no tag and no role yet.
func (x suggestion) isOpen() bool { return x.field.tag == "" && x.role == "" }

// hasRole reports whether any field has the role (a meaning to queries, such as symbol). It ignores a field named
// product: that name implies a symbol, but such a field often holds something else, such as a margin type.
func hasRole(all []suggestion, role string) bool {
	return slices.ContainsFunc(all, func(x suggestion) bool { return x.usedRole() == role && x.Name != "product" })
}

// suggestRoles assigns roles to fields with vague names, unless another field already has the role.
func suggestRoles(all []suggestion) {
	isState := hasRole(all, roles.Status)
	if isState || hasRole(all, roles.Filled) {
		separateRivals(all, roles.Price, roles.OrderPrice)
		separateRivals(all, roles.Quantity, roles.OrderQuantity)
	}
	if describesOrder(all) {
		suggestOrderRoles(all)
	}
	suggestParties(all)
	suggestNestedRoles(all)
	for _, vague := range vagueNames {
		for _, name := range vague.names {
			i := slices.IndexFunc(all, func(x suggestion) bool { return x.Name == name && x.isOpen() })
			if i < 0 || hasRole(all, vague.role) || (vague.beside != "" && !hasRole(all, vague.beside)) {
				continue
			}
			isBool := all[i].typ.Kind() == reflect.Bool
			staysText := hasWord(name, "average", "avg") && all[i].bare().isText() // too many decimals for a price
			if isBool == slices.Contains(sideFlags, name) && !staysText {
				all[i].role = vague.role
			}
		}
	}
	suggestOwner(all)
	isOnChain := slices.ContainsFunc(all, func(x suggestion) bool { return hasWord(x.Name, "hash", "address", "wallet") })
	for i, x := range all {
		all[i].isAverage = isState && hasWord(x.Name, "fill", "filled", "executed")
		all[i].mayBeHash = isOnChain
	}
}

// separateRivals suggests distinct roles if an order has several price (or quantity) fields, because queries refuse to
// choose among them. The last two arguments are the roles for a fill's value and for the order's value. For example,
// given the fields LastPx and Price, LastPx keeps roles.Price, and Price gets roles.OrderPrice.
func separateRivals(all []suggestion, role, ofOrder string) {
	var rivals []*suggestion
	for i, x := range all {
		if x.usedRole() == role {
			rivals = append(rivals, &all[i])
		}
	}
	isStated := slices.ContainsFunc(rivals, func(x *suggestion) bool { return x.role != "" })
	if len(rivals) < 2 || isStated {
		return
	}
	plain := role
	if slices.ContainsFunc(rivals, func(x *suggestion) bool { return hasWord(x.Name, "last") }) {
		plain = ofOrder
	}
	for _, x := range rivals {
		wanted := plain
		switch {
		case role == roles.Quantity && hasWord(x.Name, "filled", "executed"):
			wanted = roles.Filled
		case strings.Contains(x.Name, "_"):
			continue
		}
		isTaken := slices.ContainsFunc(all, func(other suggestion) bool { return other.role == wanted })
		if x.field.tag == "" && !isTaken && (wanted == role || !hasRole(all, wanted)) {
			x.role = wanted
		}
	}
}

// usualOptions returns the default tag options for a field of this type and name, without any null option.
func (x *suggestion) usualOptions() string {
	f := x.bare()
	isPlain := f.converter == nil
	switch {
	case isPlain && (f.typ == timeType || integerKind(f.typ) != 0):
		return ""
	case isPlain && isByteArray(f.typ) && f.typ.Len() == schema.UUID.Size():
		return ",uuid"
	case isPlain && isFloat(f.typ):
		scale, _ := x.usualScale()
		return fmt.Sprintf(",scale=%d,round", scale)
	case f.isText():
		return x.textOptions()
	}
	return ""
}

// otherScale is the default scale, for a decimal whose name does not hint at its magnitude.
const otherScale = 8

// usualScale guesses from the field's name how many of the 19 digits of an i64 should be decimals. isLimited reports
// whether the field's values normally have few decimals, as a limit price does and an average does not.
func (x *suggestion) usualScale() (scale int, isLimited bool) {
	last := lastWord(x.Name)
	isAny := func(wanted ...string) bool {
		return slices.Contains(wanted, x.usedRole()) || slices.Contains(wanted, roles.Of(last))
	}
	switch {
	case isTimeName(x.Name): // leave 13 digits before the point, enough for a Unix time in milliseconds
		return 6, false
	case last == "amount", last == "cost": // an amount without a role is often a cost, whose decimals are not limited
		return 10, x.role != ""
	case x.usedRole() == roles.Price, x.usedRole() == roles.OrderPrice, x.Name == "rate":
		return 10, !x.isAverage
	case hasWord(last, "average", "avg"):
		return 10, false
	case hasWord(x.Name, "price", "px"), isFloat(x.bare().typ) && hasWord(last, "stop", "limit"):
		// Only order prices have few decimals. An average, mark or index price is not a multiple of the tick size.
		return 10, isAny(roles.Price) && hasWord(x.Name, "limit", "stop", "trigger")
	case hasWord(last, feeWords...), last == "rate": // these are small and have many decimals
		return 12, false
	case isAny(roles.Quantity, roles.OrderQuantity, roles.Filled, roles.Leaves):
		return 9, !hasWord(x.Name, "quote")
	}
	return otherScale, false
}

// keepsDigits begins the remark on a number that stays text.
const keepsDigits = "text keeps all digits"

// textOptions suggests how to store a text field, and returns the tag options. A number with few decimals, such as a
// limit price, becomes a scaled integer. Other numbers stay text in the record, because a fee or a cost may not fit a
// scaled i64. Times and most IDs also stay text in the record. Any other text goes to the dictionary.
func (x *suggestion) textOptions() string {
	texts := x.bare().newTexts(dictText)
	_, notNumber := values.ParseExact(texts.zeroText(), schema.I64, 0)
	last, role := lastWord(x.Name), x.usedRole()
	scale, isLimited := x.usualScale()
	isAmount := scale > otherScale || hasWord(last, "value", "funds", "total", "notional", "pnl", "profit")
	repeats := role == roles.Symbol || isOfAccount(role) || hasWord(x.Name, "asset", "market", "token", "user")
	isID := hasWord(last, "id", "uuid", "oid", "tid") || slices.Contains([]string{roles.Order, roles.Client}, role) ||
		x.isOrderOfParty()
	switch {
	case x.mayBeAmount && !isLimited: // as a text, it could not take the role later
		return fmt.Sprintf(",scale=%d,round,null=min", scale)
	case isLimited && texts.methods: // a decimal type may hold a quotient of any length, so it needs rounding
		return fmt.Sprintf(",scale=%d,round,null=min", scale)
	case isLimited:
		return fmt.Sprintf(",scale=%d,null=min", scale)
	case isTimeName(x.Name):
		return ",char40"
	case isID && x.mayBeHash: // a hash of 0x and 64 digits does not fit char64
		return ",dict"
	case isID && !repeats:
		return ",char64"
	case isAmount, notNumber == nil:
		x.remark = fmt.Sprintf("%s; for sums, replace char40 by scale=%d,null=min", keepsDigits, scale)
		return ",char40"
	}
	return ",dict"
}
