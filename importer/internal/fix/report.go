package fix

import (
	"bytes"
	"errors"
	"fmt"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

var errMissing = errors.New("the message lacks this tag")

// lacks returns the error for a missing tag, and proposes the first of some others that the message has.
func (m *Message) lacks(s slot, field string, candidates ...slot) error {
	other := m.first(candidates...)
	if other == noSlot {
		return m.wrong(s, fmt.Errorf(`%w; a rule such as "map %s=TAG" takes it from another`, errMissing, field))
	}
	return m.wrong(s, fmt.Errorf("%w; if tag %d has the value wherever this one is missing, %s", errMissing, tags[other],
		m.advice(fmt.Sprintf("fallback %s=%d", field, tags[other]))))
}

// lacksQuantity returns the error for a missing LastQty. No other tag has the quantity of a partial fill.
func (m *Message) lacksQuantity() error {
	coversOrder := !m.has(cumQty) || bytes.Equal(trimDecimal(m.value(cumQty)), trimDecimal(m.value(orderQty)))
	isFill := m.char(execType) != 'G' && m.char(execTransType) <= '0'
	if isFill && m.char(ordStatus) == '2' && !isZero(m.value(orderQty)) && coversOrder {
		return m.wrong(lastQty, fmt.Errorf("%w; if such orders are filled at once, %s", errMissing, m.advice("whole-fills")))
	}
	return m.lacks(lastQty, "qty")
}

// priceRule returns the rule that finds a missing LastPx, or "". An average is the price of the first fill only, and a
// limit is none if an average contradicts it.
func (m *Message) priceRule() string {
	fitsLimit := isZero(m.value(avgPx)) || bytes.Equal(trimDecimal(m.value(avgPx)), trimDecimal(m.value(price)))
	switch {
	case !isZero(m.value(avgPx)) && isOnlyFill(m):
		return "fallback px=6"
	case fitsLimit && m.has(price):
		return "fallback px=44"
	}
	return ""
}

// A Report is what an execution report says beside its record.
type Report struct {
	Kind  shapes.Kind
	Flags uint32
	// TradeFlags are the flags that the memo of a leg or a summary would have if it counted.
	TradeFlags uint32

	CumQty    int64 // in the steps of the field qty
	HasCumQty bool
	Closed    bool // the order is no longer working
	StateOnly bool // History.Admit has made a memo of the state in a status report

	match         uint64 // see matchOf
	totals        fixrecord.Totals
	statedCumQty  extent // before completeCumQty, whose guess a query can make better
	precedesEntry bool   // the totals include further fills of its message
	showsState    bool   // it has a status or a LeavesQty
	olderReading  bool   // of a status report: the stream has an earlier reading
	duration      uint32 // see setDuration

	isRestatedAsEndless bool   // a restatement says that the order is good till cancelled
	sentAt              int64  // of a status report; 0 if it is unknown
	memoFlags           uint32 // of a status report: its stateFlags as a memo

	Resent    bool // PossDupFlag or PossResend is set
	MayBeOld  bool // it may repeat a report of the day before under a new time
	UnsureDay bool // it is resent or lacks a TransactTime, so another copy may have another day
	Multileg  bool // it is about a multileg instrument or one of its legs
	Leg       bool // it is the fill of one leg, whether or not that counts
	Summary   bool // it is the fill of a multileg instrument as a whole, whether or not that counts
	Unclear   bool // it has a LastQty, and an ExecType that may or may not be a trade
	Emptied   bool // it corrects a fill to a quantity of 0
	isDated   bool // its day is a TradeDate
	Timed     bool // its time is a TransactTime

	Status    bool // it is a status report
	ShowsFill bool // and has a LastQty
	Counts    bool // which counts if it is new
	OwnID     bool // and has an ID that every repetition has too

	// Change is set by History.Admit if it has changed the record.
	Change  *Change
	memory  *Memory
	habits  *habits
	price   priceForm
	charged bool // it states a fee other than 0

	// These tell apart the fills of one identity: see repeats.go.
	cumQtyMark     uint32
	origin         uint16
	hasNewOrigin   bool // no stored fill of its sender has its originator
	ofGroup        bool // it is one of the fills or legs of an execution report
	rebuilt        bool // it may have other tags than the first report of its fill
	retransmitted  bool // it has only PossDupFlag, and the time of its original
	mayBeDuplicate bool // it counts, although it resembles another fill
	exceedsFills   bool // it is no new fill, and its CumQty is more than the records of its order show
	sharesID       bool // History.Admit has found an execution with its identity
}

// orderEvents are the kinds by ExecType, or by OrdStatus in FIX 4.0, which shares its codes.
var orderEvents = [256]shapes.Kind{
	'0': shapes.New, '4': shapes.Cancel, '5': shapes.Replace, '8': shapes.Reject,
	'3': shapes.Expire, 'C': shapes.Expire,
	'6': shapes.Pending, 'A': shapes.Pending, 'E': shapes.Pending,
	'7': shapes.Memo, '9': shapes.Memo, 'B': shapes.Memo, 'D': shapes.Memo, 'L': shapes.Memo,
}

// classify sets what a report means, before the choice between the legs and the summary of a multileg fill.
func (r *Report) classify(m *Message) error {
	event, transaction := m.char(execType), m.char(execTransType)
	traded := !isZero(m.value(lastQty))
	if event == 0 { // FIX 4.0
		event = m.char(ordStatus)
		if traded && event != '7' {
			event = 'F'
		}
	}
	isFill := event == '1' || event == '2' || event == 'F'
	r.Kind = shapes.Execute
	switch {
	case transaction > '3' || transaction != 0 && transaction < '0':
		return m.wrong(execTransType, errors.New("it is not an ExecTransType"))
	case event == 'H' || transaction == '1':
		r.Flags = shapes.FlagBust
	case (event == 'G' || transaction == '2') && traded:
		r.Flags = shapes.FlagCorrect
	case (event == 'G' || isFill || transaction == '2' && !isZero(m.value(lastPx))) && !m.has(lastQty):
		return m.lacksQuantity()
	case event == 'G' || isFill && transaction == '2':
		r.Flags, r.Emptied = shapes.FlagBust, true
	case isFill && traded:
	case event == 0:
		return m.wrong(execType, errMissing)
	case orderEvents[event] != 0 && transaction != '2':
		r.Kind = orderEvents[event]
	default:
		r.Kind, r.Unclear = shapes.Memo, traded
	}
	return nil
}

// isZero reports whether a quantity is missing or has no digit but 0.
func isZero(text []byte) bool {
	return len(text) == 0 || (text[0] == '0' || text[0] == '.') && len(bytes.Trim(text, "0.")) == 0
}

// describe sets all but the quantities. Of a multileg fill, either the summary or the legs count, and the other
// reports become memos.
func (r *Report) describe(m *Message, countSummaries bool) error {
	if err := r.classify(m); err != nil {
		return err
	}
	r.Flags |= m.source
	part := m.char(multiLegReportingType)
	r.Multileg = part == '2' || part == '3'
	r.Leg = part == '2' && r.Kind == shapes.Execute
	r.Summary = part == '3' && r.Kind == shapes.Execute
	if part == '2' {
		r.Flags |= shapes.FlagImplied
	}
	r.TradeFlags = r.Flags
	if r.Leg && countSummaries || r.Summary && !countSummaries {
		r.Kind = shapes.Memo
		r.Flags &^= amendmentFlags
	}
	r.Resent = m.char(possDupFlag) == 'Y' || m.char(possResend) == 'Y'
	switch m.char(ordStatus) {
	case '2', '4', '8', 'C':
		r.Closed = true
	}
	return nil
}

// sideOf returns the side of a report's order. Crosses, loans and undisclosed orders have none.
func sideOf(m *Message) (shapes.Side, error) {
	switch m.char(side) {
	case '1', '3', 'B', 'D': // buy, buy minus, as defined, subscribe
		return shapes.Buy, nil
	case '2', '4', '5', '6', 'C', 'E', 'H': // sell, sell plus, short, short exempt, opposite, redeem, sell undisclosed
		return shapes.Sell, nil
	case 0, '7', '8', '9', 'A', 'F', 'G':
		return shapes.NoSide, nil
	}
	return 0, m.wrong(side, errors.New("it is not a Side"))
}

// appendSession appends the name of a message's session and direction, as in VENUE>DESK.
func appendSession(b []byte, m *Message) []byte {
	b = append(b, m.value(senderCompID)...)
	b = append(b, '>')
	return append(b, m.value(targetCompID)...)
}
