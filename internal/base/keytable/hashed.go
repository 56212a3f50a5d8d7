package keytable

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/kernel/prefetch"
)

// tagMask selects the half of a slot that holds the hash.
const tagMask = 0xffffffff << 32

// cachedSlots is the size up to which a table stays in a core's own cache.
const cachedSlots = kernel.CachedBytes / 8

// seed differs between processes, so that stored keys cannot be chosen to collide.
var seed = rand.Uint64()

// Hash returns the hash of one word. Its top bits are the best.
func Hash(key uint64) uint64 { return mix(seed, key) }

// hashKey returns the hash of a key of any width.
func hashKey(key []uint64) uint64 {
	h := seed
	for _, word := range key {
		h = mix(h, word)
	}
	return h
}

func mix(h, key uint64) uint64 {
	hi, lo := bits.Mul64(h^key, 0xd6e8feb86659fd93)
	return (hi ^ lo) * 0x9e3779b97f4a7c15
}

// BucketSlots is the number of slots that are compared at once, without a branch.
const BucketSlots = uint64(len(kernel.Bucket{}))

// Home returns the slot at which probing starts: the first of a bucket.
func Home(hash uint64, shift uint) uint64 { return hash >> (shift & 63) &^ (BucketSlots - 1) }

// BucketAt returns the bucket of a slot that Home returned.
func BucketAt(slots []uint64, home uint64) *kernel.Bucket {
	_ = slots[home+BucketSlots-1]
	return (*kernel.Bucket)(unsafe.Pointer(&slots[home]))
}

// hashCapacity returns how many keys fit. Small tables stay sparse to avoid mispredicted probes.
func hashCapacity(slots int) int {
	if slots <= 8*cachedSlots {
		return slots / 4
	}
	return slots / 8 * 5
}

// shardSlots is the size from which the index of a shard is dense.
const shardSlots = 1 << 14

// capacity is hashCapacity for t.
func (t *Table) capacity(slots int) int {
	if t.isShard && slots >= shardSlots {
		return slots / 8 * 5
	}
	return hashCapacity(slots)
}

// slotsFor returns the size of a hash table for n keys.
func slotsFor(n int) int {
	size := 16
	for hashCapacity(size) < n {
		size *= 2
	}
	return size
}

// buildHashed makes a hash table for n keys. Positions are the hash's top bits, so growing reads
// and writes the slots in order and needs no keys.
func (t *Table) buildHashed(n int) error {
	size := slotsFor(n)
	for size > shardSlots && t.capacity(size/2) >= n {
		size /= 2
	}
	slots, err := budget.MakeDense[uint64](t.mem, size)
	if err != nil {
		return err
	}
	shift := uint(bits.LeadingZeros64(uint64(size - 1)))
	for piece := range slices.Chunk(t.slots, Batch) {
		for _, slot := range moveUsedFirst(piece) {
			put(slots, shift, slot)
		}
	}
	for id := uint32(0); t.slots == nil && int(id) < t.n; id++ {
		put(slots, shift, hashKey(t.Key(id))&tagMask|uint64(id+1))
	}
	t.FreeIndex()
	t.slots, t.shift = slots, shift
	return nil
}

// isUsed returns 1 for a slot with an id, and 0 for an empty one. No processor could predict a branch on that.
func isUsed(slot uint64) uint64 { return -(slot &^ tagMask) >> 63 }

// moveUsedFirst overwrites the first slots with those that are not empty, and returns them.
func moveUsedFirst(slots []uint64) []uint64 {
	var n uint64
	for _, slot := range slots {
		slots[n] = slot
		n += isUsed(slot)
	}
	return slots[:n]
}

// firstEmpty returns that slot of a bucket that is not full. Buckets fill from their start.
func firstEmpty(b *kernel.Bucket) *uint64 { return &b[isUsed(b[0])+isUsed(b[1])+isUsed(b[2])] }

// put stores a slot where probing will find it.
func put(slots []uint64, shift uint, slot uint64) {
	at := Home(slot, shift)
	for slots[at+BucketSlots-1] != 0 {
		at = (at + BucketSlots) & uint64(len(slots)-1)
	}
	*firstEmpty(BucketAt(slots, at)) = slot
}

