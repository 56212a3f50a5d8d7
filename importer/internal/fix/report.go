package fix

import (
	"bytes"
	"errors"
	"strings"

	"example.com/ledger/shapes"
)

var errMissing = errors.New("the message lacks this tag")

// A Report is what an execution report says beside its record.
type Report struct {
	Kind  shapes.Kind
	Flags uint32
	// TradeFlags are the flags that the memo of a leg or a summary would have if it counted.
	TradeFlags uint32

	CumQty    int64 // in the steps of the field qty
	HasCumQty bool
	Closed    bool // the order is no longer working

	Resent    bool // PossDupFlag or PossResend is set
	MayBeOld  bool // it may repeat a report of the day before under a new time
	UnsureDay bool // it is resent or lacks a TransactTime, so another copy may have another day
	Multileg  bool // it is about a multileg instrument or one of its legs
	Leg       bool // it is the fill of one leg, whether or not that counts
	Summary   bool // it is the fill of a multileg instrument as a whole, whether or not that counts
	Unclear   bool // it has a LastQty, and an ExecType that may or may not be a trade
	Emptied   bool // it corrects a fill to a quantity of 0
}

// orderEvents are the kinds by ExecType, or by OrdStatus in FIX 4.0, which shares its codes.
var orderEvents = [256]shapes.Kind{
	'0': shapes.New, '4': shapes.Cancel, '5': shapes.Replace, '8': shapes.Reject,
	'3': shapes.Expire, 'C': shapes.Expire,
	'6': shapes.Pending, 'A': shapes.Pending, 'E': shapes.Pending,
	'7': shapes.Memo, '9': shapes.Memo, 'B': shapes.Memo, 'D': shapes.Memo, 'L': shapes.Memo,
}

// IsExecution reports whether a message gives a record: it is an execution report, and not an answer to a request
// for an order's status, which repeats the order's last fill.
func (m *Message) IsExecution() bool {
	return m.char(msgType) == '8' && m.char(execTransType) != '3' && m.char(execType) != 'I'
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
		return m.wrong(lastQty, errMissing)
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

// appendSymbol appends the name of a report's instrument. Many senders give only the root of a future or an option as
// its Symbol, so the terms of the contract are added, as in "IBM 202403 C 150".
func appendSymbol(b []byte, m *Message) []byte {
	root := m.value(symbol)
	if len(root) == 0 || string(root) == "[N/A]" {
		return append(b, m.value(securityID)...)
	}
	b = append(b, root...)
	b = appendWord(b, m.value(symbolSfx))
	strike := m.value(strikePrice)
	if namesContract(root, !isZero(strike)) {
		return b
	}
	if m.has(maturityMonthYear) {
		b = appendWord(b, m.value(maturityMonthYear))
		b = append(b, m.value(maturityDay)...)
	} else {
		b = appendWord(b, m.value(maturityDate))
	}
	if isZero(strike) {
		return b
	}
	switch m.char(putOrCall) {
	case '0':
		b = append(b, " P"...)
	case '1':
		b = append(b, " C"...)
	}
	if bytes.IndexByte(strike, '.') >= 0 {
		strike = bytes.TrimSuffix(bytes.TrimRight(strike, "0"), []byte("."))
	}
	return appendWord(b, strike)
}

// namesContract reports whether a Symbol has the terms of its contract already, as ESH4, ESH24, ESH4 C4500 and
// IBM240315C00150000 do. Roots end with digits too: NK225, SR3, 7203, and ZN1 of weekly options.
func namesContract(symbol []byte, isOption bool) bool {
	const monthCodes, rootMax = "FGHJKMNQUVXZ", 12
	end := len(symbol)
	for end > 0 && symbol[end-1]-'0' <= 9 {
		end--
	}
	switch digits := len(symbol) - end; {
	case digits == 0 || end == 0:
		return false
	case len(symbol) > rootMax || bytes.IndexByte(symbol, ' ') >= 0:
		return true
	default:
		return !isOption && digits <= 2 && strings.IndexByte(monthCodes, symbol[end-1]) >= 0
	}
}

func appendWord(b, word []byte) []byte {
	if len(word) == 0 {
		return b
	}
	b = append(b, ' ')
	return append(b, word...)
}

// appendSession appends the name of a message's session and direction, as in VENUE>DESK.
func appendSession(b []byte, m *Message) []byte {
	b = append(b, m.value(senderCompID)...)
	b = append(b, '>')
	return append(b, m.value(targetCompID)...)
}
