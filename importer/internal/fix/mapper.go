package fix

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"unsafe"

	"example.com/ledger/dictionary"
	"example.com/ledger/importer/internal/hashtable"
	"example.com/ledger/internal/format/fixrecord"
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
	// Symbol returns the name that a value of the field sym stands for.
	Symbol func(code uint64) string
	Rules  *Rules
	Memory *Memory
	Fees   []FeeField
	// Round rounds times that are finer than the stream's unit.
	Round bool
}

// A Mapper makes records of execution reports.
type Mapper struct {
	*Layout
	// Notes, if not nil, receives what the user should know.
	Notes *Notes

	rules   *Rules
	memory  *Memory
	failure error // see Failure
	senders map[string]sender
	last    sender
	reports []*Message
	inner   Scanner // of wrapped messages

	requests map[uint64]lifetime // by requestKey

	accounts, symbols, sessions stringField

	symbolOf func(code uint64) string
	priced   hashtable.Table[priceForm] // of the last fill, by symbol and traits

	prices, quantities *values.Parser
	cumulative         *values.Parser
	ids                []idField
	single             uint64 // the slots whose tags must have one value

	fees          []boundFee
	unmappedFee   string            // a field that has the name of a fee, and no tags
	feeCurrencies map[string]string // by Symbol, where a price has none

	clock     clock
	tradeDate calendar
	scratch   []byte
}

type idField struct {
	schema.Member
	from slot
}

// A sender has its habits, and the reason why they are refused, if they are.
type sender struct {
	habits  *habits
	refusal error
}

// NewMapper returns a mapper for a stream's layout.
func NewMapper(l *Layout, o MapperOptions) *Mapper {
	p := &Mapper{Layout: l, rules: o.Rules, memory: o.Memory, senders: map[string]sender{}, symbolOf: o.Symbol,
		clock: clock{unit: l.schema.Unit(), round: o.Round}}
	p.feeCurrencies, p.requests = map[string]string{}, map[uint64]lifetime{}
	p.bindFees(o)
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
	p.accounts = stringField{Member: l.account, from: account}
	p.symbols = stringField{Member: l.sym, from: symbol}
	p.sessions = stringField{Member: l.session, from: senderCompID}
	for _, f := range []*stringField{&p.accounts, &p.symbols, &p.sessions} {
		if !o.Mapped(f.Name) {
			f.parser = o.Parser(f.Field, true)
			p.single |= 1 << f.from
		}
	}
	return p
}

// NeedsColumns reports whether a rule may read any tag.
func (p *Mapper) NeedsColumns() bool {
	return len(p.rules.bySender) > 0 || p.memory.hasRules || len(p.fees) > 0 || p.unmappedFee != ""
}

// Rounded returns the number of times that were rounded.
func (p *Mapper) Rounded() uint64 { return p.clock.rounded }

// Map fills the shape's fields of rec from a result of Reports, which it changes. What is wrong with the message is
// an *Error.
func (p *Mapper) Map(rec []byte, m *Message, r *Report) error {
	*r = Report{habits: m.habits, memory: p.memory}
	if err := p.rewrite(m, r); err != nil {
		return err
	}
	if err := p.putAll(rec, m, r); err != nil {
		return err
	}
	m.price, r.match = r.price, matchOf(m)
	if err := p.putFees(rec, m, r); err != nil {
		return err
	}
	if err := p.markDoubts(rec, m, r); err != nil {
		return err
	}
	if err := p.memory.see(m.habits, r); err != nil {
		return err
	}
	return p.seeWorth(rec, m, r)
}

