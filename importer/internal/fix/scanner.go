package fix

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

// MessageMax is the size of the longest message, bytes.
const MessageMax = 1 << 20

const (
	beginMark    = "8=FIX"
	readSize     = 256 << 10
	delimiterMax = 8 // bytes that a log may write for SOH, as in ^A or <SOH>
	headMax      = len("8=FIX.5.0SP2") + delimiterMax + len("35=")
)

var (
	errTooLong     = fmt.Errorf("the message has no end within %d MiB, which is the limit for one", MessageMax>>20)
	errNoDelimiter = errors.New("the message has no delimiters: its SOH characters were lost, perhaps by copying it")
	errNoMessage   = errors.New("the text only looks like the start of a message")
)

// A Scanner finds the messages in a log. It ignores all text between them, such as times and other lines, and takes
// each message's delimiter from what follows its BeginString.
type Scanner struct {
	r          io.Reader
	readErr    error
	skipChecks bool

	buffer []byte
	start  int // in buffer, of the current message
	next   int // in buffer, of what has not been examined
	line   int // of start

	message Message
	plain   []byte // a message whose long delimiter is replaced by SOH
}

// NewScanner returns a scanner of r. With skipChecks, it accepts any BodyLength and CheckSum.
func NewScanner(r io.Reader, skipChecks bool) *Scanner {
	return &Scanner{r: r, skipChecks: skipChecks, line: 1}
}

// Reset makes the scanner read only text, which it does not change, and which begins at that line.
func (s *Scanner) Reset(text []byte, line int) {
	s.buffer, s.readErr = text, io.EOF
	s.start, s.next, s.line = 0, 0, line
}

// Next returns the next message. After an *Error it can be called again. At the end it returns io.EOF.
func (s *Scanner) Next() (*Message, error) {
	for {
		found := bytes.Index(s.buffer[s.next:], []byte(beginMark))
		if found < 0 && s.readErr != nil {
			return nil, s.readErr
		}
		if found < 0 {
			s.moveTo(max(s.next, len(s.buffer)-len(beginMark)))
			s.read()
			continue
		}
		s.moveTo(s.next + found)
		text := s.buffer[s.start:min(len(s.buffer), s.start+MessageMax)]
		more := s.readErr == nil && len(text) < MessageMax
		length, err := s.parse(text, more)
		if err == nil {
			s.next += length
			return &s.message, nil
		}
		if errors.Is(err, errShort) && more {
			s.read()
			continue
		}
		s.next += max(length, len(beginMark))
		if !errors.Is(err, errNoMessage) {
			return nil, s.explain(err, len(text))
		}
	}
}

// explain returns the reason why a message has no end in text of that size, and any other error as it is.
func (s *Scanner) explain(err error, size int) error {
	switch {
	case !errors.Is(err, errShort):
		return err
	case size == MessageMax:
		return &Error{Err: errTooLong}
	case !errors.Is(s.readErr, io.EOF):
		return s.readErr
	}
	return &Error{Tag: checkSumTag, Err: errCutOff}
}

// moveTo makes an offset in the buffer the current one.
func (s *Scanner) moveTo(offset int) {
	s.line += bytes.Count(s.buffer[s.start:offset], []byte{'\n'})
	s.start, s.next = offset, offset
}

// read discards the text before the current offset, and reads more.
func (s *Scanner) read() {
	kept := s.buffer[s.start:]
	if cap(s.buffer)-len(kept) < readSize/2 {
		s.buffer = make([]byte, 0, 2*len(kept)+readSize)
	}
	s.buffer = append(s.buffer[:0], kept...)
	s.start, s.next = 0, 0
	n, err := io.ReadAtLeast(s.r, s.buffer[len(s.buffer):cap(s.buffer)], 1)
	s.buffer, s.readErr = s.buffer[:len(s.buffer)+n], err
}

