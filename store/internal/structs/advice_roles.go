package structs

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// This file finds the fields that may have a role although their whole names do not say so. They get their places in a
// record first, and the advice names them for each role that remains open.

// ownName returns the name of the field without those of the structs that it is nested in.
func (x suggestion) ownName() string { return snakeCase(x.path[strings.LastIndexByte(x.path, '.')+1:]) }

func (x suggestion) isNested() bool { return strings.Contains(x.path, ".") }

func (x suggestion) isTime() bool {
	return x.usedRole() == "" && (x.bare().typ == timeType || (isTimeName(x.Name) && x.possibleRole() == ""))
}

func (x suggestion) isID() bool { return hasWord(lastWord(x.Name), "id", "uuid") }

func (x suggestion) isFee() bool { return hasWord(lastWord(x.Name), feeWords...) }

// isNumberAsText reports whether the advice keeps the digits of a number as text.
func (x suggestion) isNumberAsText() bool {
	c, _ := x.column()
	return c.form == idText && strings.Contains(x.remark, keepsDigits)
}

// possibleRole returns the role of the field, or that for which the end of its name is usual, or "".
func (x suggestion) possibleRole() string {
	if role := x.usedRole(); role != "" || x.bare().typ == timeType {
		return role
	}
	for name := x.Name; strings.Contains(name, "_"); {
		_, name, _ = strings.Cut(name, "_")
		if role := roles.Of(name); role != "" {
			return role
		}
	}
	for _, vague := range vagueNames {
		if slices.Contains(vague.names, x.ownName()) && vague.role != roles.Order {
			return vague.role
		}
	}
	return cmp.Or(roles.OfParty(x.Name), x.amountRole())
}

// mayHaveRole also holds for a short text or an enumeration, which may be a symbol, an account or a kind under any
// name, and for a number with decimals, which may be a price, a quantity or a fee.
func (x suggestion) mayHaveRole() bool {
	if x.possibleRole() != "" || x.isStatus() || x.isFee() {
		return true
	}
	c, _ := x.column()
	isEnumeration := c.form <= integer && nameOf(x.bare().typ, 1) != ""
	return !x.isID() && (c.form == dictText || c.Scale > 0 || isEnumeration)
}

// isFurtherAmount reports whether x is a price or a quantity, such as a mark price, whose role another field has.
func isFurtherAmount(all []suggestion, x suggestion) bool {
	role := x.possibleRole()
	isAmount := role == roles.Price || role == roles.Quantity
	return isAmount && x.usedRole() == "" && hasRole(all, role) && !describesOrder(all)
}

// suggestNestedRoles gives a role that no field has to the one nested field whose own name is usual for it.
func suggestNestedRoles(all []suggestion) {
	for _, role := range []string{roles.Symbol, roles.Side, roles.Account} {
		i, isOne := onlyIndex(all, func(x suggestion) bool {
			return x.isOpen() && x.usedRole() == "" && x.isNested() && roles.Of(x.ownName()) == role
		})
		if isOne && !hasRole(all, role) && (role != roles.Account || !hasParties(all)) {
			all[i].role = role
		}
	}
}

// suggestLatestFill names the price and the quantity of an order's latest fill. They are those beside a nested order, or
// else those with the word "last" in an order. By their new names, queries read each record as a report with its fill.
func suggestLatestFill(all []suggestion) {
	hasNestedOrder := slices.ContainsFunc(all, func(x suggestion) bool {
		return x.isNested() && x.amountRole() == roles.Filled
	})
	mayBeOfFill := func(x suggestion) bool {
		if hasNestedOrder {
			return x.isOpen() && !x.isNested()
		}
		return x.isOpen() && hasWord(x.Name, "last") && describesOrder(all)
	}
	find := func(role string) (int, bool) {
		if i, isOne := onlyIndex(all, func(x suggestion) bool { return mayBeOfFill(x) && x.usedRole() == role }); isOne {
			return i, true
		}
		return onlyIndex(all, func(x suggestion) bool { return mayBeOfFill(x) && x.possibleRole() == role })
	}
	px, hasPrice := find(roles.Price)
	qty, hasQuantity := find(roles.Quantity)
	if !hasPrice || !hasQuantity || slices.ContainsFunc(all, isLastQuantity) {
		return
	}
	all[px].Name, all[px].remark = "last_px", "check that this is the price of the latest fill"
	all[qty].Name, all[qty].remark = "last_qty", "check that this is the quantity of the latest fill"
}

