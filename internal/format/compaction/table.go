package compaction

import (
	"math/bits"
	"math/rand/v2"
)

// A table maps keys to the position of their newest record. It uses linear probing, at most 3/4 full.
type table struct {
	slots []slot
	used  int
	seed  key // random, so that no input is slow every time
}

type slot struct {
	key
	position uint32 // plus one; 0 is an empty slot
}

func newTable() *table {
	return &table{slots: make([]slot, 1024), seed: key{rand.Uint64(), rand.Uint64()}}
}

func (t *table) hash(k key) uint64 {
	hi, lo := bits.Mul64(k.lo^t.seed.lo, k.hi^t.seed.hi)
	hi, lo = bits.Mul64(hi^lo, 0x9e3779b97f4a7c15)
	return hi ^ lo
}

// find returns the slot that has k, or the empty one where it belongs.
func (t *table) find(k key, hash uint64) *slot {
	for mask := uint64(len(t.slots) - 1); ; hash++ {
		if s := &t.slots[hash&mask]; s.position == 0 || s.key == k {
			return s
		}
	}
}

// reserve makes room for n more keys.
func (t *table) reserve(n int) {
	for t.used+n > len(t.slots)/4*3 {
		old := t.slots
		t.slots = make([]slot, 2*len(old))
		for _, s := range old {
			if s.position != 0 {
				*t.find(s.key, t.hash(s.key)) = s
			}
		}
	}
}

// A probe is a key whose slot is about to be used.
type probe struct {
	key
	hash  uint64
	first uint32 // the position in its first slot
}

// prepare loads the first slot of each probe in a loop without branches, so that the cache misses overlap.
func (t *table) prepare(probes []probe) {
	mask := uint64(len(t.slots) - 1)
	for i := range probes {
		probes[i].first = t.slots[probes[i].hash&mask].position
	}
}
