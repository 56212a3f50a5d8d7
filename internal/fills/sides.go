package fills

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

// No schema shows the faults of sides and signs that this file refuses.

// HasUnstatedSides reports whether the integers of the side would be read as Ledger's codes without a reason.
func (s *Stream) HasUnstatedSides() bool { return s.SideWarning() != "" && !s.IsImported() }

// CheckStatedSides refuses to read the integers of a side as Ledger's codes if nothing has stated that.
func (s *Stream) CheckStatedSides(ctx context.Context) error {
	if !s.HasUnstatedSides() {
		return nil
	}
	if hasRecords, err := s.ExistsAnywhere(ctx, query.And()); err != nil || !hasRecords { // a first word may declare them
		return err
	}
	sides, example := s.Codes(roles.Side), "0=buy,1=sell"
	if held := s.valuesWhere(ctx, sides, hasValue(sides)); len(held) > 0 {
		example = strings.Join(held, "=WORD,") + "=WORD"
	}
	return refuse("the stream does not state which values of %s mean buy and sell; state that: "+
		"ledgerctl alter DIR --values '%[1]s:{%s}', or in Go with a tag such as buy=1,sell=0", sides.Field.Name, example)
}

// CheckSides refuses the sides of the selected records if their meaning is unknown.
func (s *Stream) CheckSides(ctx context.Context, selected query.Pred) error {
	if !s.Has(roles.Side) {
		return nil
	}
	selected = query.And(selected, s.Sized())
	if sides := s.Codes(roles.Side); !sides.IsStandard || sides.AreStrings {
		return s.CheckMeanings(ctx, selected, roles.Side)
	}
	if s.Form == roles.Executions { // a sender may well report only sales and crosses
		return nil
	}
	if err := s.CheckStatedSides(ctx); err != nil {
		return err
	}
	return s.checkSideNumbers(ctx, selected)
}

// checkSideNumbers refuses integers that follow another convention than the stream states, such as 1 and 2 in FIX, or 1
// and -1. They look like a stream that has sales and unknown sides, but no purchase.
func (s *Stream) checkSideNumbers(ctx context.Context, selected query.Pred) error {
	sides := s.Codes(roles.Side)
	field := sides.Field.Name
	if sides.Field.Kind.IsID() { // the query refuses a UUID
		return nil
	}
	if buys, err := s.ExistsAnywhere(ctx, query.And(s.Sized(), query.Eq(field, int(shapes.Buy)))); buys || err != nil {
		return err
	}
	other, err := s.Last(ctx, query.And(selected, query.Ne(field, int(shapes.Sell))), field)
	if !other.IsFound {
		return err
	}
	if sells, err := s.Exists(ctx, query.Eq(field, int(shapes.Sell))); !sells {
		return err
	}
	example := fmt.Sprintf("1=buy,%v=sell", other.Value)
	if held := s.valuesWhere(ctx, sides, hasValue(sides)); len(held) > 2 {
		example = strings.Join(held, "=WORD,") + "=WORD"
	}
	return refuse("record %d has side %v and none has 0, so 1 may not mean sell; state the sides, as in "+
		"ledgerctl alter DIR --values '%s:{%s}', or confirm them with --where '%[3]s in [0, 1]'",
		other.Seq, other.Value, field, example)
}

// SettleSigns lets the sign of a signed quantity stand for a missing or guessed side, if some quantity is negative. It
// refuses fills that have neither, because the sides are probably in another field. mayOnlyBuy excuses those.
func (s *Stream) SettleSigns(ctx context.Context, mayOnlyBuy bool) error {
	qty, mayYield := s.Field(roles.Quantity), s.YieldsToSigns()
	if s.Has(roles.Side) && !mayYield {
		return nil
	}
	isSigned, err := s.Exists(ctx, query.Lt(qty, 0))
	if isSigned && mayYield {
		stated := roles.Stated{roles.Side: ""}
		maps.Copy(stated, s.Stated)
		s.Stated = stated
	}
	if err != nil || isSigned || mayYield || mayOnlyBuy {
		return err
	}
	buys, err := s.Exists(ctx, query.Gt(qty, 0))
	if buys {
		return refuse("there is no field side and no negative quantity, so all fills would be purchases; " +
			"name the field with --role side=FIELD, or " +
			"let ledgerctl import the file with --map side=COLUMN:side or with --signed-qty if they are")
	}
	return err
}

// HasSigns reports whether a selected quantity is negative, so that a weight or a volume must be its absolute value.
// The search only keeps the faster paths for all other streams. In a report, a negative quantity is a bust.
func (s *Stream) HasSigns(ctx context.Context, selected query.Pred, quantity string) (bool, error) {
	m, ok := s.Schema.Member(quantity)
	if !ok || !m.Kind.Signed() || s.NetsReports() {
		return false, nil
	}
	return s.Exists(ctx, query.And(selected, query.Lt(quantity, 0)))
}

