package source

import (
	"errors"
	"slices"
	"strings"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// seqColumn marks the rows of JSON that Ledger has printed.
const seqColumn = "seq"

// origin returns what the file's format says about the values of a rule's column.
func (b *binder) origin(rule Rule) (from values.Origin) {
	t, columnar := b.r.table.(*columnarTable)
	_, json := b.r.table.(*jsonTable)
	if columnar && rule.From != "" && !t.isText(rule.From) && b.r.folderOf(rule.From) == nil {
		from |= values.Typed
	}
	if rule.From == rule.To && !json && (codetext.IsListing(b.columns[0]) || columnar && t.stream != "") {
		from |= values.Listing
	}
	return from
}

// listingMark returns the column whose presence makes a row of JSON a listing, or -1.
func (b *binder) listingMark(rule Rule) int {
	if _, json := b.r.table.(*jsonTable); !json || !rule.As.listed || rule.From != rule.To {
		return -1
	}
	return slices.Index(b.columns, seqColumn)
}

// withListingMark adds seqColumn to the paths that are read from JSON objects.
func withListingMark(paths []string) []string {
	if slices.ContainsFunc(paths, func(p string) bool { return p == seqColumn || strings.HasPrefix(p, "[") }) {
		return paths
	}
	return append(paths, seqColumn)
}

func (r *Reader) signFields(p Preset) (side, quantity string) {
	return values.SignFields(r.versions.History, r.schema, p.SignedQty)
}

// withSignedSide adds the rule of --signed-qty.
func (b *binder) withSignedSide(rules []Rule) ([]Rule, error) {
	side, quantity := b.r.versions.Current(b.side), b.r.versions.Current(b.quantity)
	qty := slices.IndexFunc(rules, func(r Rule) bool { return r.To == quantity })
	isID := func(name string) bool {
		m, _ := b.r.schema.Member(name)
		return m.Kind.IsID()
	}
	switch {
	case isID(side) || isID(quantity):
		return nil, errors.New("--signed-qty: side and qty must be integers, and the stream has one as an ID")
	case qty < 0:
		return nil, errors.New("--signed-qty: no column is mapped to the field qty")
	case slices.ContainsFunc(rules, func(r Rule) bool { return r.To == side }):
		return rules, nil
	}
	return append(rules, Rule{To: side, From: rules[qty].From, As: Sign(), Must: true}), nil
}

// bindMissingSide takes the side from the sign of the quantity in the rows that have none.
func (b *binder) bindMissingSide() error {
	i, k := b.find(b.side), b.find(b.quantity)
	if i < 0 || k < 0 || b.r.bindings[i].empty || b.r.bindings[k].from < 0 {
		return nil
	}
	side, qty := &b.r.bindings[i], b.r.bindings[k]
	b.r.env.origin = b.origin(qty.rule)
	sign, err := Sign().bind(&b.r.env, b.r.spelled(b.r.schema.Field(side.field)))
	side.instead = &binding{rule: qty.rule, from: qty.from, other: -1, field: side.field, convert: sign, same: -1}
	return err
}

// find returns the index of the binding that fills an integer field, or -1.
func (b *binder) find(field string) int {
	field = b.r.versions.Current(field)
	return slices.IndexFunc(b.r.bindings, func(b binding) bool { return b.rule.To == field && b.id == nil })
}

// bindSign makes a negative quantity positive if its row is a sale, and an error if it is not. Next to a
// side that is given as a number, it is stored as it is unless always is set.
func (b *binder) bindSign(always bool) {
	i, k := b.find(b.side), b.find(b.quantity)
	if i < 0 || k < 0 || b.r.env.dict.Has(b.side) {
		return
	}
	side, qty := b.r.bindings[i], &b.r.bindings[k]
	if !qty.rule.As.listed && !qty.rule.As.whole || side.rule.As.other != "" {
		return
	}
	b.r.env.origin = b.origin(qty.rule)
	parser, column, plain := b.r.env.parser(b.r.schema.Field(qty.field), false), b.r.env.origin, qty.convert
	codes, hasOwnCodes := b.r.env.ownCodes(b.side)
	qty.other = side.from
	qty.convert = func(text, sideText string) (int64, error) {
		if text != "" && text[0]-'0' <= 9 && text[len(text)-1]-'0' <= 9 {
			return plain(text, "")
		}
		from := b.r.env.numberOrigin(column)
		if sign, err := parser.Sign(text, from); err != nil || sign != shapes.Sell ||
			!always && side.rule.As.listed && codetext.IsDigits(sideText) {
			return plain(text, "")
		}
		v, _, err := parser.Magnitude(text, from)
		if err != nil || sideText == "" && side.from >= 0 && side.instead != nil {
			return v, err
		}
		code := side.emptyValue
		if sideText != "" || !side.empty {
			if code, err = side.convert(sideText, ""); err != nil {
				return 0, err
			}
		}
		if hasOwnCodes {
			code = codes.Of(code)
		}
		return v, values.CheckNegative(code)
	}
}

// emptyValue converts the value of --empty. A number is spelled as in the file, or else with a point.
func (e *env) emptyValue(c convert, text string) (int64, error) {
	v, err := c(text, "")
	if err != nil && e.numbers.Decimal != "" {
		e.unquoted = true
		defer func() { e.unquoted = false }()
		if v, other := c(text, ""); other == nil {
			return v, nil
		}
	}
	return v, err
}

// rules returns the rules of the input's values.
func (e *env) rules() values.Rules {
	return values.Rules{Numbers: e.numbers, Round: e.round, Zone: e.times.Zone, Date: e.times.Date,
		Fold: e.times.Fold, Rounded: e.tally, DoubtPoint: e.doubt}
}

// parser returns the parser of the column that is being bound. If the field has strings, so has the
// column, unless the file stores it as numbers.
func (e *env) parser(f schema.Field, text bool) *values.Parser {
	target := values.Target{Hint: "--map " + f.Name + "=COLUMN:text stores strings"}
	if text || e.origin&values.Typed == 0 && e.dict.Has(f.Name) {
		target.Dictionary, target.Learn = composing{e.dict, e}, true
		codes, hasOwn := e.ownCodes(f.Name)
		target.Declared = e.dict.Has(f.Name) || (hasOwn && codes.AreStrings)
	}
	return values.NewParser(f, e.rules(), target)
}

// numberOrigin adds to the origin of a column of numbers what is known about the current cell. The
// separators of the flags do not apply to an unquoted JSON number.
func (e *env) numberOrigin(from values.Origin) values.Origin {
	if e.unquoted {
		return from | values.Typed
	}
	return from
}
