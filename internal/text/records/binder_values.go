package records

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A converter turns the texts of a record's columns into stored values.
type converter struct {
	raw     bool
	parsers []*values.Parser // by field; nil for a time
	clocks  []*values.Clock  // by field plus 1, so that ts is first
	codes   []*roles.Codes   // by field; nil unless the stream states what its values mean
	nulls   map[string]int64 // that the stream declares

	// side and qty are fields, or -1 unless a quantity's sign can stand for the side.
	side, qty int
	signed    bool // the sign gives the side if the record has none

	undeclaredSide int // the field, or -1
	sides          *SideForms

	// Of the current record.
	sideNamed bool
	sign      shapes.Side // of the quantity
}

func newConverter(s *schema.Schema, o Options) (*converter, error) {
	c := &converter{raw: o.RawValues, side: -1, qty: -1, undeclaredSide: -1, sides: o.Sides}
	meanings := roles.Resolve(o.Versions, s, nil, nil)
	c.codes, c.nulls = statedCodes(meanings), meanings.DeclaredNulls()
	for i, f := range append([]schema.Field{{Name: "ts"}}, s.Fields()...) {
		var clock *values.Clock
		var parser *values.Parser
		var target values.Target
		if o.Texts != nil {
			target = o.Texts.Target(f.Name)
		}
		if i == 0 || f.IsTime() {
			var err error
			if clock, err = values.NewLiveClock(f.Name, s.Unit(), o.Rules); err != nil {
				return c, err
			}
		} else {
			target.Declared = target.Declared || (c.codes[i-1] != nil && c.codes[i-1].AreStrings)
			if target.Learn && f.Name == values.SideField && c.codes[i-1] == nil && roles.Read(meanings).IsTable {
				target.Declared = true // its sides are its own, such as debit and credit
			}
			parser = values.NewParser(values.SpelledAs(f, o.Versions), o.Rules, target)
		}
		c.clocks, c.parsers = append(c.clocks, clock), append(c.parsers, parser)
	}
	c.parsers = c.parsers[1:]
	if side, ok := s.Index(meanings.Field(roles.Side)); ok && o.Sides != nil && meanings.AwaitsSides() &&
		!c.parsers[side].HasStrings() {
		c.undeclaredSide = side
	}
	sideField, qtyField := values.SignFields(o.Versions, s, o.SignedQty)
	side, hasSide := o.index(s, sideField)
	qty, hasQty := o.index(s, qtyField)
	if hasSide && hasQty && !c.raw && !c.parsers[side].HasStrings() && !c.parsers[qty].HasStrings() {
		c.side, c.qty, c.signed = side, qty, o.SignedQty
	} else if o.SignedQty {
		return c, errors.New("--signed-qty needs the fields side and qty, without strings")
	}
	return c, nil
}

// statedCodes returns the meanings of each field whose values, or whose role as the side or the kind, are stated.
func statedCodes(r roles.Resolver) []*roles.Codes {
	all := make([]*roles.Codes, r.Schema.NumFields())
	if r.History.Meanings() == nil {
		return all
	}
	for _, m := range r.Schema.Members() {
		codes, isCoded := r.CodesOf(m.Name)
		needsRole := codes.IsStandard && m.Name != codes.Role && r.IsStated(codes.Role)
		if isCoded && (needsRole || (codes.IsStated && !codes.IsStandard)) {
			all[m.Index] = &codes
		}
	}
	return all
}

// stored replaces a word with the value that the stream states for it.
func (c *converter) stored(column int, text string) (string, error) {
	codes := c.codes[column]
	if codes == nil || c.raw || (codes.IsStandard && c.parsers[column].HasStrings()) {
		return text, nil
	}
	return codes.Stored(text)
}

// time converts the value of ts or of another field that holds a time.
func (c *converter) time(column int, text string) (int64, error) {
	if !c.raw {
		return c.clocks[column+1].Parse(text, "")
	}
	ts, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%.40q is not an integer, which --raw-values asks for", text)
	}
	return ts, nil
}

// value converts the value of a field. A quantity loses its sign until applySign.
func (c *converter) value(column int, f *schema.Field, text string, from values.Origin) (int64, error) {
	p := c.parsers[column]
	if column == c.undeclaredSide {
		c.noteSide(text[0] > '9')
	}
	switch {
	case p == nil:
		ts, err := c.time(column, text)
		if err != nil {
			err = fmt.Errorf("%s: %w", f.Name, err)
		}
		return ts, err
	case c.raw:
		return f.ParseValue(text)
	case column == c.side:
		c.sideNamed = text[0] > '9'
	case column == c.qty:
		v, negative, err := p.Magnitude(text, from)
		if err != nil { // the lowest value of a kind has no positive counterpart
			return p.Parse(text, from)
		}
		if negative {
			c.sign = shapes.Sell
		} else if v != 0 {
			c.sign = shapes.Buy
		}
		return v, nil
	}
	if c.codes[column] == nil {
		return p.Parse(text, from)
	}
	stored, err := c.stored(column, text)
	switch {
	case err != nil:
		return 0, err
	case stored != text && !p.HasStrings():
		return f.ParseValue(stored)
	}
	return p.Parse(stored, from)
}

// noteSide adds to Options.Sides, if the stream awaits its sides.
func (c *converter) noteSide(isWord bool) {
	if c.undeclaredSide < 0 {
		return
	}
	seen := &c.sides.hasNumber
	if isWord {
		seen = &c.sides.hasWord
	}
	if !seen.Load() { // several converters share it
		seen.Store(true)
	}
}

var standardSides = roles.Codes{Role: roles.Side, IsStandard: true}

// applySign reconciles a record's side with the sign of its quantity. Next to a side that is given as
// a number, a negative quantity is stored as it is, so that a dump can be copied.
func (c *converter) applySign(s *schema.Schema, rec []byte, hasSide bool) error {
	sides := cmp.Or(c.codes[c.side], &standardSides)
	switch {
	case c.signed && !hasSide:
		c.noteSide(true)
		side, err := sides.Integer(int64(c.sign))
		if err != nil {
			return err
		}
		return s.PutBits(rec, c.side, side)
	case c.sign != shapes.Sell:
		return nil
	case c.signed || c.sideNamed:
		return values.CheckNegative(sides.Of(s.Int(rec, c.side)))
	}
	return s.PutInt(rec, c.qty, -s.Int(rec, c.qty))
}
