package source

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Direction is the way in which a change moves a holding.
type Direction string

// The directions of a Change.
const (
	In      Direction = "in"
	Out     Direction = "out"
	Signed  Direction = "signed" // as the sign of the quantity says
	OwnSide Direction = "side"   // as the row's side says
	Close   Direction = "close"  // towards a flat position; see Config.Close
)

// A Change names rows that change a holding without being trades, such as expiries and splits. Such a row is stored as
// a purchase or a sale. Its own price is not used, because a statement often quotes the market's price there.
type Change struct {
	Column    string
	Values    []string // one that ends in * stands for all cells that begin with it
	Direction Direction
	Price     string // "" stores the null of the price
}

// ParseChange reads COLUMN=VALUE,VALUE:DIRECTION, which :at=PRICE may follow.
func ParseChange(text string) (Change, error) {
	rest, price, hasPrice := strings.Cut(text, ":at=")
	pair, word, _ := strings.CutLast(rest, ":")
	column, list, isPair := strings.Cut(pair, "=")
	direction := Direction(word)
	isKnown := slices.Contains([]Direction{In, Out, Signed, OwnSide, Close}, direction)
	if !isPair || column == "" || !isKnown {
		return Change{}, fmt.Errorf("--change: %q: write COLUMN=VALUE:DIRECTION, as in Action=Split:in; the direction "+
			"is in, out, signed, side or close", text)
	}
	if _, err := schema.ParseDecimal(price, schema.I64, 8); hasPrice && err != nil {
		return Change{}, fmt.Errorf("--change: %q: write a price with a decimal point, as in at=0 or at=1.5", text)
	}
	return Change{column, strings.Split(list, ","), direction, price}, nil
}

// String returns what ParseChange reads.
func (c Change) String() string {
	text := c.Column + "=" + strings.Join(c.Values, ",") + ":" + string(c.Direction)
	if c.Price != "" {
		text += ":at=" + c.Price
	}
	return text
}

// Matches reports whether a row is such a change, given its cell in Column and its quantity. A row without a quantity
// is none, so that one word can stand for transfers of both cash and shares.
func (c Change) Matches(cell, quantity string) bool {
	cell = textio.Comparable(cell)
	return strings.ContainsAny(quantity, "123456789") && slices.ContainsFunc(c.Values, func(value string) bool {
		start, isStart := strings.CutSuffix(value, "*")
		return cell == value || (isStart && strings.HasPrefix(cell, start))
	})
}

// Closes reports whether the direction of some change depends on the positions.
func (p Preset) Closes() bool {
	return slices.ContainsFunc(p.changes, func(c Change) bool { return c.Direction == Close })
}

func (p Preset) needsNullPrice() bool {
	return slices.ContainsFunc(p.changes, func(c Change) bool { return c.Price == "" })
}

// A boundChange has the bindings that convert its rows in place of the reader's own.
type boundChange struct {
	Change
	column, quantity int
	bindings         []binding
}

// changeOf returns the first change that a row matches, or nil.
func (r *Reader) changeOf(cells []string) *boundChange {
	for i := range r.changes {
		if c := &r.changes[i]; c.Matches(cells[c.column], cells[c.quantity]) {
			return c
		}
	}
	return nil
}

// isChangeBy reports whether a change names a row by its value in a column. No filter of that column excludes the row.
func (r *Reader) isChangeBy(column int, cells []string) bool {
	return slices.ContainsFunc(r.changes, func(c boundChange) bool {
		return c.column == column && c.Matches(cells[column], cells[c.quantity])
	})
}

// bindChanges is called once all rules are bound.
func (b *binder) bindChanges(changes []Change) error {
	for _, change := range changes {
		meanings := b.r.env.meanings()
		side, qty := b.find(meanings.Field(roles.Side)), b.find(meanings.Field(roles.Quantity))
		px := b.find(meanings.Field(roles.Price))
		if min(side, qty, px) < 0 || b.r.bindings[qty].from < 0 {
			return errors.New("--change needs a mapping of the side, the quantity and the price")
		}
		column, err := b.column(change.Column)
		if err != nil {
			return err
		}
		c := boundChange{change, column, b.r.bindings[qty].from, slices.Clone(b.r.bindings)}
		signed, err := b.signedQuantity(c.bindings[qty])
		if err != nil {
			return err
		}
		price, err := b.priceOfChange(change, c.bindings[px])
		if err != nil {
			return err
		}
		c.replace(px, price)
		c.replace(qty, func(_, quantity string) (int64, error) {
			v, err := signed(quantity)
			return max(v, -v), err
		})
		if change.Direction != OwnSide {
			direction, err := numeric(sideOfChange(change.Direction, signed))(&b.r.env, b.fieldOf(c.bindings[side]))
			if err != nil {
				return err
			}
			c.replace(side, direction)
			c.bindings[side].rule.From = c.bindings[qty].rule.From // which an error names
		}
		b.r.changes = append(b.r.changes, c)
	}
	return nil
}

func (b *binder) fieldOf(bound binding) schema.Field {
	return b.r.spelled(b.r.schema.Field(bound.field))
}

// replace gives a field a conversion whose second argument is the quantity's cell.
func (c *boundChange) replace(i int, conversion convert) {
	old := c.bindings[i]
	c.bindings[i] = binding{rule: old.rule, from: -1, other: c.quantity, field: old.field, wordAt: old.wordAt,
		convert: conversion, same: -1}
}

// signedQuantity returns the conversion of the quantity, without regard to the side.
func (b *binder) signedQuantity(qty binding) (func(text string) (int64, error), error) {
	e, field := &b.r.env, b.fieldOf(qty)
	e.origin, field.Kind = b.origin(qty.rule), schema.I64
	plain, err := qty.rule.As.bind(e, field)
	json, _ := b.r.table.(*jsonTable)
	return func(text string) (int64, error) {
		e.unquoted = json != nil && qty.from < b.r.fileColumns && json.pick.Numbers()[qty.from]
		return plain(text, "")
	}, err
}

func sideOfChange(d Direction, signed func(string) (int64, error)) convert {
	return func(_, quantity string) (int64, error) {
		v, err := signed(quantity)
		isNegative := v < 0
		switch {
		case d == In && isNegative:
			return 0, fmt.Errorf("the quantity %s is negative, but --change says in: write signed", quantity)
		case d == Out, d == Signed && isNegative:
			return int64(shapes.Sell), err
		}
		return int64(shapes.Buy), err
	}
}

func (b *binder) priceOfChange(c Change, px binding) (convert, error) {
	field := b.fieldOf(px)
	if c.Price != "" {
		return Constant(c.Price, Decimal()).bind(&b.r.env, field)
	}
	null, hasNull := b.r.env.meanings().DeclaredNulls()[field.Name]
	return func(string, string) (int64, error) {
		if !hasNull {
			return 0, fmt.Errorf("the stream cannot store a change without a price: first run ledgerctl alter DIR "+
				"--null %s=min", field.Name)
		}
		return null, nil
	}, nil
}
