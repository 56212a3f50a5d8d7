package structs

import (
	"bytes"
	"math/bits"
	"unsafe"

	"example.com/ledger/schema"
)

// sharedIDBytes is the size of a buffer that decoded ID strings share. It bounds the memory that one ID keeps alive.
const sharedIDBytes = 512

// decodeIDs decodes stored IDs into strings. The strings share buffers, whose bytes are never modified afterwards.
func (c *column) decodeIDs(to, from Values) {
	longest := c.size // the space reserved per ID; escapes can make an ID longer, and AppendID then allocates
	if c.Kind == schema.UUID {
		longest = len("01234567-89ab-cdef-0123-456789abcdef")
	}
	together := sharedIDBytes / longest
	for i := 0; i < from.n; i += together {
		texts, stored := to.after(i), from.after(i)
		stored.n = min(stored.n, together)
		if c.usual != usualID {
			c.setIDs(texts, stored, make([]byte, stored.n*longest))
			continue
		}
		fields := cloneFields(stored, c.size)
		if !setPrintable(texts, fields, c.size) {
			c.setIDs(texts, stored, fields)
		}
	}
}

// setIDs decodes IDs of any kind into strings. The strings share the given buffer until that buffer is full.
func (c *column) setIDs(to, from Values, room []byte) {
	free := room[:0]
	for i := range from.n {
		text := c.AppendID(free, from.bytes(i, c.size))
		if len(text) > 0 {
			*(*string)(to.at(i)) = unsafe.String(&text[0], len(text))
		}
		free = text[len(text):]
	}
}

// cloneFields copies the stored IDs, with their padding, into one contiguous buffer.
func cloneFields(from Values, size int) []byte {
	if from.stride == uintptr(size) {
		stored := from.bytes(0, from.n*size)
		fields := make([]byte, len(stored)) // the compiler skips zeroing when the copy follows immediately
		copy(fields, stored)
		return fields
	}
	fields := make([]byte, from.n*size)
	to := Values{unsafe.Pointer(&fields[0]), uintptr(size), from.n}
	for at := uintptr(0); at < uintptr(size); at += wordSize {
		copyAs[[wordSize]byte](to.shifted(at), from.shifted(at))
	}
	return fields
}

// setPrintable points each destination string at its ID in the buffer, without copying. It checks the whole buffer at
// once for printable ASCII, which is twice as fast as checking each ID. If the check fails, it returns false, and the
// caller must set all non-empty strings again.
func setPrintable(to Values, fields []byte, size int) bool {
	if !printableOrZero(fields) {
		return false
	}
	padding := len(fields) - setTrimmed(to, fields, size)
	return bytes.Count(fields, []byte{0}) == padding
}

// printableOrZero reports whether every byte is printable ASCII or 0. len(words) must be a positive multiple of 8.
func printableOrZero(words []byte) bool {
	// The closure below sets the top bit of each byte that is neither printable nor 0. Its additions can carry into the
	// next byte, but only from an invalid byte, so a valid word never gets a top bit set.
	unusual := func(word uint64) uint64 {
		aboveZero, aboveControls := word+0x7f*ones, word+0x60*ones
		return word | (word + ones) | (aboveZero ^ aboveControls)
	}
	first, at := unsafe.Pointer(&words[0]), 0
	var found uint64
	for ; at+4*wordSize <= len(words); at += 4 * wordSize {
		p := unsafe.Add(first, at)
		found |= unusual(wordAt(p, 0)) | unusual(wordAt(p, wordSize))
		found |= unusual(wordAt(p, 2*wordSize)) | unusual(wordAt(p, 3*wordSize))
	}
	for ; at < len(words); at += wordSize {
		found |= unusual(wordAt(first, at))
	}
	return found&(0x80*ones) == 0
}

// setTrimmed points each destination string at its ID in the buffer, without zero padding. It returns the total length.
func setTrimmed(to Values, fields []byte, size int) (total int) {
	first := unsafe.Pointer(&fields[0])
	for i, at := 0, 0; at < len(fields); i, at = i+1, at+size {
		field, last := unsafe.Add(first, at), size-wordSize
		word := wordAt(field, last)
		for word == 0 && last > 0 {
			last -= wordSize
			word = wordAt(field, last)
		}
		if word != 0 {
			length := last + (bits.Len64(word)+7)>>3
			*(*string)(to.at(i)) = unsafe.String((*byte)(field), length)
			total += length
		}
	}
	return total
}
