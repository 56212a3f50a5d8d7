package structs

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// This file suggests struct tags for a type that may describe the state of an order. Queries need to know the order's
// quantity, and how much of it is filled or remaining.

// isStatus reports whether the field may hold an order's status: it has the status role, or is named "state". That name
// alone implies no role, because postal addresses have a state too. A field named "state" does not count if it is a
// struct, because every protobuf message has such an internal field.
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

// omitsStatus reports whether the struct has an order ID and a status field, but stores no status field.
func (s *Struct) omitsStatus() bool {
	var hasID, omits bool
	for i, f := range slices.Concat(s.fields, s.omitted) {
		x := suggestion{field: f}
		if x.usedRole() == "" && !x.isStatus() && !x.isOrderID() { // try the path's end: Status in Order.Status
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

// qualifiers maps a word anywhere in a field name to the role that it implies, as in RemainingSize or QtyFilled.
var qualifiers = map[string]string{
	"filled": roles.Filled, "executed": roles.Filled, "cum": roles.Filled, "cumulative": roles.Filled,
	"remaining": roles.Leaves, "leaves": roles.Leaves,
	"order": roles.OrderQuantity, "orig": roles.OrderQuantity, "original": roles.OrderQuantity,
	"initial": roles.OrderQuantity,
}

// amountRole guesses from the field's name which of an order's quantities the field holds. It returns the role, or "".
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

// suggestOrderRoles finds the fields for an order's total, filled and remaining quantities, and assigns their roles. It
// assigns roles.Filled only if a field holds the total. Without a total, a "filled" field may be one fill's size.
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
	// Do not assign roles.Filled in a struct such as {Amount, FilledQty}, which could be one fill's cost and size.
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

// askForAmounts returns requests that the user tag an order's quantity and filled amount, if no field has those roles.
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
