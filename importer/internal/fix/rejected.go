package fix

import (
	"bytes"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
)

// A message that is set aside as bad may be a trade. Its doubt ends when an import reads that message without an error:
// corrected, complete, resent or with other rules.

// mayBeTrade reports whether a bad message may change a position. isWhole means that no tag is cut off.
func mayBeTrade(m *Message, isWhole bool) bool {
	kind := string(m.Type())
	if Tradeless(kind) || slices.Contains(restatingTypes, kind) {
		return false
	}
	event := m.char(execType)
	if kind != "8" || event == 0 || strings.IndexByte("12FGH", event) >= 0 {
		return true
	}
	showsTrade := !isZero(m.value(lastQty)) || m.has(execRefID) || m.hasGroups()
	return showsTrade || (!isWhole && event == 'I')
}

// DoubtRejected remembers that a report of a message is set aside.
func (p *Mapper) DoubtRejected(whole, report *Message) error {
	if !mayBeTrade(report, true) {
		return nil
	}
	return p.memory.doubtKeyed(fixrecord.CauseRejected, plainSymbolOf(report), dateOf(report), keyOf(whole))
}

// DoubtDamaged remembers that a text is set aside which a Scanner has refused. The damage may be in the symbol.
func (p *Mapper) DoubtDamaged(text []byte) error {
	m, isWhole := scanLeniently(text), true
	if m == nil {
		m, isWhole = scanLeniently(withTrailer(text)), false
	}
	if m == nil {
		return p.memory.doubtKeyed(fixrecord.CauseRejected, "", "", "")
	}
	if !mayBeTrade(m, isWhole) {
		return nil
	}
	return p.memory.doubtKeyed(fixrecord.CauseRejected, "", dateOf(m), keyOf(m))
}

// scanLeniently returns the first message of a text without its checks, or nil.
func scanLeniently(text []byte) *Message {
	s := NewScanner(nil, true)
	s.Reset(text, 1)
	m, _ := s.Next()
	return m
}

// withTrailer returns the complete fields of a message that is cut off, and a CheckSum.
func withTrailer(text []byte) []byte {
	if !bytes.HasPrefix(text, []byte(beginMark)) {
		return nil
	}
	_, delimiter, err := splitHead(text[:min(len(text), headMax)])
	if err != nil {
		return nil
	}
	return slices.Concat(text[:bytes.LastIndex(text, delimiter)], delimiter, []byte("10=000"), delimiter)
}

// SettleRejected ends the doubt about a message that an import has set aside. All its reports are read now.
func (p *Mapper) SettleRejected(m *Message) error {
	return p.memory.settleMessage(fixrecord.CauseRejected, m)
}

// DoubtRejected remembers that a record is set aside although its report is well formed.
func (h *History) DoubtRejected(rec []byte, r *Report) error {
	if h.isFill(rec) || h.isAmendment(rec) {
		h.doubtDay(rec, r, fixrecord.CauseRejected)
	}
	return h.failure
}

// DoubtMissing remembers that a session has learnt on a date that some messages will never arrive.
func (p *Mapper) DoubtMissing(date string) error {
	return p.memory.doubt(fixrecord.CauseMissing, "", date, "")
}
