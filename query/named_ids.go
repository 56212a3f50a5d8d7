package query

import (
	"fmt"
	"strconv"

	"example.com/ledger/internal/budget"
)

// MakerAccounts plus a code of the maker's field is the Position.Account of a name that the taker's
// field lacks. See PositionOptions.Dictionary.
const MakerAccounts uint64 = 1e15

// mergeCodes maps the codes of field from to those of field to. Unlike translate, it keeps apart the
// strings that to lacks, above MakerAccounts. A code without a string is unchanged. d may be nil.
func mergeCodes(mem *Budget, d Dictionary, from, to string) (translation, error) {
	if d == nil || d.Len(from) == 0 {
		return nil, nil
	}
	codes, err := budget.Make[uint64](mem, 1+d.Len(from))
	find := d.Number // never an unused code, which a later string would get
	if !d.Has(to) {
		find = func(field, id string) (uint64, bool) { return codeOfID(nil, field, id) }
	}
	for code := range uint64(len(codes)) {
		text, ok := d.Text(from, code)
		if !ok {
			codes[code] = code
		} else if codes[code], ok = find(to, text); !ok {
			codes[code] = MakerAccounts + code
		}
	}
	return codes, err
}

// codeOfID returns the value of a field that prints as id. d may be nil.
func codeOfID(d Dictionary, field, id string) (uint64, bool) {
	number, err := strconv.ParseUint(id, 10, 64)
	numeric := err == nil && strconv.FormatUint(number, 10) == id
	if d == nil || !d.Has(field) {
		return number, numeric
	}
	if code, ok := d.Number(field, id); ok {
		return code, true
	}
	_, taken := d.Text(field, number)
	return number, numeric && !taken
}

// makerOnly reports whether an account is in the range that mergeCodes uses.
func (a *accounts) makerOnly(account uint64) bool {
	return account > MakerAccounts && account-MakerAccounts < uint64(len(a.makerCodes))
}

// makersOf returns the accounts of a run's makers, or nil if there is no such field.
func (a *accounts) makersOf(r *Rows) ([]int64, error) {
	if a.maker < 0 {
		return nil, nil
	} else if a.makerCodes == nil {
		return r.Bits(a.maker), nil
	}
	a.makers = a.makers[:0]
	for i, code := range r.Bits(a.maker) {
		if a.makerOnly(uint64(code)) || a.makerOnly(uint64(r.vals[3][i])) {
			return nil, fmt.Errorf("%w: record %d: account numbers just above %d cannot be mixed with names",
				ErrInvalid, r.Seq(i), MakerAccounts)
		}
		a.makers = append(a.makers, int64(a.makerCodes.of(uint64(code))))
	}
	return a.makers, nil
}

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
		err = badAt(0, "%s is an ID (%v), and %q stands for no ID: name an order", first.name, first.kind, o.Name)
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
