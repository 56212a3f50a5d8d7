package fix

import (
	"bytes"
	"strconv"
	"strings"
)

// rewriteStatus makes a fill of a status report that names one, and a memo of any other. A History decides whether
// the fill counts, and else whether the report changes the state of its order.
func (p *Mapper) rewriteStatus(m *Message, r *Report) {
	event, asked := m.char(execType), m.habits.reads["status"]
	r.Status, r.ShowsFill = true, !isZero(m.value(lastQty))
	if m.char(execID) == '0' {
		m.slots[execID] = extent{}
	}
	isFill := r.ShowsFill && (m.has(execID) || asked) && (event == 0 || strings.IndexByte("12FI", event) >= 0)
	solicited := m.has(ordStatusReqID) || m.has(massStatusReqID)
	r.Counts = isFill && (asked || p.memory.reading > originalReading && !m.habits.sendsFills && !solicited)
	r.OwnID = m.isEntry
	m.slots[execTransType] = extent{}
	if isFill {
		m.put(execType, "F")
	} else {
		m.put(execType, "D")
	}
}

// complete gives a fill the ID, quantity and price that it has in other tags, where those allow only one reading.
func (p *Mapper) complete(m *Message) {
	event := m.char(execType)
	if event != 'F' && event != '1' && event != '2' || m.char(execTransType) > '0' {
		return
	}
	isFilled := m.char(ordStatus) == '2' && isZero(m.value(lastQty)) && !isZero(m.value(orderQty))
	if isFilled && m.habits.wholeFills {
		m.slots[lastQty], m.slots[cumQty] = m.slots[orderQty], m.slots[orderQty]
	}
	if p.memory.reading == originalReading && m.source == 0 {
		return
	}
	if hasOnlyOrderQty(m) { // if the order has had other fills, queries find more than its CumQty
		m.slots[lastQty], m.slots[cumQty] = m.slots[orderQty], m.slots[orderQty]
	}
	if isZero(m.value(lastPx)) && !isZero(m.value(avgPx)) && isOnlyFill(m) && !m.has(multiLegReportingType) {
		m.slots[lastPx] = m.slots[avgPx] // the average of one fill
	}
	if !m.has(execID) {
		m.slots[execID] = m.slots[m.first(secondaryExecID, tradeID, trdMatchID)]
	}
	if !m.has(execID) && m.has(orderID) && !isZero(m.value(cumQty)) {
		m.put(execID, string(m.value(orderID))+" "+string(trimDecimal(m.value(cumQty))))
	}
}

// completeCumQty corrects the CumQty of a sender that repeats LastQty in it, whose equal fills would look like repeats
// or confirmations. OrderQty less LeavesQty shows such earlier fills.
func completeCumQty(m *Message) {
	total := m.value(cumQty)
	if string(total) != string(m.value(lastQty)) || string(total) == string(m.value(orderQty)) {
		return
	}
	status := m.char(ordStatus)
	isFilled := status == '1' || status == '2'
	if !isFilled || m.isEntry || m.has(multiLegReportingType) {
		return
	}
	ordered, _ := wholeQuantity(m.value(orderQty))
	filled, _ := wholeQuantity(total)
	left, _ := wholeQuantity(m.value(leavesQty))
	if status == '1' && left == 0 { // the rest is cancelled, or the tag is missing
		return
	}
	if traded := ordered - left; filled > 0 && traded > filled && traded%filled == 0 {
		m.put(cumQty, strconv.FormatInt(traded, 10))
	}
}

// wholeQuantity is wholeNumber for a number that may end with .00.
func wholeQuantity(text []byte) (int64, bool) {
	if n, ok := wholeNumber(text); ok {
		return n, true
	}
	return wholeNumber(trimDecimal(text))
}

// hasOnlyOrderQty reports whether a filled order has 0 as its LastQty and its CumQty.
func hasOnlyOrderQty(m *Message) bool {
	return m.char(ordStatus) == '2' && isZero(m.value(lastQty)) && m.has(cumQty) && isZero(m.value(cumQty)) &&
		!isZero(m.value(orderQty))
}

// isOnlyFill reports whether a fill is all that its order has had.
func isOnlyFill(m *Message) bool {
	return !isZero(m.value(lastQty)) && bytes.Equal(trimDecimal(m.value(lastQty)), trimDecimal(m.value(cumQty)))
}