// Excuses reports whether a report with a bad tag is only left out. A status report does unless a rule asks for it,
// because most repeat what is known.
func (p *Mapper) Excuses(m *Message, tag string, err error) bool {
	if m.source != fixrecord.Status {
		return false
	}
	if !showsFills(m) {
		p.Notes.add("status reports that cannot be read",
			fmt.Sprintf("orders lacks their states; tag %s of the first: %v", tag, err))
		return true
	}
	if m.habits.reads["status"] {
		return false
	}
	p.Notes.add("status reports that show fills and cannot be read",
		fmt.Sprintf("tag %s of the first: %v; %s", tag, err, settling(fixrecord.CauseUnreadable, "", "")))
	p.doubtMessage(m, fixrecord.CauseUnreadable)
	return true
}

// rewrite moves the values of a report to their standard tags.
func (p *Mapper) rewrite(m *Message, r *Report) error {
	if m.err != nil {
		return m.err
	}
	if err := m.habits.replace(m); err != nil {
		return err
	}
	if m.source == fixrecord.Status {
		p.rewriteStatus(m, r)
	}
	p.complete(m)
	r.statedCumQty = m.slots[cumQty]
	completeCumQty(m)
	if len(m.habits.fallbacks) > 0 {
		if err := m.habits.fallBack(m); err != nil {
			return err
		}
	}
	if m.unusual || m.has(priceType) {
		r.price = p.convertPrice(m)
	}
	return nil
}

