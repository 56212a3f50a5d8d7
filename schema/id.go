package schema

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"example.com/ledger/internal/base/wording"
)

// ErrID is returned for text that is not a valid value of an ID field. If the text is too long for a Char field, the
// error also matches ErrRange.
var ErrID = errors.New("ledger: bad ID")

const (
	uuidSize     = 16
	uuidTextSize = 36 // 32 hex digits and four hyphens
)

// PutID stores text in dst, which must have the size of the ID field f, as Member.Bytes returns it.
// Empty text means no ID, and stores zeros.
//
// A Char field takes UTF-8 without control characters, and pads it with zeros. A UUID is 32 hex digits in either case,
// with all four hyphens or none, and optionally in braces or after "urn:uuid:". Text is never truncated: for any other
// text, PutID returns ErrID and leaves dst unchanged.
func (f Field) PutID(dst, text []byte) error {
	switch {
	case !f.Kind.IsID() || len(dst) != f.Kind.Size():
		return fmt.Errorf("%w: %v is not an ID field of %d bytes", ErrSchema, f, len(dst))
	case len(text) == 0:
		clear(dst)
		return nil
	case f.Kind == UUID:
		return f.putUUID(dst, text)
	case len(text) > len(dst):
		return &tooLongError{field: f, text: shorten(string(text)), size: len(text)}
	}
	if at := firstInvalid(text); at >= 0 {
		return f.invalidByte(text, text[at])
	}
	n := copy(dst, text)
	clear(dst[n:])
	return nil
}

// AppendID appends the text of a stored value of the ID field f to b. It appends nothing for an absent ID, which is all
// zeros. A UUID is written in lower case, with hyphens.
//
// A program that fills records itself can store any bytes. Bytes that PutID would refuse are escaped as \xNN, so that
// the result is always valid UTF-8 without control characters.
func (f Field) AppendID(b, stored []byte) []byte {
	text := trimZeros(stored)
	if len(text) > 0 && f.Kind == UUID && len(stored) == uuidSize {
		return appendUUID(b, stored)
	}
	for {
		at := firstInvalid(text)
		if at < 0 {
			return append(b, text...)
		}
		b = append(b, text[:at]...)
		b = append(b, `\x`...)
		b = hex.AppendEncode(b, text[at:at+1])
		text = text[at+1:]
	}
}

func trimZeros(b []byte) []byte {
	for len(b) >= wordSize && le.Uint64(b[len(b)-wordSize:]) == 0 {
		b = b[:len(b)-wordSize]
	}
	for len(b) > 0 && b[len(b)-1] == 0 {
		b = b[:len(b)-1]
	}
	return b
}

// firstInvalid returns the position of the first byte that is a control character or not UTF-8, or -1.
func firstInvalid(text []byte) int {
	at := 0
	for at+wordSize <= len(text) && printableASCII(le.Uint64(text[at:])) {
		at += wordSize
	}
	if last := len(text) - wordSize; 0 <= last && last < at && printableASCII(le.Uint64(text[last:])) {
		return -1 // the last 8 bytes are valid, and include every byte that the loop left unchecked
	}
	for at < len(text) {
		r, size := utf8.DecodeRune(text[at:])
		if r < ' ' || r == 0x7f || r == utf8.RuneError && size == 1 {
			return at
		}
		at += size
	}
	return -1
}

// printableASCII reports whether all 8 bytes are from 0x20 to 0x7e. Subtracting 0x20 sets the top bit of a byte below
// 0x20, and adding 1 sets the top bit of 0x7f. A carry into the next byte is harmless: only an invalid byte causes a
// carry, and the result is then false anyway.
func printableASCII(word uint64) bool {
	const ones = 0x0101010101010101
	return (word|(word-0x20*ones)|(word+ones))&(0x80*ones) == 0
}

// invalidByte returns the error for a text with the byte c, which firstInvalid has found.
func (f Field) invalidByte(text []byte, c byte) error {
	if c < utf8.RuneSelf {
		return f.badID(text, "has a control character")
	}
	return fmt.Errorf("%w: %s: %q %w", ErrID, f.Name, shorten(string(text)), wording.ErrNotUTF8)
}

// uuidGroups has the sizes of the groups that hyphens separate, in bytes.
var uuidGroups = [...]int{4, 2, 2, 2, 6}

func appendUUID(b, id []byte) []byte {
	for i, size := range uuidGroups {
		if i > 0 {
			b = append(b, '-')
		}
		b = hex.AppendEncode(b, id[:size])
		id = id[size:]
	}
	return b
}

func (f Field) putUUID(dst, text []byte) error {
	id, ok := parseUUID(unwrapUUID(text))
	if !ok {
		return f.badID(text, "is not a UUID such as 123e4567-e89b-12d3-a456-426614174000")
	}
	copy(dst, id[:])
	return nil
}

// unwrapUUID removes the braces that Windows programs write, or the prefix of a URN.
func unwrapUUID(text []byte) []byte {
	const urn = "urn:uuid:"
	switch {
	case len(text) > 2 && text[0] == '{' && text[len(text)-1] == '}':
		return text[1 : len(text)-1]
	case len(text) > uuidTextSize && bytes.EqualFold(text[:len(urn)], []byte(urn)):
		return text[len(urn):]
	}
	return text
}

// These tables give the offset of each byte's two hex digits in the text of a UUID, with and without hyphens.
var (
	hyphenated = [uuidSize]uint8{0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34}
	compact    = [uuidSize]uint8{0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24, 26, 28, 30}
)

// notHex is the entry in hexValues for a byte that is not a hex digit.
const notHex = 0xff

var hexValues = func() (values [256]uint8) {
	for c := range values {
		values[c] = notHex
	}
	for v := range uint8(16) {
		values["0123456789abcdef"[v]] = v
		values["0123456789ABCDEF"[v]] = v
	}
	return values
}()

// parseUUID decodes 32 hex digits, with or without hyphens. For speed it uses a table, and validates the digits once,
// after the loop. Calling hex.Decode on each of the five groups takes nearly twice as long.
func parseUUID(text []byte) (id [uuidSize]byte, ok bool) {
	starts := &compact
	switch {
	case len(text) == uuidTextSize && text[8] == '-' && text[13] == '-' && text[18] == '-' && text[23] == '-':
		starts = &hyphenated
	case len(text) != 2*uuidSize:
		return id, false
	}
	var all uint8
	for i, at := range starts {
		high, low := hexValues[text[at]], hexValues[text[at+1]]
		id[i] = high<<4 | low
		all |= high | low
	}
	return id, all != notHex
}

func (f Field) badID(text []byte, what string) error {
	return fmt.Errorf("%w: %s: %q %s", ErrID, f.Name, shorten(string(text)), what)
}

// A tooLongError reports text that does not fit its Char field.
type tooLongError struct {
	field Field
	text  string
	size  int
}

func (e *tooLongError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%v: %s: %q has %d bytes, and %v holds %d",
		ErrID, e.field.Name, e.text, e.size, e.field.Kind, e.field.Kind.Size())
	if wider, ok := charKind(e.size); ok {
		fmt.Fprintf(&b, "; it needs %v", wider)
	}
	return b.String()
}

func (e *tooLongError) Unwrap() []error { return []error{ErrID, ErrRange} }
