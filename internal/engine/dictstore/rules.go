package dictstore

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/fieldname"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// textMax is the longest text, bytes.
const textMax = 256

// ErrClosed is dictionary.ErrClosed.
var ErrClosed = errors.New("no such code")

// CheckText returns why a string, in the form in which it would be stored, cannot have an entry.
func CheckText(text string) error {
	switch {
	case text == "":
		return errors.New("the empty string is code 0, and cannot have an entry")
	case len(text) > textMax:
		return fmt.Errorf("the string is too long for a dictionary: it has %d bytes, and the limit is %d",
			len(text), textMax)
	case !utf8.ValidString(text):
		return fmt.Errorf("%q %w", text, wording.ErrNotUTF8)
	}
	for _, r := range text {
		if r < ' ' || r == 0x7f {
			return fmt.Errorf("%q has a control character", text)
		}
	}
	return nil
}

// CheckField refuses strings for an ID field of h, which may be nil, and for its words.
func CheckField(h *schema.History, field string) error {
	if h == nil || !h.Newest().Stored.HasIDs() {
		return nil
	}
	if m, ok := h.Member(h.Newest().Stored, fieldname.Declared(field)); ok && m.Kind.IsID() {
		return fmt.Errorf("%w: %s is %v: records hold its text, so it has no dictionary",
			stream.ErrOption, m.Name, m.Kind)
	}
	return nil
}

// Refusal makes the reason why a string gets no code a stream.ErrOption. It leaves out that error's words, because the
// caller has given no option.
func Refusal(reason error) error {
	return disk.Sentinel(reason.Error(), errors.Join(stream.ErrOption, reason))
}

// Full returns the reason for a field whose codes are all in use.
func Full(field string, highest uint64) error {
	return fmt.Errorf("the dictionary of %s is full: the field holds codes up to %d; widen it", field, highest)
}
