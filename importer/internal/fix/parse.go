package fix

import (
	"bytes"
	"errors"
	"fmt"
	"math/bits"

	"example.com/ledger/internal/base/kernel"
)

const (
	soh = 1 // the delimiter of the protocol, which logs often replace

	usualMax     = 1024 // bytes of a message, after which it may be a cut line that runs into the next ones
	tagDigitsMax = 9
	skipHint     = "; if the log was masked or edited, --skip-checks accepts it"
)

var (
	// errShort means that the text ends before the message does.
	errShort  = errors.New("more text is needed")
	errCutOff = errors.New("the message is cut off before its CheckSum")
)

// A parser cuts one message into fields. It follows the tags up to CheckSum, and compares BodyLength afterwards, so
// that a masked message is read in the same way as an intact one.
type parser struct {
	m          *Message
	text       []byte // from the message's first byte on; other text may follow it
	more       bool   // text may still grow
	delimiter  byte
	skipChecks bool

	trailer    int // where BodyLength puts CheckSum, if it is there; otherwise 0
	delimiters int // passed so far

	marks [16]uint64 // a bit for each delimiter, for as much of the text as markDelimiters has compared
}

// parse reads the fields from the offset at, which follows BeginString, and returns the length of the message. With an
// *Error, the length is 0 if the end is unknown.
func (p *parser) parse(at int) (length int, err error) {
	m := p.m
	m.raw, m.fields, m.repeated = p.text, m.fields[:0], 0
	m.unusual, m.source, m.traits = false, 0, [2]uint64{}
	clear(m.slots[:])
	if err := p.findTrailer(at); err != nil {
		return 0, err
	}
	p.markDelimiters()
	trailer, err := p.readFields(at)
	if err != nil {
		return 0, err
	}
	length = trailer + len("10=000")
	if length > len(p.text) && p.more {
		return 0, errShort
	}
	end := trailer + len("10=")
	for end < min(length, len(p.text)) && p.text[end]-'0' <= 9 {
		end++
	}
	m.raw = p.text[:end]
	return end, p.check(trailer)
}

// findTrailer sets p.trailer.
func (p *parser) findTrailer(at int) error {
	rest, ok := bytes.CutPrefix(p.text[at:], []byte("9="))
	if !ok {
		return nil
	}
	digits := bytes.IndexByte(rest[:min(len(rest), 20)], p.delimiter)
	size, ok := wholeNumber(rest[:max(digits, 0)])
	if !ok || size > MessageMax {
		return nil
	}
	trailer := at + len("9=") + digits + 1 + int(size)
	switch {
	case trailer+len("10=") <= len(p.text):
		if p.text[trailer-1] == p.delimiter && string(p.text[trailer:trailer+3]) == "10=" {
			p.trailer = trailer
		}
	case p.more:
		return errShort
	}
	return nil
}

// readFields reads the fields from the offset at, and returns the offset of CheckSum.
func (p *parser) readFields(at int) (int, error) {
	text, m := p.text, p.m
	p.delimiters = 1
	var dataTag, dataLength int
	for {
		start := at
		tag := 0
		for at < len(text) && text[at]-'0' <= 9 {
			tag = tag*10 + int(text[at]-'0')
			at++
		}
		if at >= len(text) {
			return 0, errShort
		}
		isField := text[at] == '=' && at > start && at-start <= tagDigitsMax
		if isField && tag == checkSumTag && start >= p.trailer {
			return start, nil
		}
		end := at + p.nextMark(at)
		if end == at+64 {
			end = p.nextDelimiter(at)
		}
		if isField && tag == dataTag && tag != 0 {
			end = p.endOfData(at+1, dataLength, end)
		} else if p.trailer == 0 && (!isField || at > usualMax) && p.breaksLine(at, end) {
			return 0, &Error{Tag: checkSumTag, Err: errCutOff}
		}
		if end < 0 {
			return 0, errShort
		}
		if !isField || tag == checkSumTag {
			p.continueValue(start, end)
			at = end + 1
			continue
		}
		value := extent{int32(at + 1), int32(end)}
		m.fields = append(m.fields, field{int32(tag), value})
		p.delimiters++
		at, dataTag = end+1, 0
		if tag >= len(roles) {
			continue
		}
		switch role := roles[tag]; {
		case role.data != 0:
			size, _ := wholeNumber(m.text(value))
			dataTag, dataLength = int(role.data), int(min(size, MessageMax))
		case role.slot == noSlot:
		case role.slot < partyID && m.slots[role.slot].start == 0:
			m.slots[role.slot] = value
		case p.trailer == 0 && (role.slot == bodyLength || role.slot == msgType): // of the next message
			return 0, &Error{Tag: checkSumTag, Err: errCutOff}
		default:
			m.fill(role.slot, value)
		}
	}
}

