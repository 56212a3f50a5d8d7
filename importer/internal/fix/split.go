package fix

import (
	"bytes"
	"errors"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// Every form of a trade is first rewritten as a plain execution report, so that Map knows only that one.

// tradelessTypes are the message types that report no trade: those of the session, orders and requests, quotes, market
// and reference data, and news.
var tradelessTypes = strings.Fields(`0 1 2 3 4 5 A 6 7 9 B C D E F G H K L M N R S V W X Y Z a b c d e f g h i j q r s t
	u v w x y z AA AB AC AD AF AG AH AI AN AO AQ BC BD BE BF BI BJ BK BP BR BS BT BU BV BW BX BY BZ CA CB`)

// Tradeless reports whether messages of a type never report a trade.
func Tradeless(msgType string) bool { return slices.Contains(tradelessTypes, msgType) }

// Reports returns the reports in a message, for Map. They are valid as long as the message, and until the next call.
// unread says that the message may hold a trade which is not among them.
func (p *Mapper) Reports(m *Message) (reports []*Message, unread bool) {
	p.reports = p.reports[:0]
	m.hasUnsurePrice, m.hasUncountedLegs = false, false // a Scanner uses its Message again
	p.findHabits(m)
	if m.char(msgType) == 'n' && p.reads(m) && !m.habits.skips(m) {
		unread = p.unwrap(m)
		if !unread && m.habits.reads["n"] {
			p.settleUnread(m)
		}
	} else {
		unread = p.split(m)
	}
	return p.reports, unread
}

func (p *Mapper) findHabits(m *Message) {
	name := m.value(senderCompID)
	if p.last.habits == nil || p.last.habits.sender != string(name) {
		p.last = p.senders[string(name)]
	}
	if p.last.habits == nil {
		p.last.habits, p.last.refusal = p.memory.habitsOf(string(name), p.rules)
		p.senders[string(name)] = p.last
	}
	m.habits, m.err = p.last.habits, p.last.refusal
}

// reads reports whether a trade capture report or a wrapped message gives records.
func (p *Mapper) reads(m *Message) bool {
	return p.memory.reading > originalReading || m.habits.reads[string(m.Type())]
}

func (p *Mapper) split(m *Message) (unread bool) {
	if m.char(msgType) == '8' {
		p.splitExecution(m)
		return false
	}
	switch kind := string(m.Type()); {
	case m.habits.skips(m):
		p.settleUnread(m)
	case endsByCancelReject(m) && !m.habits.reads[kind]:
		m.source = fixrecord.Status
		p.reports = append(p.reports, m)
	case kind == "AE" && p.reads(m):
		p.settleUnread(m)
		p.splitCapture(m)
	case kind != "n" && m.habits.reads[kind]:
		p.settleUnread(m)
		p.splitExecution(m)
	case kind == "D", kind == "G":
		p.seeRequest(m)
	case !Tradeless(kind):
		p.leaveUnread(m)
		return true
	}
	return false
}

// unwrap splits the messages in XmlData. The outer CheckSum has covered them.
func (p *Mapper) unwrap(outer *Message) (unread bool) {
	p.inner.skipChecks = true
	p.inner.Reset(outer.value(xmlData), 1)
	for count := 0; ; count++ {
		found, err := p.inner.Next()
		switch {
		case errors.Is(err, io.EOF) && count > 0:
			return unread
		case errors.Is(err, io.EOF):
			if bytes.Contains(outer.value(xmlData), []byte("LastQty")) { // such as FIXML
				p.Notes.add("wrapped messages (35=n) with a trade and no FIX message", settling(typeCause(outer), "", ""))
				p.doubtMessage(outer, typeCause(outer))
			}
			return true
		case err != nil:
			p.refuse(outer, outer.wrong(xmlData, err))
			return unread
		}
		m := new(*found)
		m.fields = slices.Clone(m.fields)
		for _, s := range []slot{senderCompID, targetCompID, sendingTime, possDupFlag, possResend} {
			if !m.has(s) && outer.has(s) {
				m.put(s, string(outer.value(s)))
			}
		}
		p.findHabits(m)
		unread = p.split(m) || unread
	}
}

// refuse adds a report for which Map returns an error, unless a filter leaves it out.
func (p *Mapper) refuse(m *Message, err error) {
	if m.err == nil {
		m.err = err
	}
	p.reports = append(p.reports, m)
}

func (p *Mapper) splitExecution(m *Message) {
	event := m.char(execType)
	isStatus := event == 'I' || m.char(execTransType) == '3'
	if isStatus {
		m.source = fixrecord.Status
	}
	var parts []*Message
	var err error
	switch {
	case !m.unusual:
	case p.memory.reading == originalReading && !isStatus:
		if m.has(noLegs) && isZero(m.value(lastQty)) && strings.IndexByte("12F", event) >= 0 {
			p.noteUncountedLegs(m)
		}
	case m.has(noFills) && (isStatus || event == 'F'):
		parts, err = fillGroup.split(m)
		if !isStatus && m.has(execID) && m.has(lastPx) && addUpTo(parts, m) {
			parts = nil
		}
	case m.has(noLegs) && !isStatus:
		parts, err = p.splitLegs(m, strings.IndexByte("12FGH", event) >= 0)
	}
	switch {
	case err != nil:
		p.refuse(m, err)
	case len(parts) > 0:
		p.reports = append(p.reports, parts...)
	case !isStatus, showsFills(m), m.has(ordStatus) && m.first(orderID, clOrdID) != noSlot:
		p.reports = append(p.reports, m)
	}
}

func showsFills(m *Message) bool { return !isZero(m.value(lastQty)) || !isZero(m.value(cumQty)) }

// splitLegs returns a report for each leg if a trade is only in its legs, and otherwise nothing.
func (p *Mapper) splitLegs(m *Message, isTrade bool) ([]*Message, error) {
	if !isZero(m.value(lastQty)) {
		return nil, nil
	}
	pricedLegs := legGroup
	if !bytes.Contains(m.raw, []byte("637=")) {
		if !isTrade || !p.usesLegPrice(m) {
			return nil, nil
		}
		pricedLegs.renamed = append(slices.Clip(legGroup.renamed), [2]int32{legPriceTag, 31})
	}
	// Orders have a LastQty of 0 too. An older stream has counted the OrderQty of such a report, as a rule may ask for.
	_, mapped := m.habits.replacements[lastQty]
	countsOrderQty := p.memory.reading < thirdReading && hasOnlyOrderQty(m)
	hasZero := m.has(lastQty)
	if hasZero && (!isTrade || mapped || countsOrderQty) {
		return nil, nil
	}
	if m.habits.summaries {
		p.noteUncountedLegs(m)
		return nil, nil
	}
	legs, err := pricedLegs.split(m)
	lacksAmounts := func(leg *Message) bool {
		return leg.slots[lastPx] == m.slots[lastPx] || leg.slots[lastQty] == m.slots[lastQty]
	}
	if hasZero && slices.ContainsFunc(legs, lacksAmounts) {
		p.noteUncountedLegs(m)
		return nil, nil
	}
	direction, _ := sideOf(m)
	for _, leg := range legs {
		leg.put(multiLegReportingType, "2")
		leg.hasUnsureSide = direction == shapes.Sell
	}
	return legs, err
}

const legPriceTag = 566

// usesLegPrice reports whether the legs of a trade count at their LegPrice. That may be a limit, so a rule must say it.
func (p *Mapper) usesLegPrice(m *Message) bool {
	_, mapped := m.habits.replacements[lastQty]
	if mapped || hasOnlyOrderQty(m) || m.habits.wholeFills { // the report itself counts
		return false
	}
	if !slices.ContainsFunc(m.fields, func(f field) bool { return f.tag == legPriceTag }) {
		p.noteUncountedLegs(m)
		return false
	}
	if slices.Equal(m.habits.fallbacks[lastPx], Column{{tag: legPriceTag}}) {
		return true
	}
	p.Notes.add("trades whose legs have a LegPrice (566), and no LegLastPx (637)",
		"if that is the traded price, "+settling(fixrecord.CauseMemos, m.habits.sender, "fallback px=566"))
	m.hasUncountedLegs = true
	return false
}

func (p *Mapper) noteUncountedLegs(m *Message) {
	if m.has(lastQty) && !hasOnlyOrderQty(m) {
		p.Notes.add("trades with a LastQty of 0 whose legs do not count", "they are stored as memos; legs count if "+
			"each has a price (637) and a quantity (1418, 687), in a stream with remembered rules and --multileg legs; "+
			settling(fixrecord.CauseMemos, "", ""))
		m.hasUncountedLegs = true
	}
}

// addUpTo reports whether the LastQty of a report covers all of its fills.
func addUpTo(fills []*Message, m *Message) bool {
	quantity := func(m *Message) float64 {
		v, _ := strconv.ParseFloat(string(m.value(lastQty)), 64) // Map refuses a bad one
		return v
	}
	sum := 0.0
	for _, fill := range fills {
		sum += quantity(fill)
	}
	return math.Abs(sum-quantity(m)) <= sum*1e-12
}
