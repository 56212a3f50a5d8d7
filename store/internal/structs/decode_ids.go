package structs

import (
	"unsafe"

	"example.com/ledger/schema"
)

// sharedIDBytes is the size of the allocations that IDs share. An ID that the caller keeps holds on to no more.
const sharedIDBytes = 512

// decodeIDs sets strings. Bytes that a string has are never written again: later IDs are appended behind them.
func (c *column) decodeIDs(to, from Values, shared bool) {
	if shared && c.usual == usualID && referToEqualIDs(to, from, c.size) {
		return
	}
	longest := c.size // an ID with escapes is longer, and makes AppendID allocate
	if c.Kind == schema.UUID {
		longest = len("01234567-89ab-cdef-0123-456789abcdef")
	}
	var free []byte
	for i := 0; i < from.n; i++ {
		if shared && c.usual == usualID {
			i = referToIDs(to, from, i, c.size)
		}
		if i == from.n {
			break
		}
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

// referToEqualIDs is referToIDs for printable IDs of one length, which need no search for their ends. For others it
// sets nothing and reports false.
func referToEqualIDs(to, from Values, size int) bool {
	const worthwhile = 8
	if from.n < worthwhile {
		return false
	}
	n := printableLength(from.first, size)
	if n == 0 || n != printableLength(from.at(from.n-1), size) {
		return false
	}
	for at := 0; at < size; at += wordSize {
		if !allPrintable(from.shifted(uintptr(at)), max(0, n-at)) {
			return false
		}
	}
	for i := range from.n {
		*(*string)(to.at(i)) = unsafe.String((*byte)(from.at(i)), n)
	}
	return true
}

// allPrintable reports whether the first n bytes of each word are printable, and any others 0. There are
// at least two words.
func allPrintable(words Values, n int) bool {
	var bad, used uint64
	last := words.at(words.n - 1)
	for up, down := words.first, last; uintptr(up) <= uintptr(down); { // from both ends, which halves the steps
		one, other := wordAt(up, 0), wordAt(down, 0)
		bad |= unprintable(one) | unprintable(other)
		used |= one | other
		up, down = unsafe.Add(up, words.stride), unsafe.Add(down, -int(words.stride))
	}
	padding := ^uint64(0) << (8 * n)
	return bad&^padding == 0 && used&padding == 0
}

// referToIDs sets strings that are the stored bytes themselves, from index i on. It returns the index of the first ID
// that is empty or not printable.
func referToIDs(to, from Values, i, size int) int {
	for ; i < from.n; i++ {
		id := from.at(i)
		n := printableLength(id, size)
		if n == 0 {
			break
		}
		*(*string)(to.at(i)) = unsafe.String((*byte)(id), n)
	}
	return i
}
