package structs

import (
	"unsafe"

	"example.com/ledger/schema"
)

// sharedIDBytes is the size of the allocations that IDs share. An ID that the caller keeps holds on to no more.
const sharedIDBytes = 512

// decodeIDs sets strings. Bytes that a string has are never written again: later IDs are appended behind them.
func (c *column) decodeIDs(to, from Values) {
	longest := c.size // an ID with escapes is longer, and makes AppendID allocate
	if c.Kind == schema.UUID {
		longest = len("01234567-89ab-cdef-0123-456789abcdef")
	}
	var free []byte
	for i := range from.n {
		if cap(free) < longest {
			free = make([]byte, 0, min(sharedIDBytes, (from.n-i)*longest))
		}
		var text []byte
		if n := printableLength(from.at(i), c.size); n > 0 && c.usual == usualID {
			text = append(free, from.bytes(i, n)...)
		} else {
			text = c.AppendID(free, from.bytes(i, c.size))
		}
		if len(text) > 0 {
			*(*string)(to.at(i)) = unsafe.String(&text[0], len(text))
		}
		free = text[len(text):]
	}
}