// CheckVolume refuses a field qty whose sign stands for the side. An import would have stored the side instead.
func (s *Stream) CheckVolume(ctx context.Context, selected query.Pred, quantity string) error {
	m, ok := s.Schema.Member(quantity)
	if !ok || quantity != roles.Quantity || !m.Kind.Signed() {
		return nil
	}
	signed := query.And(selected, query.Lt(quantity, 0))
	if s.Has(roles.Side) && !s.IsGuessed(roles.Side) {
		signed = query.And(signed, HasCode(s.Resolver, roles.Side, shapes.Sell))
	}
	negative, err := s.Last(ctx, signed, quantity)
	if !negative.IsFound {
		return err
	}
	return refuse("record %d has the negative quantity %v, which would reduce the volume; let ledgerctl import or "+
		"append the records with --signed-qty, or leave them out with --where 'qty >= 0'", negative.Seq, negative.Value)
}

// CheckFeeSigns refuses to guess whether fees that are all negative are rebates or charges. fees may be a sum, which
// states the signs.
func (n *Net) CheckFeeSigns(ctx context.Context, selected query.Pred, fees string) error {
	if m, ok := n.Schema.Member(fees); !ok || m.Kind.IsID() {
		return nil
	}
	if isNegative, err := n.Exists(ctx, query.And(selected, n.IsFill, query.Lt(fees, 0))); !isNegative {
		return err
	}
	if isCharged, err := n.ExistsAnywhere(ctx, query.And(n.IsFill, query.Gt(fees, 0))); isCharged || err != nil {
		return err
	}
	return refuse("no fee in %s is positive; give --fees=-%[1]s if the negative ones are charges, or --fees=+%[1]s "+
		"if they are rebates", fees)
}

// CheckMatchedSides refuses to match two sides by their words if one of the streams does not state those words. It
// tells if one stream has several values for a side, and the other cannot tell them apart. ours and theirs are the
// fields that are matched, in pairs.
func (s *Stream) CheckMatchedSides(ctx context.Context, other *Stream, ours, theirs []string) error {
	own, their := new(s.Codes(roles.Side)), new(other.Codes(roles.Side))
	isMatched := false
	for i, field := range ours {
		isMatched = isMatched || (field == own.Field.Name && theirs[i] == their.Field.Name)
	}
	if !isMatched || !own.NeedsWords(their) {
		return nil
	}
	if err := s.CheckStatedSides(ctx); err != nil {
		return err
	}
	if other.HasUnstatedSides() {
		return refuse("the other stream does not state which values of %s mean buy and sell; state that, as in "+
			"ledgerctl alter DIR --values '%[1]s:{0=buy,1=sell}'", their.Field.Name)
	}
	merged := own.MergedWith(their)
	if merged == nil {
		merged = their.MergedWith(own)
	}
	if merged != nil && !own.Field.Kind.IsID() {
		s.note("the sides %.40q and %.40q count as equal: both mean %s, and only one of the streams has both values",
			merged[0].Text, merged[1].Text, own.Word(merged[0].Code))
	}
	return nil
}

// CheckOneSide refuses a result by side that has prints and other records of a venue's events. A print has the side of
// the taker, and any other record has that of the resting order. used are the fields by which the request tells records
// apart, beside its filter.
func (n *Net) CheckOneSide(ctx context.Context, used []string) error {
	side, kind := n.Field(roles.Side), n.Field(roles.Kind)
	usesSide := slices.Contains(used, side) || n.choice.names(side)
	isOfVenue := !n.IsTable && n.Form == roles.Events && n.Has(roles.Order) && n.Has(roles.Side)
	if !isOfVenue || !usesSide || slices.Contains(used, kind) {
		return nil
	}
	_, selected, _ := n.choice.bound.Split(side)
	selected = n.Only(query.And(selected, HasCode(n.Resolver, roles.Side, shapes.Buy, shapes.Sell)))
	isPrint := HasCode(n.Resolver, roles.Kind, shapes.Print)
	for _, ofKind := range []query.Pred{isPrint, query.Not(isPrint)} {
		found, err := n.Exists(ctx, query.And(selected, ofKind))
		if !found {
			return err
		}
	}
	return refuse("%s is the taker's in a record of the kind print, and the resting order's in the others, so one row "+
		"would add up buyers and sellers; ledgerctl levels --sides has the takers' volumes; otherwise add %s to --by, "+
		"or select one kind", side, kind)
}

// CheckAmounts refuses dictionary strings in some fields that a query calculates with.
func (s *Stream) CheckAmounts(fields ...string) error {
	for _, field := range fields {
		if m, ok := s.Schema.Member(field); ok && m.Scale == 0 && s.Dictionary.Has(field) {
			return refuse("%s holds strings, which are no numbers; name another field with --role, or copy the "+
				"records to a stream in which %[1]s is a number: ledgerctl dump DIR | ledgerctl append NEW", field)
		}
	}
	return nil
}
