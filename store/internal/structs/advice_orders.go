package structs

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
)

// This file has the advice for a type that may be the state of an order. Queries need to know the quantity of that
// order, and how much of it is filled or left.

// isStatus reports whether a field may have the status of an order. An address has a state too, so that name is no
// role. Each message of protobuf has a struct of that name, which is no data.
func (x suggestion) isStatus() bool {
	isMachinery := x.bare().typ.Kind() == reflect.Struct && !x.bare().isText()
	return x.usedRole() == roles.Status || (x.Name == "state" && !isMachinery)
}

func (x suggestion) isOrderID() bool {
	return x.Name == "id" || x.usedRole() == roles.Order || x.usedRole() == roles.Client
}

func describesOrder(all []suggestion) bool {
	hasState := slices.ContainsFunc(all, suggestion.isStatus) || hasRole(all, roles.Filled)
	return hasState && slices.ContainsFunc(all, suggestion.isOrderID)
}

// omitsStatus reports whether the struct has an order's ID and a status, but stores no status.
func (s *Struct) omitsStatus() bool {
	var hasID, omits bool
	for i, f := range slices.Concat(s.fields, s.omitted) {
		x := suggestion{field: f}
		if x.usedRole() == "" && !x.isStatus() && !x.isOrderID() { // a name may begin with that of an embedded struct
			x.Name = snakeCase(f.path[strings.LastIndexByte(f.path, '.')+1:])
		}
		hasID = hasID || x.isOrderID()
		if x.isStatus() && i < len(s.fields) {
			return false
		}
		omits = omits || x.isStatus()
	}
	return hasID && omits
}

// qualifiers make a quantity one of an order, in any position: RemainingSize, or QtyFilled.
var qualifiers = map[string]string{
	"filled": roles.Filled, "executed": roles.Filled, "cum": roles.Filled, "cumulative": roles.Filled,
	"remaining": roles.Leaves, "leaves": roles.Leaves,
	"order": roles.OrderQuantity, "orig": roles.OrderQuantity, "original": roles.OrderQuantity,
	"initial": roles.OrderQuantity,
}

// amountRole returns the role that a field has by the words of its name, or "". Without a qualifier it is Quantity.
func (x suggestion) amountRole() string {
	f := x.bare()
	isInteger := integerKind(f.typ) != 0 && f.typ.Kind() != reflect.Bool
	if f.typ == timeType || (!isInteger && !isFloat(f.typ) && !f.isText()) {
		return ""
	}
	role, hasNoun := roles.Quantity, false
	for word := range strings.SplitSeq(x.Name, "_") {
		switch {
		case word == "amount", roles.Of(word) == roles.Quantity:
			hasNoun = true
		case qualifiers[word] == "":
			return ""
		default:
			role = qualifiers[word]
		}
	}
	if role == roles.OrderQuantity && !hasNoun {
		return ""
	}
	return role
}

// suggestOrderRoles states the amounts of an order. A filled amount counts only beside the order's quantity: alone, it
// may be the size of a fill.
func suggestOrderRoles(all []suggestion) {
	isAmount := func(x suggestion) bool { return hasWord(x.Name, "amount") }
	isWhole := func(x suggestion) bool {
		return x.amountRole() == roles.Quantity || x.amountRole() == roles.OrderQuantity
	}
	amountsAreMoney := slices.ContainsFunc(all, func(x suggestion) bool { return isWhole(x) && !isAmount(x) })
	state := func(role, byName string) {
		i := slices.IndexFunc(all, func(x suggestion) bool {
			return x.isOpen() && x.amountRole() == byName && (!isAmount(x) || !amountsAreMoney)
		})
		if i >= 0 && !hasRole(all, role) {
			all[i].role = role
		}
	}
	if slices.ContainsFunc(all, isLastQuantity) {
		state(roles.OrderQuantity, roles.Quantity)
	}
	state(roles.OrderQuantity, roles.OrderQuantity)
	// Beside FilledQty alone, Amount may be money.
	mayBeFill := !amountsAreMoney && hasRole(all, roles.Quantity) && !hasRole(all, roles.OrderQuantity)
	if slices.ContainsFunc(all, isWhole) && !mayBeFill {
		state(roles.Filled, roles.Filled)
	}
	state(roles.Leaves, roles.Leaves)
	i := slices.IndexFunc(all, func(x suggestion) bool { return x.isOpen() && x.isStatus() })
	if i >= 0 && !hasRole(all, roles.Status) && (hasRole(all, roles.Filled) || hasRole(all, roles.Leaves)) {
		all[i].role = roles.Status
	}
}

func isLastQuantity(x suggestion) bool {
	return x.usedRole() == roles.Quantity && hasWord(x.Name, "last")
}

// askForAmounts returns a comment for each amount of an order that no stored field is known to have.
func askForAmounts(all []suggestion) (requests []string) {
	if !describesOrder(all) {
		return nil
	}
	stored := slices.DeleteFunc(slices.Clone(all), func(x suggestion) bool { return x.tag == "-" })
	const request = "If this is an order, add %s to the field with %s."
	hasQuantity := slices.ContainsFunc(stored, func(x suggestion) bool {
		return x.usedRole() == roles.Quantity && !isLastQuantity(x) && x.amountRole() != roles.Filled
	})
	if !hasQuantity && !hasRole(stored, roles.OrderQuantity) {
		requests = append(requests, fmt.Sprintf(request, "role=order_quantity", "its quantity"))
	}
	if !hasRole(stored, roles.Filled) && !hasRole(stored, roles.Leaves) {
		requests = append(requests, fmt.Sprintf(request, "role=filled or role=leaves", "its filled or remaining amount"))
	}
	return requests
}
