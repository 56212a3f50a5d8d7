package roles

import "math/bits"

const hashFactor = 0x9e3779b97f4a7c15

// A codeTable finds the code of a stored value. It is nearly empty, so that the first probe decides: a branch that
// depended on the side of each record would be mispredicted half of the time.
type codeTable struct {
	slots []codeSlot
	shift uint8
}

type codeSlot struct {
	key   int64
	place uint16 // 1 plus the index of the value; 0 in an empty slot
	code  uint8
}

func newCodeTable(values []Value, none uint8) codeTable {
	const slotsPerValueLog = 5
	size := bits.Len(uint(len(values))) + slotsPerValueLog
	t := codeTable{slots: make([]codeSlot, 1<<size), shift: uint8(64 - size)}
	for i := range t.slots {
		t.slots[i].code = none
	}
	for i, v := range values {
		*t.find(v.Key) = codeSlot{key: v.Key, place: uint16(i + 1), code: v.Code}
	}
	return t
}

// find returns the slot of a key, or an empty one.
func (t codeTable) find(key int64) *codeSlot {
	for i := uint64(key) * hashFactor >> (t.shift & 63); ; i = (i + 1) & uint64(len(t.slots)-1) {
		if s := &t.slots[i]; s.key == key || s.place == 0 {
			return s
		}
	}
}
