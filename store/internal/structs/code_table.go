package structs

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"math/rand/v2"
	"sync/atomic"
	"unsafe"
)

// A codeTable maps strings to their codes. A Go map with a lock would take as long as the rest of an append. Any
// goroutine may call find at any time; calls of add must not overlap, and the first precedes all else.
type codeTable struct {
	slots atomic.Pointer[[]atomic.Pointer[codeEntry]] // a power of two, and at most half of them used
	used  int
}

// A codeEntry never changes once it is in a slot.
type codeEntry struct {
	head, tail uint64
	code       uint64
	text       string
}

// keyBytes is the length up to which a string is known by its length, head and tail.
const keyBytes = 16

// Strings may come from outside, so nobody can tell beforehand which of them collide.
var (
	seed               = maphash.MakeSeed()
	headSalt, tailSalt = rand.Uint64(), rand.Uint64()
)

// keyOf returns all bytes of a short string, and a hash of any other.
func keyOf(text string) (head, tail uint64) {
	b := unsafe.Slice(unsafe.StringData(text), len(text))
	switch n := len(b); {
	case n > keyBytes:
		return maphash.String(seed, text), 0
	case n >= 8:
		return binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[n-8:])
	case n >= 4:
		return uint64(binary.LittleEndian.Uint32(b)), uint64(binary.LittleEndian.Uint32(b[n-4:]))
	case n > 0:
		return uint64(b[0]) | uint64(b[n/2])<<8 | uint64(b[n-1])<<16, 0
	}
	return 0, 0
}

func hashOf(head, tail uint64) uint {
	const odd = 0x9e3779b97f4a7c15
	high, low := bits.Mul64(head^headSalt, tail^tailSalt)
	return uint((high ^ low) * odd >> 32)
}

// find returns the entry of a string, or nil.
func (t *codeTable) find(text string) *codeEntry {
	slots := *t.slots.Load()
	head, tail := keyOf(text)
	for at := hashOf(head, tail); ; at++ {
		e := slots[at&uint(len(slots)-1)].Load()
		if e == nil {
			return nil
		}
		sameKey := e.head == head && e.tail == tail && len(e.text) == len(text)
		if sameKey && (len(text) <= keyBytes || e.text == text) {
			return e
		}
	}
}

// putCodes stores the codes of the strings from index i on, and returns the index of the first that has none.
func (t *codeTable) putCodes(to, from Values, i, size int) int {
	for ; i < from.n; i++ {
		e := t.find(*(*string)(from.at(i)))
		if e == nil {
			break
		}
		copyValue(to.at(i), unsafe.Pointer(&e.code), uintptr(size)) // its low bytes come first
	}
	return i
}

// add gives a string a code, in place of any that it had.
func (t *codeTable) add(text string, code uint64) {
	if t.slots.Load() == nil || 2*(t.used+1) > len(*t.slots.Load()) {
		t.grow()
	}
	e := &codeEntry{code: code, text: text}
	e.head, e.tail = keyOf(text)
	if place(*t.slots.Load(), e) {
		t.used++
	}
}

// grow replaces the slots. A goroutine that still reads the old ones misses only later strings.
func (t *codeTable) grow() {
	slots := make([]atomic.Pointer[codeEntry], 1<<bits.Len(uint(4*t.used+15)))
	if old := t.slots.Load(); old != nil {
		for i := range *old {
			if e := (*old)[i].Load(); e != nil {
				place(slots, e)
			}
		}
	}
	t.slots.Store(&slots)
}

// place puts an entry into its slot, and reports whether that was free.
func place(slots []atomic.Pointer[codeEntry], e *codeEntry) bool {
	for at := hashOf(e.head, e.tail); ; at++ {
		slot := &slots[at&uint(len(slots)-1)]
		if old := slot.Load(); old == nil || old.text == e.text {
			slot.Store(e)
			return old == nil
		}
	}
}
