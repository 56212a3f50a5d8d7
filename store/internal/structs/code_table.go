package structs

import (
	"hash/maphash"
	"math/bits"
	"math/rand/v2"
	"sync/atomic"
	"unsafe"
)

// A codeTable maps strings to their codes. A Go map with a lock would take as long as the rest of an append. Any
// goroutine may call find at any time; calls of add must not overlap, and the first precedes all else.
type codeTable struct {
	slots atomic.Pointer[[]codeSlot] // a power of two
	used  int
}

// A codeSlot has all that the lookup of a short string reads, so that it costs one cache miss at most.
type codeSlot struct {
	code       atomic.Uint64
	head, tail uint64
	text       atomic.Pointer[string] // nil in a free slot; it is set last
}

// keyBytes is the length up to which a string is known by its head and tail.
const keyBytes = 15

// Strings may come from outside, so nobody can tell beforehand which of them collide.
var (
	seed               = maphash.MakeSeed()
	headSalt, tailSalt = rand.Uint64(), rand.Uint64()
)

// probe returns the slot that has a string, or else the free one for it. It also returns the string's key: the length
// and all bytes of a short one, and a hash of any other.
func probe(slots []codeSlot, text string) (_ *codeSlot, found bool, head, tail uint64) {
	p, n := unsafe.Pointer(unsafe.StringData(text)), len(text)
	tail = uint64(n)
	switch {
	case n > keyBytes:
		head, tail = maphash.String(seed, text), keyBytes+1
	case n >= 8:
		head = wordAt(p, 0)
		tail |= wordAt(p, n-8) &^ 0xff // the head has that byte
	case n >= 4:
		head = halfWordAt(p, 0) | halfWordAt(p, n-4)<<32
	case n > 0:
		head = uint64(text[0]) | uint64(text[n/2])<<8 | uint64(text[n-1])<<16
	}
	const odd = 0x9e3779b97f4a7c15
	high, low := bits.Mul64(head^headSalt, tail^tailSalt)
	for at := uint((high ^ low) * odd >> 32); ; at++ {
		slot := &slots[at&uint(len(slots)-1)]
		other := slot.text.Load()
		if other == nil {
			return slot, false, head, tail
		}
		if slot.head == head && slot.tail == tail && (n <= keyBytes || *other == text) {
			return slot, true, head, tail
		}
	}
}

// find returns the code of a string.
func (t *codeTable) find(text string) (code uint64, found bool) {
	slot, found, _, _ := probe(*t.slots.Load(), text)
	return slot.code.Load(), found
}

// putCodes stores the codes of the strings from index i on, and returns the index of the first that has none.
func (t *codeTable) putCodes(to, from Values, i, size int) int {
	for slots := *t.slots.Load(); i < from.n; i++ {
		slot, found, _, _ := probe(slots, *(*string)(from.at(i)))
		if !found {
			break
		}
		slot.put(to.at(i), uintptr(size))
	}
	return i
}

// put stores the code in a field.
func (s *codeSlot) put(field unsafe.Pointer, size uintptr) {
	code := s.code.Load()
	copyValue(field, unsafe.Pointer(&code), size) // its low bytes come first
}

// add gives a string a code, in place of any that it had.
func (t *codeTable) add(text string, code uint64) {
	// A collision costs as much as a lookup, so a table stays sparse for as long as that takes little memory.
	const sparseSlots = 1 << 15
	needed := max(2*(t.used+1), min(3*(t.used+1), sparseSlots))
	if t.slots.Load() == nil || needed > len(*t.slots.Load()) {
		t.grow(1 << bits.Len(uint(needed)))
	}
	if place(*t.slots.Load(), &text, code) {
		t.used++
	}
}

// grow replaces the slots. A goroutine that still reads the old ones misses only later strings.
func (t *codeTable) grow(size int) {
	slots := make([]codeSlot, size)
	if old := t.slots.Load(); old != nil {
		for i := range *old {
			if slot := &(*old)[i]; slot.text.Load() != nil {
				place(slots, slot.text.Load(), slot.code.Load())
			}
		}
	}
	t.slots.Store(&slots)
}

// place puts a code into its string's slot, and reports whether that was free.
func place(slots []codeSlot, text *string, code uint64) bool {
	slot, found, head, tail := probe(slots, *text)
	slot.code.Store(code)
	if !found {
		slot.head, slot.tail = head, tail
		slot.text.Store(text)
	}
	return !found
}
