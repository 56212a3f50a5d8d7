package fix

import (
	"bytes"
	"strings"
)

// rewriteStatus makes a fill of a status report that names one, and a memo of any other. A History decides whether
// the fill counts, and stores no such memo.
func (p *Mapper) rewriteStatus(m *Message, r *Report) {
	event, asked := m.char(execType), m.habits.reads["status"]
	r.Status, r.ShowsFill = true, !isZero(m.value(lastQty))
	if m.char(execID) == '0' {
		m.slots[execID] = extent{}
	}
	isFill := r.ShowsFill && (m.has(execID) || asked) && (event == 0 || strings.IndexByte("12FI", event) >= 0)
	solicited := m.has(ordStatusReqID) || m.has(massStatusReqID)
	r.Counts = isFill && (asked || !p.memory.original && !m.habits.sendsFills && !solicited)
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
	whole := m.char(ordStatus) == '2' && isZero(m.value(lastQty)) && m.has(cumQty) && isZero(m.value(cumQty)) &&
		!isZero(m.value(orderQty))
	if whole && p.memory.original && m.source == 0 {
		p.Doubts.add("filled orders without a LastQty or CumQty",
			"they are memos; to count them, "+m.advice("map qty=38"))
	}
	if p.memory.original && m.source == 0 {
		return
	}
	if whole {
		m.slots[lastQty], m.slots[cumQty] = m.slots[orderQty], m.slots[orderQty]
		p.Doubts.add("filled orders without a LastQty or CumQty", "their OrderQty (38) counts as the fill")
	}
	if isZero(m.value(lastPx)) && m.has(avgPx) && !isZero(m.value(lastQty)) && !m.has(multiLegReportingType) &&
		bytes.Equal(trimDecimal(m.value(lastQty)), trimDecimal(m.value(cumQty))) {
		if !m.has(lastPx) && isZero(m.value(avgPx)) {
			p.Doubts.add("fills without a price", "they count at 0; if a tag has it, "+m.advice("map px=TAG"))
		}
		m.slots[lastPx] = m.slots[avgPx] // the average of one fill
	}
	if !m.has(execID) {
		m.slots[execID] = m.slots[m.first(secondaryExecID, tradeID, trdMatchID)]
	}
	if !m.has(execID) && m.has(orderID) && !isZero(m.value(cumQty)) {
		m.put(execID, string(m.value(orderID))+" "+string(trimDecimal(m.value(cumQty))))
	}
}

// convertPrice makes the price of a bond that of one unit, so that its product with the quantity is the cost.
func (p *Mapper) convertPrice(m *Message) priceForm {
	_, chosen := m.habits.replacements[lastPx]
	divides := !chosen && !p.memory.original
	switch kind := m.char(priceType); {
	case kind == '2' || kind == '?':
	case kind == '1' && divides:
		m.put(lastPx, hundredth(m.value(lastPx)))
		m.put(price, hundredth(m.value(price)))
		return dividedPrice
	case m.has(lastParPx) && divides:
		m.put(lastPx, hundredth(m.value(lastParPx)))
		m.put(priceType, "1")
		return dividedPrice
	case kind == '1', m.has(lastParPx) && bytes.Equal(m.value(lastPx), m.value(lastParPx)):
		return percentPrice
	case !chosen && !isZero(m.value(lastQty)):
		p.Doubts.add("fills whose PriceType (423) is not per unit",
			"their price times their quantity is not their cost")
	}
	return otherPrice
}

// hundredth moves the decimal point of a number.
func hundredth(number []byte) string {
	if !bytes.ContainsAny(number, "0123456789") {
		return string(number)
	}
	digits := strings.TrimPrefix(string(number), "-")
	sign := string(number[:len(number)-len(digits)])
	whole, fraction, _ := strings.Cut(digits, ".")
	whole = strings.Repeat("0", max(3-len(whole), 0)) + whole
	return sign + whole[:len(whole)-2] + "." + whole[len(whole)-2:] + fraction
}
