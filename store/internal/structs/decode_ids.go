package structs

import (
	"encoding/binary"
	"math/bits"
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
	for i := 0; i < from.n; {
		if cap(free) < longest {
			free = make([]byte, 0, min(sharedIDBytes, (from.n-i)*longest))
		}
		if c.usual == usualID {
			set, used := setPrintable(to.after(i), from.after(i), c.size, free[:cap(free)])
			if set > 0 {
				i, free = i+set, free[used:used]
				continue
			}
		}
		text := c.AppendID(free, from.bytes(i, c.size))
		if len(text) > 0 {
			*(*string)(to.at(i)) = unsafe.String(&text[0], len(text))
		}
		i, free = i+1, text[len(text):]
	}
}

// setPrintable sets strings for as long as the IDs are printable ASCII and free has room for a whole field. It returns
// how many it has set, and the bytes of free that they have. Each word is checked and copied in one step, because a
// call to copy so few bytes costs more than the rest.
func setPrintable(to, from Values, size int, free []byte) (set, used int) {
	for ; set < from.n && used+size <= len(free); set++ {
		field, text := from.at(set), unsafe.Pointer(&free[used])
		length := size
		for at := 0; at < size; at += wordSize {
			word := wordAt(field, at)
			binary.LittleEndian.PutUint64((*[wordSize]byte)(unsafe.Add(text, at))[:], word)
			bad := unprintable(word)
			if bad == 0 {
				continue
			}
			printable := bits.TrailingZeros64(bad) / 8
			length = at + printable
			padding := word >> (8 * printable & 63)
			for next := at + wordSize; next < size; next += wordSize {
				padding |= wordAt(field, next)
			}
			if padding != 0 {
				return set, used
			}
			break
		}
		if length > 0 {
			*(*string)(to.at(set)) = unsafe.String((*byte)(text), length)
		}
		used += length
	}
	return set, used
}