// onlyIndex returns the index of the field for which holds is true, if there is exactly one.
func onlyIndex(all []suggestion, holds func(suggestion) bool) (int, bool) {
	i := slices.IndexFunc(all, holds)
	return i, i >= 0 && !slices.ContainsFunc(all[i+1:], holds)
}

// mayBeOpenAmount reports whether x may be the price or the quantity, and no field has that role. An average has too
// many decimals for a number, so it counts only if the type has a quantity and no other price.
func mayBeOpenAmount(all []suggestion, x suggestion) bool {
	role := x.possibleRole()
	if (role != roles.Price && role != roles.Quantity) || hasRole(all, role) || describesOrder(all) {
		return false
	}
	if !hasWord(x.Name, "average", "avg") {
		return true
	}
	_, isOnlyOne := onlyIndex(all, func(other suggestion) bool { return other.possibleRole() == role })
	hasQuantity := slices.ContainsFunc(all, func(other suggestion) bool { return other.possibleRole() == roles.Quantity })
	return isOnlyOne && hasQuantity
}

const offerFills = ` If each record is a fill of its own, give Config.Meanings the Holds "fills".`

// askForRoles returns a request for each role that positions needs, and that no stored field has. A type that has none
// of those roles is not about trading, and gets no request.
func askForRoles(all []suggestion) (requests []string) {
	stored := slices.DeleteFunc(slices.Clone(all), func(x suggestion) bool { return x.tag == "-" })
	needed := []string{roles.Price, roles.Quantity, roles.Symbol, roles.Side}
	if !slices.ContainsFunc(stored, func(x suggestion) bool { return slices.Contains(needed, x.possibleRole()) }) {
		return nil
	}
	if describesOrder(all) && !slices.ContainsFunc(stored, isLastQuantity) {
		needed = []string{roles.Symbol, roles.Side}
		requests = append(requests, "For positions, name the fields with the order's latest fill last_px and last_qty, "+
			"or add role=kind to a field that tells fills from other records."+offerFills)
	} else if mayHaveKinds(stored) && !describesOrder(all) {
		needed = append(needed, roles.Kind)
	}
	if !hasParties(stored) {
		needed = append(needed, roles.Account)
	}
	for _, role := range needed {
		if !hasRole(stored, role) && (role != roles.Side || !hasRole(stored, roles.Buyer)) {
			requests = append(requests, askForRole(stored, role))
		}
	}
	return requests
}

// mayHaveKinds reports whether queries will ask which records are fills. An order has several events, of which only a
// fill has the ID of a trade, and a field such as exec_type usually tells those events apart.
func mayHaveKinds(stored []suggestion) bool {
	namesEvents := slices.ContainsFunc(stored, func(x suggestion) bool { return roles.NamesEvents(x.Name) })
	return namesEvents || (hasRole(stored, roles.Order) && !hasRole(stored, roles.Trade))
}

// askForRole returns the request for one role, with the fields that may have it.
func askForRole(stored []suggestion, role string) string {
	var likely, others []string
	for _, x := range stored {
		switch {
		case x.usedRole() != "" || x.isTime() || !x.canHold(role):
		case x.possibleRole() == role:
			likely = append(likely, x.path)
		case x.possibleRole() == "":
			others = append(others, x.path)
		}
	}
	request := fmt.Sprintf("No field has role=%s.", roles.Word(role))
	if role == roles.Price || role == roles.Quantity {
		request = fmt.Sprintf("No field has role=%s, which needs a number: give a text scale=9 in place of dict or "+
			"char40.", roles.Word(role))
	}
	if candidates := slices.Concat(likely, others); len(candidates) > 0 {
		request += " It may be " + strings.Join(candidates, " or ") + "."
	}
	switch role {
	case roles.Account:
		request += ` If there is none, give Config.Meanings the Roles {"account": ""}.`
	case roles.Kind:
		request += offerFills
	}
	return request
}

// canHold reports whether the type of a field suits a role.
func (x suggestion) canHold(role string) bool {
	f := x.bare()
	if f.typ.Kind() == reflect.Bool {
		return role == roles.Side || role == roles.Kind
	}
	c, _ := x.column()
	if role == roles.Price || role == roles.Quantity {
		return !x.isID() && !x.isFee() && c.form != dictText
	}
	if x.isNumberAsText() || hasWord(x.Name, feeWords...) { // also the currency of a fee
		return false
	}
	return c.Scale == 0 && (!x.isID() || role == roles.Account || role == roles.Symbol)
}
