package fix

import (
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
)

// A message that gives no record may still hold a trade. The stream remembers that as a doubt about the message's
// symbol and date, which ends when an import reads or skips that message by a rule. The doubt has a key, which is a
// hash of the message's header. One without a key ends with any such message of its date.

// keysMax bounds the entries of a log that is unread throughout. Further doubts have no key.
const keysMax = 4096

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

// keyOf returns "" for a message whose header does not identify it.
func keyOf(m *Message) string {
	sent := m.first(origSendingTime, sendingTime)
	if !m.has(msgSeqNum) || sent == noSlot {
		return ""
	}
	hash := fnv.New64a()
	for _, s := range []slot{senderCompID, targetCompID, msgSeqNum, sent} {
		fmt.Fprintf(hash, "%s\x00", m.value(s))
	}
	return fmt.Sprintf("#%016x", hash.Sum64())
}

// plainSymbolOf returns a message's symbol without its terms, or "" if no entry could hold it.
func plainSymbolOf(m *Message) string {
	symbol := appendSymbol(nil, m, 0, originalReading)
	if plainWord(symbol) != string(symbol) {
		return ""
	}
	return string(symbol)
}

func (m *Memory) doubtKeyed(cause, symbol, day, key string) error {
	if len(m.keyed) >= keysMax && !m.keyed[[2]string{cause, key}] {
		key = ""
	}
	return m.doubt(cause, symbol, day, key)
}

// settleMessage ends the doubt of a cause about one message, if there is one.
func (m *Memory) settleMessage(cause string, message *Message) error {
	if len(m.keyed) == 0 {
		return nil
	}
	key := keyOf(message)
	if !m.keyed[[2]string{cause, key}] {
		return nil
	}
	return m.add(fixrecord.AcceptEntry, cause, key)
}

// doubtMessage remembers that a message may hold a trade which no record has. Failure returns an error.
func (p *Mapper) doubtMessage(m *Message, cause string) {
	key := ""
	if fixrecord.HasKey(cause) {
		key = keyOf(m)
	}
	if err := p.memory.doubtKeyed(cause, plainSymbolOf(m), dateOf(m), key); err != nil {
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
	cause := typeCause(m)
	if err := errors.Join(p.memory.settleMessage(cause, m), p.memory.settle(cause, dateOf(m))); err != nil {
		p.failure = err
	}
}

// Failure returns the error of the Memory for a message that gave no record.
func (p *Mapper) Failure() error { return p.failure }