func (p *parser) breaksLine(from, to int) bool {
	return to > from && bytes.IndexByte(p.text[from:to], '\n') >= 0
}

// endOfData returns where a data field ends: after its declared length if a delimiter is there. Otherwise masking has
// changed the data. It then ends at the next delimiter like any value, or with the message that it wraps.
func (p *parser) endOfData(start, length, next int) int {
	const wrappedMax = 16 << 10
	switch declared := start + length; {
	case p.trailer > 0 && declared >= p.trailer:
	case declared >= len(p.text) && p.more:
		return -1
	case declared < len(p.text) && p.text[declared] == p.delimiter:
		return declared
	}
	if next < 0 || !bytes.Contains(p.text[start:next], []byte(beginMark)) {
		return next
	}
	line, _, whole := bytes.Cut(p.text[start:min(len(p.text), start+wrappedMax)], []byte{'\n'})
	inner := bytes.Index(line, []byte{p.delimiter, '1', '0', '='})
	switch {
	case inner < 0 && !whole && p.more && len(line) < wrappedMax:
		return -1
	case inner < 0 || p.trailer > 0 && start+inner+1 >= p.trailer:
		return next
	}
	return p.nextDelimiter(start + inner + 1)
}

// continueValue adds text that is not a field to the value before it, which contains the delimiter.
func (p *parser) continueValue(start, end int) {
	m := p.m
	if len(m.fields) == 0 || start == end {
		return
	}
	last := &m.fields[len(m.fields)-1]
	last.end = int32(end)
	if int(last.tag) >= len(roles) {
		return
	}
	if s := roles[last.tag].slot; s != noSlot && m.slots[s].start == last.start {
		m.slots[s] = last.extent
		m.hashTrait(s)
	}
}

// markDelimiters sets p.marks. Most values are so short that a call of bytes.IndexByte for each costs more than
// comparing the whole message at once.
func (p *parser) markDelimiters() {
	size := min(p.trailer+63, len(p.text), 64*len(p.marks)) &^ 63
	kernel.InRange(p.marks[:], p.text[:size], p.delimiter, 0)
}

// nextDelimiter returns the offset of the first delimiter from at on, or -1.
func (p *parser) nextDelimiter(at int) int {
	if i := bytes.IndexByte(p.text[at:], p.delimiter); i >= 0 {
		return at + i
	}
	return -1
}

// nextMark returns the distance from at to the next delimiter in the same word of p.marks, or 64 if there is none.
func (p *parser) nextMark(at int) int {
	word := uint(at) / 64
	if word >= uint(len(p.marks)) {
		return 64
	}
	return bits.TrailingZeros64(p.marks[word] >> (uint(at) % 64))
}

// check examines a message whose CheckSum is at the offset trailer.
func (p *parser) check(trailer int) error {
	m := p.m
	if trailer != p.trailer && p.spansLines() {
		return &Error{Tag: checkSumTag, Err: errCutOff}
	}
	if !m.has(msgType) {
		return m.wrong(msgType, errMissing)
	}
	if p.skipChecks {
		return nil
	}
	if !m.has(bodyLength) {
		return m.wrong(bodyLength, errors.New("the message has no BodyLength"+skipHint))
	}
	if trailer != p.trailer {
		size := trailer - int(m.slots[bodyLength].end) - 1
		return m.wrong(bodyLength, fmt.Errorf("BodyLength is wrong: the body has %d bytes%s", size, skipHint))
	}
	return p.checkSum(trailer)
}

// spansLines reports whether a value other than data has a line break. Unless BodyLength confirms it, the text after
// the break belongs to something else.
func (p *parser) spansLines() bool {
	m := p.m
	if bytes.IndexByte(m.raw, '\n') < 0 {
		return false
	}
	dataTag := int32(0)
	for _, f := range m.fields {
		if f.tag != dataTag && bytes.IndexByte(m.text(f.extent), '\n') >= 0 {
			return true
		}
		dataTag = int32(dataTags[int(f.tag)])
	}
	return false
}

func (p *parser) checkSum(trailer int) error {
	text := p.m.raw[trailer+len("10="):]
	stated, ok := wholeNumber(text)
	replaced := p.delimiter - soh
	actual := byte(kernel.Sum(p.text[:trailer], false)) - byte(p.delimiters)*replaced
	if ok && stated == int64(actual) {
		return nil
	}
	// The log's delimiter may stand for itself or for SOH where it appears inside a value.
	inside := bytes.Count(p.text[:trailer], []byte{p.delimiter}) - p.delimiters
	for n := 1; n <= min(inside, 255) && ok; n++ {
		if stated == int64(actual-byte(n)*replaced) {
			return nil
		}
	}
	err := fmt.Errorf("CheckSum is wrong: the message gives %03d%s", actual, skipHint)
	return &Error{Tag: checkSumTag, Text: string(text), Err: err}
}
