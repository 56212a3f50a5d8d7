package fills

import (
	"context"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

// This file finds the values of a side, a kind or a status that have no word.

// CheckCodes refuses values whose meaning is unknown, and those that a statement omits. Only the records for which
// concerned holds matter.
func (s *Stream) CheckCodes(ctx context.Context, concerned query.Pred, role string) error {
	c := s.Codes(role)
	if err := c.Check(); err != nil {
		return refuse("%v", err)
	}
	v, err := s.FindUnlisted(ctx, c, concerned)
	if !v.IsFound {
		return err
	}
	return s.refuseWithRemedy(ctx, c, "record %d has %.40q in %s (%v), which is no known %s", v.Seq, v.Text,
		c.Field.Name, c.Field.Kind, roles.Word(role))
}

// CheckMeanings is CheckCodes for a query whose rows show which of them depend on a value that a statement omits.
func (s *Stream) CheckMeanings(ctx context.Context, concerned query.Pred, role string) error {
	if c := s.Codes(role); c.IsStated && c.Check() == nil {
		return nil
	}
	return s.CheckCodes(ctx, concerned, role)
}

// FindUnlisted returns the last record whose value has no word, among those for which concerned holds.
func (s *Stream) FindUnlisted(ctx context.Context, c roles.Codes, concerned query.Pred) (HeldValue, error) {
	if c.IsStandard || c.Field.Name == "" {
		return HeldValue{}, nil
	}
	return s.findValue(ctx, c, query.And(concerned, LacksWord(c)))
}

// LacksWord is the condition that a field has a value, and that this has no word.
func LacksWord(c roles.Codes) query.Pred {
	var listed []uint8
	for _, v := range c.Values {
		listed = append(listed, v.Code)
	}
	return query.And(hasValue(c), query.Not(withCode(c, slices.Compact(listed)...)))
}

// hasValue excludes the empty string.
func hasValue(c roles.Codes) query.Pred {
	switch {
	case c.Field.Kind.IsID():
		return query.Ne(c.Field.Name, "")
	case c.AreStrings:
		return query.Ne(c.Field.Name, 0)
	}
	return query.And()
}

// A HeldValue is what a record has in a field of codes.
type HeldValue struct {
	Match
	Text   string     // the string, or else the digits
	others query.Pred // holds for the records with another value
}

// findValue returns the value of the last record for which p holds.
func (s *Stream) findValue(ctx context.Context, c roles.Codes, p query.Pred) (HeldValue, error) {
	field := c.Field.Name
	m, err := s.Last(ctx, p, field)
	switch {
	case !m.IsFound:
		return HeldValue{}, err
	case c.Field.Kind.IsID():
		return HeldValue{m, m.id, query.Ne(field, m.id)}, nil
	}
	text, hasString := s.Dictionary.Text(field, uint64(m.bits))
	if !hasString {
		text = string(c.Field.AppendValue(nil, m.bits))
	}
	if c.Field.Kind.Signed() {
		return HeldValue{m, text, query.Ne(field, m.bits)}, nil
	}
	return HeldValue{m, text, query.Ne(field, uint64(m.bits))}, nil
}

// valuesWhere returns the values that some records have in a field of codes, or as many as a message shows. It only
// serves messages, so it returns what it has found if it cannot read more.
func (s *Stream) valuesWhere(ctx context.Context, c roles.Codes, unseen query.Pred) (texts []string) {
	for range roles.RemedyValuesMax {
		v, _ := s.findValue(ctx, c, unseen)
		if !v.IsFound {
			break
		}
		texts, unseen = append(texts, v.Text), query.And(unseen, v.others)
	}
	slices.Sort(texts)
	return texts
}

// Remedy returns the advice for all values without a word. A first statement must list the others too, because it ends
// the reading of plain words.
func (s *Stream) Remedy(ctx context.Context, c roles.Codes) string {
	if c.IsStated {
		return c.Remedy(s.valuesWhere(ctx, c, LacksWord(c))...)
	}
	return c.Remedy(s.valuesWhere(ctx, c, hasValue(c))...)
}

func (s *Stream) refuseWithRemedy(ctx context.Context, c roles.Codes, format string, args ...any) error {
	return refuse(format+"; %s", append(args, s.Remedy(ctx, c))...)
}

// CheckOrderTypes refuses a selected order whose type has no word. If no field is known to have the type, it refuses a
// limit order without a price beside a spare field, which may say that the order is a market order.
func (s *Stream) CheckOrderTypes(ctx context.Context, selected query.Pred) error {
	const remedy = "give each value one of the words limit, market, or pending for a stop order: " +
		"ledgerctl alter DIR --values '%s:{%s=WORD}'"
	orders := query.And(selected, s.Sized())
	if s.Has(roles.Kind) {
		orders = query.And(orders, HasCode(s.Resolver, roles.Kind, shapes.Limit))
	}
	if types := s.OrderTypes(); types.Field.Name != "" {
		field := types.Field.Name
		v, err := s.findValue(ctx, types, s.Known(field, query.And(orders, LacksWord(types))))
		if !v.IsFound {
			return err
		}
		return refuse("record %d has %.40q in %s, which is no known type of order; "+remedy, v.Seq, v.Text, field,
			field, strings.Join(s.valuesWhere(ctx, types, hasValue(types)), "=WORD,"))
	}
	spare, px := s.Spare(), s.member(roles.Price)
	if len(spare) == 0 || px.Name == "" || s.Form != roles.Requests {
		return nil
	}
	unpriced, err := s.Last(ctx, query.And(orders, query.Not(s.Known(px.Name, query.Ne(px.Name, 0)))), "ts")
	if !unpriced.IsFound {
		return err
	}
	return refuse("record %d is a limit order without a price, so %s may be the type of the order; "+remedy,
		unpriced.Seq, strings.Join(spare, " or "), "FIELD", "VALUE")
}
