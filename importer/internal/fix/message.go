package fix

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// A Message is one message, cut into fields. It is valid until its Scanner reads the next.
type Message struct {
	raw    []byte
	fields []field // all but the first and the last, in order
	// repeated has a bit for each slot whose tag appears with different values. The slot has the first of them.
	repeated uint64
	unusual  bool // it has one of the slots after partyRole, which many logs never need
	// traits has a hash of the instrumentTraits and one of the accountTraits, or 0 for none.
	traits [2]uint64

	// Mapper.Reports sets these.
	isEntry bool   // it was made of one entry of a group
	source  uint32 // some of formFlags
	habits  *habits
	err     error       // why it cannot be mapped
	group   *splitGroup // of an entry
	own     []field     // those of the entry alone

	// So it does with these doubts.
	hasUnsureSide    bool // it is a leg of a sale, whose LegSide may be that of a purchase
	hasUncountedLegs bool

	// Mapper.Map sets these.
	price          priceForm
	hasUnsurePrice bool

	slots [slotCount]extent // last, because an Ahead passes it between processors, and most of it is never read
}

// An extent is the place of a value in a message. That of a missing tag is zero.
type extent struct{ start, end int32 }

type field struct {
	tag int32
	extent
}

func (m *Message) text(e extent) []byte { return m.raw[e.start:e.end] }

// value returns the value of a tag. It is empty if the message lacks the tag.
func (m *Message) value(s slot) []byte { return m.text(m.slots[s]) }

func (m *Message) has(s slot) bool { return m.slots[s].end > m.slots[s].start }

// char returns the value of a tag that has one character, 0 if it is missing, and '?' if it is longer.
func (m *Message) char(s slot) byte {
	e := m.slots[s]
	switch e.end - e.start {
	case 0:
		return 0
	case 1:
		return m.raw[e.start]
	}
	return '?'
}

// first returns the first of some slots that has a value, or noSlot.
func (m *Message) first(slots ...slot) slot {
	for _, s := range slots {
		if m.has(s) {
			return s
		}
	}
	return noSlot
}

// fill takes note of a field that has a slot.
func (m *Message) fill(s slot, value extent) {
	switch {
	case s == partyID:
		m.slots[s] = value
	case s == partyRole:
		for i, role := range &partyRoles {
			if string(m.text(value)) == role {
				m.fill(customerAccount+slot(i), m.slots[partyID])
			}
		}
	case m.slots[s].start == 0:
		m.slots[s] = value
		m.unusual = m.unusual || s > partyRole
		m.hashTrait(s)
	case !bytes.Equal(m.value(s), m.text(value)):
		m.repeated |= 1 << s
	}
}

// put replaces the value of a slot. A Column still finds the sender's value.
func (m *Message) put(s slot, text string) {
	start := len(m.raw)
	m.raw = append(m.raw[:start:start], text...)
	m.slots[s] = extent{int32(start), int32(len(m.raw))}
	m.repeated &^= 1 << s
	m.hashTrait(s)
}

// hasGroups reports whether Mapper.Reports may need the fields.
func (m *Message) hasGroups() bool { return m.unusual && m.first(noSides, noFills, noLegs) != noSlot }

// advice proposes a rule for the message's sender.
func (m *Message) advice(rule string) string { return advice(m.habits.sender, rule) }

// wrong returns the error for the value of a tag.
func (m *Message) wrong(s slot, err error) error {
	return &Error{Tag: tags[s], Text: string(m.value(s)), Err: err}
}

// Type returns the MsgType. It is valid as long as the message.
func (m *Message) Type() []byte { return m.value(msgType) }

// Fields calls f with each tag and value between BeginString and CheckSum.
func (m *Message) Fields(f func(tag int, value []byte)) {
	for _, each := range m.fields {
		f(int(each.tag), m.text(each.extent))
	}
}

// wholeNumber parses up to 18 digits.
func wholeNumber(text []byte) (n int64, ok bool) {
	if len(text) == 0 || len(text) > 18 {
		return 0, false
	}
	for _, c := range text {
		if c-'0' > 9 {
			return 0, false
		}
		n = n*10 + int64(c-'0')
	}
	return n, true
}

// A Column selects text of a message for a field that the user maps. It is written as
//
//	30           a tag
//	448[452=11]  a tag of a repeating group, in the entry in which a later tag has that value
//	55+200       several of those, joined by spaces
type Column []selector

type selector struct {
	tag       int32
	qualifier int32 // 0 for none
	wanted    string
}

// ParseColumn parses a Column.
func ParseColumn(text string) (Column, error) {
	var column Column
	for part := range strings.SplitSeq(text, "+") {
		s, ok := parseSelector(part)
		if !ok {
			return nil, fmt.Errorf("%q is not a tag: write its number, as in 30, 448[452=11] or 55+200", text)
		}
		column = append(column, s)
	}
	return column, nil
}

func parseSelector(text string) (s selector, ok bool) {
	tag, condition, qualified := strings.Cut(text, "[")
	s.tag = parseTag(tag)
	if !qualified {
		return s, s.tag > 0
	}
	condition, closed := strings.CutSuffix(condition, "]")
	qualifier, wanted, _ := strings.Cut(condition, "=")
	s.qualifier, s.wanted = parseTag(qualifier), wanted
	return s, closed && s.tag > 0 && s.qualifier > 0 && wanted != ""
}

// parseTag returns 0 for text that is not a tag.
func parseTag(text string) int32 {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0
	}
	return int32(n)
}

var errSeveralValues = errors.New("it appears with several values: select one entry of its group, as in 448[452=11]")

// Append appends the column's text to b. A tag that the message lacks adds nothing.
func (c Column) Append(b []byte, m *Message) ([]byte, error) {
	start := len(b)
	for _, s := range c {
		value, err := s.find(m)
		if err != nil {
			return b, err
		}
		if len(value) > 0 && len(b) > start {
			b = append(b, ' ')
		}
		b = append(b, value...)
	}
	return b, nil
}

func (s selector) find(m *Message) ([]byte, error) {
	var found, candidate []byte
	for _, f := range m.fields {
		if f.tag == s.tag {
			candidate = m.text(f.extent)
		}
		selected := f.tag == s.tag && s.qualifier == 0 || f.tag == s.qualifier && string(m.text(f.extent)) == s.wanted
		if !selected || candidate == nil {
			continue
		}
		if found != nil && !bytes.Equal(found, candidate) {
			return nil, &Error{Tag: int(s.tag), Text: string(candidate), Err: errSeveralValues}
		}
		found = candidate
	}
	return found, nil
}