// parse reads the message at the start of text, as parser.parse does.
func (s *Scanner) parse(text []byte, more bool) (length int, err error) {
	if len(text) < headMax && more {
		return 0, errShort
	}
	begin, delimiter, err := splitHead(text[:min(len(text), headMax)])
	if err != nil {
		return 0, err
	}
	s.plain = nil
	if len(delimiter) == 1 {
		p := parser{m: &s.message, text: text, more: more, delimiter: delimiter[0], skipChecks: s.skipChecks}
		return p.parse(begin + 1)
	}
	trailer, err := findLongTrailer(text, begin, delimiter)
	if err != nil {
		return 0, err
	}
	length = trailer + len(delimiter) + len("10=000")
	if length > len(text) && more {
		return 0, errShort
	}
	s.plain = bytes.ReplaceAll(text[:min(length, len(text))], delimiter, []byte{soh})
	p := parser{m: &s.message, text: s.plain, delimiter: soh, skipChecks: s.skipChecks}
	parsed, err := p.parse(begin + 1)
	if errors.Is(err, errShort) {
		err = &Error{Tag: checkSumTag, Err: errCutOff}
	}
	if parsed == 0 {
		return 0, err
	}
	return trailer + len(delimiter), err
}

// findLongTrailer returns the offset of the delimiter before CheckSum. It looks no further than the next message, so
// that a log of cut lines takes linear time.
func findLongTrailer(text []byte, at int, delimiter []byte) (int, error) {
	checkSum := append(bytes.Clone(delimiter), "10="...)
	wrapped := 0 // messages that have begun within this one, and not ended
	for {
		part, _, found := bytes.Cut(text[at:], []byte(beginMark))
		for from := 0; ; wrapped-- {
			i := bytes.Index(part[from:], checkSum)
			if i < 0 {
				break
			}
			if wrapped == 0 {
				return at + from + i, nil
			}
			from += i + len(checkSum)
		}
		if !found {
			return 0, errShort
		}
		at += len(part)
		_, _, err := splitHead(text[at:min(len(text), at+headMax)])
		field := part[max(bytes.LastIndex(part, delimiter), 0):]
		switch {
		case err != nil: // only a value that looks like a message
		case wrapped == 0 && bytes.Contains(field, []byte("213=")) && bytes.IndexByte(field, '\n') < 0:
			wrapped++
		default:
			return 0, &Error{Tag: checkSumTag, Err: errCutOff}
		}
		at += len(beginMark)
	}
}

// splitHead returns the length of the field BeginString, such as 8=FIX.4.4 or 8=FIXT.1.1, and the delimiter after it.
func splitHead(head []byte) (begin int, delimiter []byte, err error) {
	rest := bytes.TrimPrefix(head[len(beginMark):], []byte("T"))
	if len(rest) < len(".4.4") || rest[0] != '.' || rest[1]-'0' > 9 || rest[2] != '.' || rest[3]-'0' > 9 {
		return 0, nil, errNoMessage
	}
	rest = rest[len(".4.4"):]
	if len(rest) >= len("SP2") && string(rest[:2]) == "SP" {
		rest = rest[len("SP2"):]
	}
	begin = len(head) - len(rest)
	for size := 0; size <= min(delimiterMax, len(rest)); size++ {
		if size > 0 && rest[size-1] == '\n' {
			break
		}
		if !bytes.HasPrefix(rest[size:], []byte("9=")) && !bytes.HasPrefix(rest[size:], []byte("35=")) {
			continue
		}
		if size == 0 {
			return 0, nil, &Error{Err: errNoDelimiter}
		}
		return begin, rest[:size], nil
	}
	if len(rest) > 0 && (rest[0] == soh || rest[0] == '|') { // the tags are in another order, or it ends here
		return begin, rest[:1], nil
	}
	return 0, nil, errNoMessage
}

// Line returns the line, from 1, in which the current message begins.
func (s *Scanner) Line() int { return s.line }

// Text returns the current message as the log has it, or its first line if its end is unknown.
func (s *Scanner) Text() []byte {
	const shown = 4 << 10
	if s.next-s.start > len(beginMark) && s.verbatim() {
		return s.buffer[s.start:s.next]
	}
	text := s.buffer[s.start:min(len(s.buffer), s.start+shown)]
	line, _, _ := bytes.Cut(text, []byte{'\n'})
	return line
}

// verbatim reports whether the current message was parsed as the log has it.
func (s *Scanner) verbatim() bool { return s.plain == nil }

// Ready reports whether Next is likely to return without reading.
func (s *Scanner) Ready() bool {
	_, rest, begun := bytes.Cut(s.buffer[s.next:], []byte(beginMark))
	return s.readErr != nil || begun && (bytes.IndexByte(rest, '\n') >= 0 || bytes.Contains(rest, []byte("\x0110=")))
}
