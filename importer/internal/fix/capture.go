package fix

import (
	"errors"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// splitCapture adds a report for each of our sides of a trade capture report.
func (p *Mapper) splitCapture(m *Message) {
	m.source = fixrecord.Capture
	sides := []*Message{m}
	if count, _ := wholeNumber(m.value(noSides)); count > 0 {
		var err error
		sides, err = sideGroup.split(m)
		if err == nil && len(sides) > 1 {
			sides, err = p.ownSides(m, sides)
		}
		if err != nil {
			p.refuse(m, err)
			return
		}
	}
	for _, s := range sides {
		if s.group != nil {
			s.group.entries = sides
		}
		parts, err := p.captureParts(s, len(sides) > 1)
		if err != nil {
			p.refuse(s, err)
			continue
		}
		for _, part := range parts {
			rewriteCapture(part)
		}
		p.reports = append(p.reports, parts...)
	}
}

// captureParts returns the legs of a side if the trade is only in those, and otherwise the side.
func (p *Mapper) captureParts(s *Message, hasOtherSide bool) ([]*Message, error) {
	if !s.has(noLegs) || captureEvent(s) == "?" {
		return []*Message{s}, nil
	}
	legs, err := p.splitLegs(s, true)
	if len(legs) == 0 {
		return []*Message{s}, err
	}
	if direction, _ := sideOf(s); direction != shapes.Sell || !hasOtherSide {
		return legs, nil
	}
	// Both sides share the legs, which are written for the buyer.
	for _, leg := range legs {
		leg.hasUnsureSide = false
		switch direction, _ := sideOf(leg); direction {
		case shapes.Buy:
			leg.put(side, "2")
		case shapes.Sell:
			leg.put(side, "1")
		}
	}
	return legs, nil
}

// ownSides leaves out the counterparty, whose side would cancel ours.
func (p *Mapper) ownSides(m *Message, sides []*Message) ([]*Message, error) {
	having := func(test func(*Message) bool) []*Message {
		return slices.DeleteFunc(slices.Clone(sides), func(s *Message) bool { return !test(s) })
	}
	if m.habits.allSides {
		return sides, nil
	}
	if f := m.habits.ownSide; f != nil {
		own := having(func(s *Message) bool {
			keeps, err := f.keeps(s)
			return keeps && err == nil
		})
		if len(own) == 0 {
			return nil, m.wrong(noSides, errors.New("no side has the value that the rule sides names"))
		}
		return own, nil
	}
	owned := having(func(s *Message) bool { return ownerOf(s) != "" })
	if own := having(namesRecipient); len(own) > 0 {
		return own, nil
	}
	if len(owned) == len(sides) {
		if ownerOf(sides[0]) != ownerOf(sides[1]) && !p.Notes.again(bothSides) {
			p.Notes.add(bothSides, "each is booked to its account; to count one, "+m.advice(sideRule(sides[0])))
		}
		return sides, nil
	}
	for _, own := range [][]*Message{owned, having(func(s *Message) bool { return s.has(clOrdID) }), having(hasOrder)} {
		if len(own) == 1 {
			return own, nil
		}
	}
	wanted := having(func(s *Message) bool {
		keeps, err := s.Wanted()
		return keeps || err != nil
	})
	if len(wanted) < len(sides) {
		return wanted, nil
	}
	return nil, m.wrong(noSides, errors.New(`nothing says which side is yours; "sides all" counts both, `+
		"and for the first, "+m.advice(sideRule(sides[0]))))
}

const bothSides = "trade capture reports of which both sides count"

func hasOrder(s *Message) bool { return s.has(orderID) && string(s.value(orderID)) != "NONE" }

func ownerOf(s *Message) string { return string(s.value(s.first(account, s.first(accountTraits...)))) }

// namesRecipient reports whether the executing firm of a side is the session's TargetCompID.
func namesRecipient(s *Message) bool {
	firm, err := selector{tag: 448, qualifier: 452, wanted: "1"}.find(s)
	return err == nil && len(firm) > 0 && string(firm) == string(s.value(targetCompID))
}

// sideRule returns a rule that selects a side.
func sideRule(s *Message) string {
	if s.has(account) {
		return "sides 1=" + string(s.value(account))
	}
	party := ""
	for _, f := range s.fields {
		switch f.tag {
		case 448:
			party = string(s.text(f.extent))
		case 452:
			return "sides 448[452=" + string(s.text(f.extent)) + "]=" + party
		}
	}
	return "sides 54=" + string(s.value(side))
}

// captureEvent returns the ExecType that a trade capture report stands for, or "?" if it changes no position.
func captureEvent(m *Message) string {
	is := func(s slot, values ...string) bool { return slices.Contains(values, string(m.value(s))) }
	switch {
	case !is(tradeReportType, "", "0", "2", "4", "5", "6", "7"), is(trdRptStatus, "1"),
		is(execType, "8", "6", "A", "E"):
		return "?" // alleged, declined, pending or rejected
	case is(tradeReportTransType, "1", "C", "4", "5"), is(tradeReportType, "6", "7"), is(execType, "H", "4"),
		is(execTransType, "1"):
		return "H"
	case is(tradeReportTransType, "2", "R"), is(tradeReportType, "4", "5"), is(execType, "G", "5"),
		is(execTransType, "2"):
		return "G"
	case is(tradeReportTransType, "", "0", "N"):
		return "F"
	}
	return "?"
}

// rewriteCapture makes an execution report of one side. A fill is named by the ID of the trade, which stays the same
// if it is reported again. It keeps a second ID in ref, because a cancel may name that one.
func rewriteCapture(m *Message) {
	event := captureEvent(m)
	id := m.first(execID, tradeID, tradeReportID, trdMatchID)
	ref := m.first(tradeReportID, tradeID)
	switch {
	case event == "G" || event == "H":
		ref = m.first(execRefID, tradeReportRefID, origTradeID, id)
		id = m.first(tradeReportID, id)
	case string(m.value(ref)) == string(m.value(id)):
		ref = noSlot
	}
	if !m.has(execID) {
		m.source |= fixrecord.OwnID
	}
	m.slots[execID], m.slots[execRefID] = m.slots[id], m.slots[ref]
	m.slots[execTransType] = extent{}
	m.put(execType, event)
}
