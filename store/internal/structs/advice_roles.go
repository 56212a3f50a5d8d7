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
	if x.possibleRole() != "" || x.isStatus() {
		return true
	}
	c, _ := x.column()
	isEnumeration := c.form <= integer && nameOf(x.bare().typ, 1) != ""
	return !x.isID() && (c.form == dictText || c.Scale > 0 || isEnumeration)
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

// suggestLatestFill names the price and the quantity beside a nested order as those of the order's latest fill. By
// these names, queries read each record as a report with its fill.
func suggestLatestFill(all []suggestion) {
	hasNestedOrder := slices.ContainsFunc(all, func(x suggestion) bool {
		return x.isNested() && x.amountRole() == roles.Filled
	})
	outer := func(role string) (int, bool) {
		isOuter := func(x suggestion) bool { return x.isOpen() && !x.isNested() }
		if i, isOne := onlyIndex(all, func(x suggestion) bool { return isOuter(x) && x.usedRole() == role }); isOne {
			return i, true
		}
		return onlyIndex(all, func(x suggestion) bool { return isOuter(x) && x.possibleRole() == role })
	}
	px, hasPrice := outer(roles.Price)
	qty, hasQuantity := outer(roles.Quantity)
	if !hasNestedOrder || !hasPrice || !hasQuantity || slices.ContainsFunc(all, isLastQuantity) {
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

// mayBeOpenAmount reports whether x may be the price or the quantity, and no field has that role.
func mayBeOpenAmount(all []suggestion, x suggestion) bool {
	role := x.possibleRole()
	isAmount := role == roles.Price || role == roles.Quantity
	return isAmount && !hasRole(all, role) && !describesOrder(all)
}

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
			"or add role=kind to a field that tells fills from other records.")
	} else if hasRole(stored, roles.Order) && !hasRole(stored, roles.Trade) && !describesOrder(all) {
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
		request = fmt.Sprintf("No field has role=%s, which needs a number: give a text scale=9 in place of dict.",
			roles.Word(role))
	}
	if candidates := slices.Concat(likely, others); len(candidates) > 0 {
		request += " It may be " + strings.Join(candidates, " or ") + "."
	}
	switch role {
	case roles.Account:
		request += ` If there is none, give Config.Meanings the Roles {"account": ""}.`
	case roles.Kind:
		request += ` If each record is a fill, give Config.Meanings the Holds "fills".`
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
		return !x.isID() && c.form != dictText
	}
	return c.Scale == 0 && (!x.isID() || role == roles.Account || role == roles.Symbol)
}
