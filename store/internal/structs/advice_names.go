package structs

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
)

// This file has all that the advice concludes from a field's name. Each guess is printed, and the user pastes it.

func hasWord(name string, words ...string) bool {
	return slices.ContainsFunc(strings.Split(name, "_"), func(word string) bool { return slices.Contains(words, word) })
}

func lastWord(name string) string { return name[strings.LastIndexByte(name, '_')+1:] }

func isTimeName(name string) bool {
	return hasWord(name, "time", "timestamp", "ts", "mts", "at", "date", "datetime", "millis", "clock", "created",
		"updated") && !hasWord(name, "force", "by", "price")
}

// suggestRoles gives roles to the names that are too vague for queries to assume, unless another field has the role.
func suggestRoles(all []suggestion) {
	has := func(role string) bool {
		return slices.ContainsFunc(all, func(x suggestion) bool { return x.usedRole() == role })
	}
	vague := map[string]string{"coin": roles.Symbol, "market": roles.Symbol, "asset_pair": roles.Symbol,
		"amount": roles.Quantity, "exec_amount": roles.Quantity, "fill_sz": roles.Quantity, "limit_price": roles.Price,
		"buy": roles.Side, "is_buy": roles.Side, "is_buyer": roles.Side}
	if has(roles.Status) {
		vague["id"] = roles.Order
	}
	for i, x := range all {
		role, isBool := vague[x.Name], x.typ.Kind() == reflect.Bool
		if role != "" && !has(role) && x.field.tag == "" && isBool == (role == roles.Side) {
			all[i].role = role
		}
		all[i].isAverage = has(roles.Status) && hasWord(x.Name, "fill", "filled", "executed")
	}
}

// usualOptions returns how a field of this type and name is stored, without the null of a wrapper.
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

// otherScale is for a decimal whose name says nothing of its size.
const otherScale = 8

// usualScale divides the 19 digits of an i64. It reports whether the decimals of such a field have a usual limit.
func (x *suggestion) usualScale() (scale int, isLimited bool) {
	last := lastWord(x.Name)
	isAny := func(wanted ...string) bool {
		return slices.Contains(wanted, x.usedRole()) || slices.Contains(wanted, roles.Of(last))
	}
	switch {
	case isTimeName(x.Name): // it may count milliseconds
		return 6, false
	case last == "amount", last == "cost": // without a role, an amount is often a cost
		return 10, x.role != ""
	case x.usedRole() == roles.Price, x.usedRole() == roles.OrderPrice, x.Name == "rate":
		return 10, !x.isAverage
	case hasWord(x.Name, "price", "px"), isFloat(x.bare().typ) && hasWord(last, "stop", "limit"):
		// An average, a mark or an index is not a multiple of the tick.
		return 10, isAny(roles.Price) && hasWord(x.Name, "limit", "stop", "trigger")
	case hasWord(last, "fee", "fees", "commission", "rebate", "rate"): // they are small products of other decimals
		return 12, false
	case isAny(roles.Quantity, roles.Filled, roles.Leaves):
		return 9, !hasWord(x.Name, "quote")
	}
	return otherScale, false
}

// textOptions gives a scale only to decimals that one can hold. A product such as a fee or a cost may have 20
// decimals or be in the billions, so it stays text. The dictionary takes any other text.
func (x *suggestion) textOptions() string {
	texts := x.bare().newTexts(dictText)
	_, notNumber := ParseNumber(texts.zeroText(), schema.I64, 0)
	last, role := lastWord(x.Name), x.usedRole()
	scale, isLimited := x.usualScale()
	isAmount := scale > otherScale || hasWord(last, "value", "funds", "total", "notional", "pnl", "profit")
	repeats := role == roles.Symbol || role == roles.Account || hasWord(x.Name, "asset", "market", "token", "user")
	isID := hasWord(last, "id", "uuid", "oid", "tid") || slices.Contains([]string{roles.Order, roles.Client}, role)
	switch {
	case isLimited:
		return fmt.Sprintf(",scale=%d,null=min", scale)
	case isTimeName(x.Name):
		return ",char40"
	case isID && !repeats:
		return ",char64"
	case isAmount, notNumber == nil:
		x.remark = fmt.Sprintf("text keeps all digits; for sums, replace char40 by scale=%d,null=min", scale)
		return ",char40"
	}
	return ",dict"
}