// hashColumns sets hashes to those of the keys from one on.
func hashColumns(hashes []uint64, keys [][]uint64, from int) {
	first := seed
	for i, k := range keys[0][from:][:len(hashes)] {
		hashes[i] = mix(first, k)
	}
	for _, column := range keys[1:] {
		for i, k := range column[from:][:len(hashes)] {
			hashes[i] = mix(hashes[i], k)
		}
	}
}

// findHashed takes a slot with each key's hash, and then compares the keys in a separate
// loop, whose loads do not depend on one another.
func (t *Table) findHashed(ids []uint32, insert bool) {
	hashColumns(t.scratch, t.keys, 0)
	if len(ids) < shortBatch {
		for i := range ids {
			ids[i] = t.probe(i, insert)
		}
		return
	}
	if t.searchBuckets(ids) {
		t.searchSlots(ids, insert)
	}
	for c, column := range t.keys {
		for i := 0; i < len(ids); i++ {
			keys := kernel.Lane{Rows: t.rows[c:], Stride: t.Stride()}
			if i += keys.Match(ids[i:], column[i:]); i < len(ids) {
				ids[i] = t.probe(i, insert)
			}
		}
	}
}

// shortBatch is the number of keys below which clearing the scratch arrays costs more than it saves.
const shortBatch = 32

// searchBuckets finds the hashes that are in their first bucket, and reports whether any is not.
func (t *Table) searchBuckets(ids []uint32) (missing bool) {
	var buckets [Batch]*kernel.Bucket
	var tags [Batch]uint64
	slots, shift, hashes := t.slots, t.shift, t.scratch[:len(ids)]
	for i, h := range hashes {
		buckets[i], tags[i] = BucketAt(slots, Home(h, shift)), h&tagMask
	}
	kernel.Nearest(tags[:len(ids)], buckets[:])
	all := uint32(0)
	for i, slot := range tags[:len(ids)] {
		ids[i] = uint32(min(slot-1, Absent))
		all |= ids[i]
	}
	return all == Absent
}

// searchSlots probes further for the ids that are Absent.
func (t *Table) searchSlots(ids []uint32, insert bool) {
	var places [Batch]uint16
	absent := listAbsent(&places, ids)
	slots, shift, hashes := t.slots, t.shift, t.scratch
	last := uint64(len(slots) - 1)
	added := 0 // their places replace the first of absent
	for k, i := range absent {
		if k+prefetchAhead < len(absent) { // searchBuckets has loaded only the first bucket
			home := Home(hashes[absent[k+prefetchAhead]], shift)
			prefetch.Line(uintptr(unsafe.Pointer(&slots[(home+BucketSlots*isUsed(slots[home+BucketSlots-1]))&last])))
		}
		tag := hashes[i] & tagMask
		for at := Home(tag, shift); ; at = (at + BucketSlots) & last {
			b := BucketAt(slots, at)
			if id := min((b[0]^tag)-1, (b[1]^tag)-1, (b[2]^tag)-1, (b[3]^tag)-1); id < Absent {
				ids[i] = uint32(id)
				break
			}
			if b[BucketSlots-1] != 0 {
				continue
			}
			if insert {
				ids[i] = uint32(t.n + added)
				places[added] = i
				added++
				*firstEmpty(b) = tag | uint64(t.n+added)
			}
			break
		}
	}
	t.addAll(places[:added])
}

// prefetchAhead is how many keys take about as long as a cache miss.
const prefetchAhead = 8

// listAbsent returns the places of the ids that are Absent.
func listAbsent(places *[Batch]uint16, ids []uint32) []uint16 {
	var n uint64
	for i, id := range ids {
		places[n] = uint16(i)
		n += (uint64(id) + 1) >> 32
	}
	return places[:n]
}

// probe finds key i of the batch by comparing whole keys.
func (t *Table) probe(i int, insert bool) uint32 {
	h := t.scratch[i]
	for at := Home(h, t.shift); ; at = (at + 1) & uint64(len(t.slots)-1) {
		if t.slots[at] == 0 && insert {
			t.slots[at] = h&tagMask | uint64(t.add(i))
		}
		id := uint32(t.slots[at]) - 1
		if id == Absent || slices.EqualFunc(t.Key(id), t.keys, func(k uint64, c []uint64) bool { return k == c[i] }) {
			return id
		}
	}
}
