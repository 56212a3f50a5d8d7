package printing

import (
	"strconv"
	"strings"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/query"
)

// Texts are what numbers in a stream's records stand for, and the decimals that
// each symbol's prices and quantities have. A nil *Texts has none: values print as
// they are stored.
type Texts struct{ d *dictionary.Dictionary }

// Has reports whether a field's numbers stand for texts.
func (t *Texts) Has(field string) bool { return t != nil && t.d.Has(field) }

// has reports whether a column's numbers stand for texts.
func (t *Texts) has(c Column) bool { return c.Number >= 0 && t.Has(c.Field.Name) }

// names are a field's dictionary entries; nil if it has none.
type names = *nameList

type nameList struct {
	list   *dictfile.List
	memory []dictfile.Entry // all of them, if the list is small

	// A long listing decodes each entry of a large list only once. Its workers share the entries.
	decodings atomic.Int64
	decoded   atomic.Pointer[[]atomic.Pointer[dictionary.Entry]] // by code, from 1
}

const (
	// unkeptDecodings is how many entries are decoded before any is kept, so that a short listing allocates no table.
	unkeptDecodings = 64
	// keptEntriesMax bounds the memory of a listing. The lowest codes are usually the most frequent ones.
	keptEntriesMax = 1 << 14
)

func (t *Texts) names(field string) names {
	if !t.Has(field) {
		return nil
	}
	list := dictionary.Internal(access.Key{}).List(t.d, field)
	if list == nil { // the field is only declared
		list = new(dictfile.List)
	}
	return &nameList{list: list, memory: list.InMemory()}
}

// entry returns nil for a code that has no string.
func (n *nameList) entry(code uint64) (e *dictionary.Entry) {
	switch {
	case n == nil || code-1 >= uint64(n.list.Len()):
		return nil
	case n.memory != nil:
		e = (*dictionary.Entry)(&n.memory[code-1])
	default:
		e = n.decode(code)
	}
	if metafile.IsPlaceholder(code, e.Text) {
		return nil
	}
	return e
}

func (n *nameList) decode(code uint64) *dictionary.Entry {
	kept := n.decoded.Load()
	if kept == nil && n.decodings.Add(1) == unkeptDecodings {
		n.decoded.Store(new(make([]atomic.Pointer[dictionary.Entry], min(n.list.Len(), keptEntriesMax))))
	}
	if kept == nil || code > uint64(len(*kept)) {
		return new(dictionary.Entry(n.list.Entry(code)))
	}
	place := &(*kept)[code-1]
	if place.Load() == nil {
		place.Store(new(dictionary.Entry(n.list.Entry(code))))
	}
	return place.Load()
}

// A spelling keeps the strings and the codes of a field apart: see package codetext.
type spelling struct {
	d       *dictionary.Dictionary
	field   string
	listing bool
}

func (t *Texts) spelling(field string, listing bool) spelling { return spelling{t.d, field, listing} }

// code returns the text of a code that has no string: its digits, unless they would pass for one.
func (s spelling) code(digits string) string {
	if _, taken := s.d.Number(s.field, digits); taken || s.listing && digits != "0" {
		return codetext.Code(digits)
	}
	return digits
}

// bySymbol reports whether a dictionary has a field's decimals for each symbol.
func bySymbol(field string) bool {
	return field == dictionary.PriceField || field == dictionary.QuantityField
}

// decimals returns how many a product of fields has in records of a symbol, which may be nil.
func decimals(factors []Column, symbol *dictionary.Entry) (n uint8) {
	for i := range factors {
		switch f := &factors[i].Field; {
		case symbol != nil && f.Name == dictionary.PriceField:
			n += min(symbol.PxScale, f.Scale)
		case symbol != nil && f.Name == dictionary.QuantityField:
			n += min(symbol.QtyScale, f.Scale)
		default:
			n += f.Scale
		}
	}
	return n
}

// trim cuts zeros off the number at the end of b, which has that many decimals,
// down to those that are wanted. Nothing else is cut, so that the value stays
// what it is.
func trim(b []byte, decimals, wanted uint8) []byte {
	if decimals == 0 || wanted >= decimals {
		return b
	}
	for ; decimals-wanted >= 4 && string(b[len(b)-4:]) == "0000"; decimals -= 4 {
		b = b[:len(b)-4]
	}
	for ; decimals > wanted && b[len(b)-1] == '0'; decimals-- {
		b = b[:len(b)-1]
	}
	if decimals == 0 {
		b = b[:len(b)-1] // the point
	}
	return b
}

// onlySymbol returns the symbol that all records have for which a condition holds,
// where its text shows that: sym == n by itself, or joined to the rest by &&.
func onlySymbol(p query.Pred) (n uint64, ok bool) {
	var outer strings.Builder // what is in no brackets
	depth := 0
	for _, c := range p.String() {
		switch {
		case c == '(':
			depth++
		case c == ')':
			depth--
		case depth == 0:
			outer.WriteRune(c)
		}
	}
	if strings.Contains(outer.String(), " || ") {
		return 0, false
	}
	for term := range strings.SplitSeq(outer.String(), " && ") {
		if v, is := strings.CutPrefix(term, dictionary.SymbolField+" == "); is {
			if n, err := strconv.ParseUint(strings.Trim(v, "'"), 10, 64); err == nil {
				return n, true
			}
		}
	}
	return 0, false
}

// NewTexts returns the texts of a dictionary that was read already.
func NewTexts(d *dictionary.Dictionary) *Texts { return &Texts{d: d} }
