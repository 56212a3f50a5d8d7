package keytable

import (
	"math/bits"
	"math/rand/v2"
	"slices"

	"example.com/ledger/internal/budget"
)

// tagMask selects the half of a slot that holds the hash.
const tagMask = 0xffffffff << 32

// cachedSlots is the size up to which a table stays in a core's own cache.
const cachedSlots = 1 << 15

// seed differs between processes, so that stored keys cannot be chosen to collide.
var seed = rand.Uint64()

// Hash returns the hash of one word. Its top bits are the best.
func Hash(key uint64) uint64 { return mix(seed, key) }

func mix(h, key uint64) uint64 {
	hi, lo := bits.Mul64(h^key, 0xd6e8feb86659fd93)
	return (hi ^ lo) * 0x9e3779b97f4a7c15
}

// hashCapacity returns how many keys fit. Small tables stay sparse to avoid mispredicted probes.
func hashCapacity(slots int) int {
	if slots <= 8*cachedSlots {
		return slots / 4
	}
	return slots / 8 * 5
}

// buildHashed makes a hash table for n keys. Positions are the hash's top bits, so growing reads
// and writes the slots in order and needs no keys.
func (t *Table) buildHashed(n int) error {
	size := 16
	for hashCapacity(size) < n {
		size *= 2
	}
	slots, err := budget.Make[uint64](t.mem, size)
	if err != nil {
		return err
	}
	shift := uint(bits.LeadingZeros64(uint64(size - 1)))
	put := func(slot uint64) {
		at := slot >> (shift & 63)
		for slots[at] != 0 {
			at = (at + 1) & uint64(size-1)
		}
		slots[at] = slot
	}
	for _, slot := range t.slots {
		if slot != 0 {
			put(slot)
		}
	}
	for id := uint32(0); t.slots == nil && int(id) < t.n; id++ {
		h := seed
		for _, k := range t.Key(id) {
			h = mix(h, k)
		}
		put(h&tagMask | uint64(id+1))
	}
	t.FreeIndex()
	t.slots, t.shift = slots, shift
	return nil
}

func (t *Table) hashBatch() {
	hashes, first := t.scratch, seed
	for i, k := range t.keys[0][:len(hashes)] {
		hashes[i] = mix(first, k)
	}
	for _, column := range t.keys[1:] {
		for i, k := range column[:len(hashes)] {
			hashes[i] = mix(hashes[i], k)
		}
	}
	if slots, shift := t.slots, t.shift&63; len(slots) > cachedSlots {
		touched := uint64(0)
		for _, h := range hashes {
			touched += slots[h>>shift]
		}
		t.touched = touched
	}
}

// findHashed takes the first slot with each key's hash, and then compares the keys in a separate
// loop, whose loads do not depend on one another.
func (t *Table) findHashed(ids []uint32, insert bool) {
	t.hashBatch()
	slots, shift := t.slots, t.shift&63
	for i, h := range t.scratch[:len(ids)] {
		at := h >> shift
		slot := slots[at]
		for (slot^h)>>32 != 0 && slot != 0 {
			at = (at + 1) & uint64(len(slots)-1)
			slot = slots[at]
		}
		if slot == 0 && insert {
			slot = h&tagMask | uint64(t.add(i))
			slots[at] = slot
		}
		ids[i] = uint32(slot) - 1
	}
	for c, column := range t.keys {
		for i := 0; i < len(ids); i++ {
			if i += matching(t.rows[c:], t.Stride(), ids[i:], column[i:]); i < len(ids) {
				ids[i] = t.probe(i, insert)
			}
		}
	}
}

// matching returns how many of the leading ids are Absent or have the expected word in their row.
//
//go:noinline
func matching(rows []uint64, stride int, ids []uint32, want []uint64) int {
	want = want[:len(ids)]
	for i, id := range ids {
		if id != Absent && rows[int(id)*stride] != want[i] {
			return i
		}
	}
	return len(ids)
}

// probe finds key i of the batch, after another key had the same hash.
func (t *Table) probe(i int, insert bool) uint32 {
	h := t.scratch[i]
	for at := h >> t.shift; ; at = (at + 1) & uint64(len(t.slots)-1) {
		if t.slots[at] == 0 && insert {
			t.slots[at] = h&tagMask | uint64(t.add(i))
		}
		id := uint32(t.slots[at]) - 1
		if id == Absent || slices.EqualFunc(t.Key(id), t.keys, func(k uint64, c []uint64) bool { return k == c[i] }) {
			return id
		}
	}
}
