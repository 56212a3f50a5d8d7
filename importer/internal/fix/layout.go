package fix

import (
	"fmt"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Layout has the fields of the shape execution in one stream. The stream may have other widths and scales than the
// shape, and further fields.
type Layout struct {
	schema                          *schema.Schema
	px, qty, account, sym, session  schema.Member
	day, flags, kind, side          schema.Member
	exec, ref, order, client, prior schema.Member

	feeFields []schema.Member // a Mapper sets them
}

// NewLayout finds the fields in s. current returns the name that a field of the shape has there.
func NewLayout(s *schema.Schema, current func(name string) string) (*Layout, error) {
	l := &Layout{schema: s}
	places := map[string]*schema.Member{
		"px": &l.px, "qty": &l.qty, "account": &l.account, "sym": &l.sym, "session": &l.session,
		"day": &l.day, "flags": &l.flags, "kind": &l.kind, "side": &l.side,
		"exec": &l.exec, "ref": &l.ref, "order": &l.order, "client": &l.client, "prior": &l.prior,
	}
	for _, wanted := range shapes.ExecutionSchema().Members() {
		found, ok := s.Member(current(wanted.Name))
		if !ok {
			return nil, fmt.Errorf("%w: FIX needs a stream with the fields of the shape execution, and this one "+
				"lacks %s", schema.ErrSchema, wanted.Name)
		}
		if found.Kind.IsID() != wanted.Kind.IsID() || found.Scale > 0 && wanted.Scale == 0 {
			return nil, fmt.Errorf("%w: FIX needs a field such as %v, and the stream has %v", schema.ErrSchema,
				wanted.Field, found.Field)
		}
		*places[wanted.Name] = found
	}
	return l, nil
}

func (l *Layout) get(rec []byte, m *schema.Member) int64 { return l.schema.Int(rec, m.Index) }

// isFill reports whether a record is a trade that amends no other.
func (l *Layout) isFill(rec []byte) bool {
	return l.kindOf(rec) == shapes.Execute && !l.isAmendment(rec)
}

func (l *Layout) isAmendment(rec []byte) bool {
	return l.get(rec, &l.flags)&amendmentFlags != 0
}

func (l *Layout) kindOf(rec []byte) shapes.Kind { return shapes.Kind(l.get(rec, &l.kind)) }

// holdsCopies reports whether the field flags has room for the bits of this package.
func (l *Layout) holdsCopies() bool { return l.flags.Kind.Size() >= 4 }

func (l *Layout) isCopy(rec []byte) bool {
	return l.kindOf(rec) == shapes.Memo && l.get(rec, &l.flags)&shapes.FlagReplay != 0
}

// addsToOrder reports whether the CumQty of a record's session and order includes its quantity.
func (l *Layout) addsToOrder(rec []byte) bool {
	kind, flags := l.kindOf(rec), l.get(rec, &l.flags)
	isTrade := kind == shapes.Execute || kind == shapes.Memo && flags&shapes.FlagReplay != 0
	return isTrade && flags&(amendmentFlags|fixrecord.Capture|fixrecord.Confirms) == 0
}

// DayFilter returns the filter for Stream.Day: the records of a day, and the later resends that may belong to it.
func (l *Layout) DayFilter(day Day) string {
	if !l.holdsCopies() {
		return fmt.Sprintf("%s == %d", l.day.Name, day)
	}
	// The first comparison of flags adds nothing to the second, but the bounds of a segment can decide it.
	return fmt.Sprintf("%[1]s >= %[2]d && %[1]s <= %[3]d && (%[1]s == %[2]d || (%[4]s >= %[5]d && %[4]s & %[5]d != 0))",
		l.day.Name, day, day.Add(resendDays), l.flags.Name, fixrecord.Late)
}
