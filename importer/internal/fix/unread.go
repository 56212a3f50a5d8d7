package fix

import (
	"fmt"
	"slices"
	"strings"
)

// A message that gives no record may still hold a trade. The stream remembers that as a doubt about the message's
// symbol and date, which ends when an import reads or skips such a message of that date by a rule.

// restatingTypes are those of allocations, confirmations and acknowledgements, which quote trades of other messages.
var restatingTypes = strings.Fields("J P Q AK AR AS AT AU BM BN")

// dateOf returns the date of a message in UTC, or "". Unlike a trading day, it depends on no rule.
func dateOf(m *Message) string {
	text := m.value(m.first(transactTime, origSendingTime, sendingTime))
	date := text[:min(len(text), len("20261012"))]
	if _, isNumber := wholeNumber(date); !isNumber || len(date) < len("20261012") {
		return ""
	}
	return string(date)
}

func typeCause(m *Message) string { return "35=" + plainWord(m.Type()) }

// doubtMessage remembers that a message may hold a trade which no record has. Failure returns an error.
func (p *Mapper) doubtMessage(m *Message, cause string) {
	symbol := appendSymbol(nil, m, 0, originalReading)
	if plainWord(symbol) != string(symbol) { // no entry could hold it
		symbol = nil
	}
	if err := p.memory.doubt(cause, string(symbol), dateOf(m), ""); err != nil {
		p.failure = err
	}
}

// leaveUnread takes note of a message whose type may report trades.
func (p *Mapper) leaveUnread(m *Message) {
	kind := string(m.Type())
	showsTrade := kind == "AE" || kind == "n" || !isZero(m.value(lastQty)) || m.has(execRefID)
	if !showsTrade || slices.Contains(restatingTypes, kind) {
		return
	}
	cause := typeCause(m)
	p.Notes.add(fmt.Sprintf("messages that are not read and may hold trades (%s)", cause),
		"to count them, "+settling(cause, m.habits.sender, "read "+cause))
	p.doubtMessage(m, cause)
}

// settleUnread ends the doubt about a message that an earlier import has left unread.
func (p *Mapper) settleUnread(m *Message) {
	if err := p.memory.settle(typeCause(m), dateOf(m)); err != nil {
		p.failure = err
	}
}

// Failure returns the error of the Memory for a message that gave no record.
func (p *Mapper) Failure() error { return p.failure }
