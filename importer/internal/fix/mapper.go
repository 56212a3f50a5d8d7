package fix

import (
	"errors"
	"fmt"
	"math/bits"
	"unsafe"

	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

var errRepeatedTag = errors.New("it appears with several values, and only one can be the order's")

// MapperOptions configure a Mapper.
type MapperOptions struct {
	// Parser returns the parser of a field that holds decimals or, with strings, the codes of a dictionary.
	Parser func(f schema.Field, strings bool) *values.Parser
	// Mapped reports whether the caller fills a field itself. That is possible for IDs and strings.
	Mapped func(field string) bool
	// Round rounds times that are finer than the stream's unit.
	Round bool
	// CountSummaries takes the summary of a multileg fill as the trade, instead of its legs.
	CountSummaries bool
}

// A Mapper makes records of execution reports.
type Mapper struct {
	*Layout
	countSummaries bool

	prices, quantities *values.Parser
	cumulative         *values.Parser
	ids                []idField
	strings            []stringField
	single             uint64 // the slots whose tags must have one value

	clock     clock
	tradeDate calendar
	scratch   []byte
}

type idField struct {
	schema.Member
	from slot
}

type stringField struct {
	schema.Member
	from   slot // names the tag in errors
	text   func(b []byte, m *Message) []byte
	parser *values.Parser
}

// NewMapper returns a mapper for a stream's layout.
func NewMapper(l *Layout, o MapperOptions) *Mapper {
	p := &Mapper{Layout: l, countSummaries: o.CountSummaries, clock: clock{unit: l.schema.Unit(), round: o.Round}}
	p.prices = o.Parser(l.px.Field, false)
	p.quantities = o.Parser(l.qty.Field, false)
	p.cumulative = values.NewParser(l.qty.Field, values.Rules{}, values.Target{})
	for _, s := range []slot{execType, execTransType, lastPx, lastQty, side, transactTime, tradeDate} {
		p.single |= 1 << s
	}
	ids := []idField{{l.exec, execID}, {l.ref, execRefID}, {l.order, orderID}, {l.client, clOrdID}, {l.prior, origClOrdID}}
	for _, f := range ids {
		if !o.Mapped(f.Name) {
			p.ids = append(p.ids, f)
			p.single |= 1 << f.from
		}
	}
	appendAccount := func(b []byte, m *Message) []byte { return append(b, m.value(account)...) }
	strings := []stringField{
		{Member: l.account, from: account, text: appendAccount},
		{Member: l.sym, from: symbol, text: appendSymbol},
		{Member: l.session, from: senderCompID, text: appendSession},
	}
	for _, f := range strings {
		if !o.Mapped(f.Name) {
			f.parser = o.Parser(f.Field, true)
			p.strings = append(p.strings, f)
			p.single |= 1 << f.from
		}
	}
	return p
}

// Rounded returns the number of times that were rounded.
func (p *Mapper) Rounded() uint64 { return p.clock.rounded }

// Map fills the shape's fields of rec from a message for which IsExecution holds. What is wrong with the message is
// an *Error.
func (p *Mapper) Map(rec []byte, m *Message, r *Report) error {
	*r = Report{}
	if several := m.repeated & p.single; several != 0 {
		return m.wrong(slot(bits.TrailingZeros64(several)), errRepeatedTag)
	}
	if err := r.describe(m, p.countSummaries); err != nil {
		return err
	}
	if err := p.putTime(rec, m, r); err != nil {
		return err
	}
	if err := p.putAmounts(rec, m, r); err != nil {
		return err
	}
	if err := p.putCodes(rec, m, r); err != nil {
		return err
	}
	if err := p.putIDs(rec, m); err != nil {
		return err
	}
	if err := p.putStrings(rec, m); err != nil {
		return err
	}
	return p.checkTrade(rec, m, r)
}

// putTime fills ts and day, in such a way that a resent copy gets the same values.
func (p *Mapper) putTime(rec []byte, m *Message, r *Report) error {
	const earlyHours = 6
	from := transactTime
	if !m.has(from) {
		from = origSendingTime
	}
	if !m.has(from) {
		from = sendingTime
	}
	if !m.has(from) {
		return m.wrong(sendingTime, errMissing)
	}
	ts, err := p.clock.parse(m.value(from))
	if err != nil {
		return m.wrong(from, err)
	}
	schema.PutTime(rec, ts)
	r.UnsureDay = r.Resent || from != transactTime
	day := p.clock.day
	if m.has(tradeDate) {
		if err := p.tradeDate.parse(m.value(tradeDate)); err != nil {
			return m.wrong(tradeDate, err)
		}
		day = p.tradeDate.day
	} else if r.Resent && (from == sendingTime || m.char(possResend) == 'Y') {
		r.MayBeOld = p.clock.second < earlyHours*3600
	}
	return p.put(rec, &p.day, int64(day), m, tradeDate)
}

func (p *Mapper) putAmounts(rec []byte, m *Message, r *Report) error {
	pxFrom, qtyFrom := price, orderQty
	if r.Kind == shapes.Execute {
		pxFrom, qtyFrom = lastPx, lastQty
	}
	px, err := decimal(p.prices, m, pxFrom)
	if err != nil {
		return err
	}
	qty, err := decimal(p.quantities, m, qtyFrom)
	if err != nil {
		return err
	}
	if qty < 0 && r.Flags&shapes.FlagBust == 0 {
		return m.wrong(qtyFrom, errors.New("a quantity cannot be negative"))
	}
	if m.has(cumQty) { // it is not stored, so one that does not fit is only not compared
		r.CumQty, err = p.cumulative.Parse(asString(m.value(cumQty)), 0)
		r.HasCumQty = err == nil
	}
	if err := p.put(rec, &p.px, px, m, pxFrom); err != nil {
		return err
	}
	return p.put(rec, &p.qty, max(qty, -qty), m, qtyFrom)
}

// decimal returns the value of a tag, or 0 if it is missing.
func decimal(parser *values.Parser, m *Message, from slot) (int64, error) {
	if !m.has(from) {
		return 0, nil
	}
	v, err := parser.Parse(asString(m.value(from)), 0)
	if err != nil {
		return 0, m.wrong(from, detach(err))
	}
	return v, nil
}

func (p *Mapper) putCodes(rec []byte, m *Message, r *Report) error {
	direction, err := sideOf(m)
	if err != nil {
		return err
	}
	if err := p.put(rec, &p.side, int64(direction), m, side); err != nil {
		return err
	}
	if err := p.put(rec, &p.kind, int64(r.Kind), m, execType); err != nil {
		return err
	}
	return p.put(rec, &p.flags, int64(r.Flags), m, execType)
}

func (p *Mapper) putIDs(rec []byte, m *Message) error {
	for i := range p.ids {
		f := &p.ids[i]
		err := values.PutID(f.Field, f.Bytes(rec), m.value(f.from))
		if errors.Is(err, schema.ErrRange) {
			err = fmt.Errorf("%w; import into a stream that was created with a wider field", err)
		}
		if err != nil {
			return m.wrong(f.from, err)
		}
	}
	return nil
}

func (p *Mapper) putStrings(rec []byte, m *Message) error {
	for i := range p.strings {
		f := &p.strings[i]
		p.scratch = f.text(p.scratch[:0], m)
		if len(p.scratch) == 0 {
			continue
		}
		code, err := f.parser.Parse(asString(p.scratch), 0)
		if err != nil {
			return m.wrong(f.from, detach(err))
		}
		if err := p.put(rec, &f.Member, code, m, f.from); err != nil {
			return err
		}
	}
	return nil
}

// checkTrade refuses a fill or an amendment that could not be counted once, or at all.
func (p *Mapper) checkTrade(rec []byte, m *Message, r *Report) error {
	if r.Kind != shapes.Execute {
		return nil
	}
	isBust := r.Flags&shapes.FlagBust != 0
	switch {
	case isEmpty(p.exec.Bytes(rec)):
		return m.wrong(execID, errMissing)
	case p.isAmendment(rec) && isEmpty(p.ref.Bytes(rec)):
		return m.wrong(execRefID, errMissing)
	case p.get(rec, &p.sym) == 0:
		return m.wrong(symbol, errMissing)
	case !isBust && !m.has(lastPx):
		return m.wrong(lastPx, errMissing)
	case !isBust && !m.has(side):
		return m.wrong(side, errMissing)
	}
	return nil
}

func (p *Mapper) put(rec []byte, f *schema.Member, v int64, m *Message, from slot) error {
	if err := p.schema.PutBits(rec, f.Index, v); err != nil {
		return m.wrong(from, err)
	}
	return nil
}

// isEmpty reports whether a stored ID is none.
func isEmpty(id []byte) bool {
	for _, c := range id {
		if c != 0 {
			return false
		}
	}
	return true
}

// asString returns text without a copy, for a parser, which does not keep it.
func asString(text []byte) string { return unsafe.String(unsafe.SliceData(text), len(text)) }

// detach fixes the message of an error that may refer to the result of asString.
func detach(err error) error { return fmt.Errorf("%w", err) }
