package query

import (
	"strconv"

	"example.com/ledger/internal/format/syntax"
)

// An orderID is an order as it is printed, and as the stream of orders stores it.
type orderID struct {
	text   string
	code   uint64
	stored bool // code is valid
	inline bool // the fields are IDs, which hold text
}

// inlineOrder reports whether the fields that name an order are IDs. fills may be nil.
func (o *LifecycleOptions) inlineOrder(orders, fills *Query, orderFields, fillFields []string) (bool, error) {
	_, columns, err := storedNames(orders.s, orderFields)
	if err != nil {
		return false, nil // the scan reports it
	}
	for i := 0; fills != nil && i < len(fillFields); i++ {
		if c, err := lookupAny(fills.s, fillFields[i], 0); err == nil {
			columns = append(columns, c)
		}
	}
	first := columns[0]
	for _, c := range columns {
		if err := checkSameKind(first, c, 0); err != nil {
			return false, err
		}
	}
	if !first.kind.IsID() {
		return false, nil
	}
	words, err := literal{form: formText, text: o.Name}.idWords(first)
	if err == nil && isZero(words) {
		err = syntax.BadAt(0, "%s is an ID (%v), and %q stands for no ID: name an order", first.name, first.kind,
			o.Name)
	}
	return true, err
}

func (o *LifecycleOptions) orderID(field string, code uint64) orderID {
	id := orderID{text: o.Name, code: code, stored: true}
	if id.text != "" {
		id.code, id.stored = codeOfID(o.OrderDictionary, field, id.text)
		return id
	}
	if id.text = strconv.FormatUint(code, 10); o.OrderDictionary != nil && o.OrderDictionary.Has(field) {
		if text, ok := o.OrderDictionary.Text(field, code); ok {
			id.text = text
		}
	}
	return id
}

// in returns the condition that one of the fields names the order. If the id is not a number, a
// field without strings is assumed to hold the order's code.
func (id orderID) in(d Dictionary, fields []string) Pred {
	var terms []Pred
	for _, field := range fields {
		if id.inline {
			terms = append(terms, Eq(field, id.text))
		} else if code, ok := codeOfID(d, field, id.text); ok {
			terms = append(terms, Eq(field, code))
		} else if id.stored && (d == nil || !d.Has(field)) {
			terms = append(terms, Eq(field, id.code))
		}
	}
	return Or(terms...)
}