func (p *Mapper) putAll(rec []byte, m *Message, r *Report) error {
	if several := m.repeated & p.single; several != 0 {
		return m.wrong(slot(bits.TrailingZeros64(several)), errRepeatedTag)
	}
	if err := r.describe(m, m.habits.summaries); err != nil {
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
	if err := p.putMarks(rec, m, r); err != nil {
		return err
	}
	if err := p.putStrings(rec, m, r); err != nil {
		return err
	}
	if err := p.markVague(rec, m, r); err != nil {
		return err
	}
	if err := p.checkTrade(rec, m, r); err != nil {
		return err
	}
	if r.hasTotals() {
		p.keepTotals(rec, r)
	} else if r.totals.SpreadQty > 0 {
		p.putTotals(rec, r.totals)
	}
	return nil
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
	r.Timed = from == transactTime
	r.retransmitted = r.Resent && m.char(possResend) != 'Y' && from != sendingTime
	day := p.clock.day
	if m.habits.zone != nil {
		day = m.habits.tradingDay(p.clock.midnight + p.clock.second)
	}
	if m.has(tradeDate) {
		if err := p.tradeDate.parse(m.value(tradeDate)); err != nil {
			return m.wrong(tradeDate, err)
		}
		day, r.isDated = p.tradeDate.day, true
	} else if r.Resent && (from == sendingTime || m.char(possResend) == 'Y') {
		// A TransactTime may be true, and the IDs may have begun again. It is only doubted early in the day.
		r.MayBeOld = !r.Timed || p.clock.second < earlyHours*3600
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
	p.readTotals(m, r)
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
	if r.Kind == shapes.Execute && r.Flags&amendmentFlags == 0 && p.holdsCopies() {
		if m.source == 0 && m.char(ordStatus) == '7' {
			r.Flags |= fixrecord.Stopped
		}
		if r.MayBeOld && !r.Timed {
			r.Flags |= fixrecord.Late
		} else if m.char(possResend) == 'Y' {
			r.Flags |= fixrecord.Rebuilt
		}
	}
	p.setDuration(m, r, p.get(rec, &p.day))
	r.isRestatedAsEndless = m.char(execType) == 'D' && m.char(timeInForce) == '1'
	if p.holdsCopies() {
		r.Flags |= r.stateFlags(m, r.Kind)
	}
	if r.Status {
		r.memoFlags = r.stateFlags(m, shapes.Memo)
		r.olderReading = p.memory.reading < thirdReading
		p.readSendingTime(m, r)
	}
	return p.put(rec, &p.flags, int64(r.Flags), m, execType)
}

func (p *Mapper) putIDs(rec []byte, m *Message) error {
	for i := range p.ids {
		f := &p.ids[i]
		if !m.has(f.from) {
			clear(f.Bytes(rec))
			continue
		}
		id := m.value(f.from)
		if m.habits.shortensIDs {
			id = fitID(id, f.Kind.Size())
		}
		err := values.PutID(f.Field, f.Bytes(rec), id)
		if errors.Is(err, schema.ErrRange) {
			err = tooLong(err, f.Kind.Size())
		}
		if err != nil {
			return m.wrong(f.from, err)
		}
	}
	return nil
}

// fitID shortens an ID in the form in which a query gets it.
func fitID(id []byte, size int) []byte {
	if len(id) <= size {
		return id
	}
	composed, _ := dictionary.Composed(string(id))
	return fixrecord.FitID([]byte(composed), size)
}

// tooLong adds the remedy to the error for an ID that does not fit a field of size bytes.
func tooLong(err error, size int) error {
	if size < fixrecord.ShortIDSize {
		return fmt.Errorf("%w; import into a stream whose IDs have at least %d bytes", err, fixrecord.ShortIDSize)
	}
	return fmt.Errorf("%w; to store long IDs in a short form, by which queries still find them, %s", err,
		advice("", "shorten-ids"))
}

// putMarks sets what tells apart the fills of one identity.
func (p *Mapper) putMarks(rec []byte, m *Message, r *Report) (err error) {
	if r.Kind != shapes.Execute {
		return nil
	}
	isCapture := r.Flags&fixrecord.Capture != 0
	r.ofGroup = m.isEntry && !isCapture
	r.rebuilt = r.ofGroup || m.char(possResend) == 'Y'
	var total []byte
	if !r.ofGroup && !isZero(m.value(cumQty)) {
		total = trimDecimal(m.value(cumQty))
	}
	r.cumQtyMark = markOf(total)
	origin := m.value(onBehalfOfCompID)
	if len(origin) > 0 {
		if r.origin, r.hasNewOrigin, err = p.memory.originator(m.habits.sender, origin); err != nil {
			return m.wrong(onBehalfOfCompID, err)
		}
	}
	if !m.habits.sharesIDs || r.Flags&amendmentFlags != 0 || isCapture {
		return nil
	}
	kept := append([]byte(fixrecord.SharedID), total...)
	if len(origin) > 0 {
		kept = append(append(kept, " 115="...), origin...)
	}
	if err := values.PutID(p.ref.Field, p.ref.Bytes(rec), fitID(kept, p.ref.Kind.Size())); err != nil {
		return m.wrong(cumQty, fmt.Errorf("the rule shared-ids keeps it in the field ref: %w", err))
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
		return m.lacks(execID, "exec", secondaryExecID, tradeID, trdMatchID)
	case p.isAmendment(rec) && isEmpty(p.ref.Bytes(rec)):
		return m.lacks(execRefID, "ref")
	case p.get(rec, &p.sym) == 0 && (!isBust || r.Flags&fixrecord.Capture == 0):
		return m.lacks(symbol, "sym", securityDesc)
	case !isBust && !m.has(lastPx) && p.isAmendment(rec):
		return m.lacks(lastPx, "px")
	case !isBust && !m.has(side) && (r.Flags&fixrecord.Capture == 0 || p.isAmendment(rec)):
		return m.lacks(side, "side")
	case !isBust && !m.has(lastPx):
		m.hasUnsurePrice = true
		if (!r.Status || r.Counts) && !p.Notes.again("fills without a price") {
			p.Notes.add("fills without a price", settling(fixrecord.CausePrices, m.habits.sender, m.priceRule()))
		}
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
	for ; len(id) >= 8; id = id[8:] { // every ID field has whole words
		if binary.LittleEndian.Uint64(id) != 0 {
			return false
		}
	}
	return true
}

// asString returns text without a copy, for a parser, which does not keep it.
func asString(text []byte) string { return unsafe.String(unsafe.SliceData(text), len(text)) }

// detach fixes the message of an error that may refer to the result of asString.
func detach(err error) error { return fmt.Errorf("%w", err) }
