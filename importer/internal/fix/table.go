package fix

import "iter"

// A table maps hashes to values. A value lies next to its hash, so that a lookup, which every report needs, costs one
// cache miss. The zero value is empty.
type table[V any] struct {
	entries []entry[V]
	used    int
	touched uint64 // keeps prefetching loads from being optimised away
}

type entry[V any] struct {
	Hash  uint64 // 0 marks a free entry
	Value V
}

func (t *table[V]) place(hash uint64) *entry[V] {
	mask := uint64(len(t.entries) - 1)
	i := hash & mask
	for t.entries[i].Hash != hash && t.entries[i].Hash != 0 {
		i = (i + 1) & mask
	}
	return &t.entries[i]
}

// prefetch reads the place of a hash, so that its cache miss overlaps with the work that follows.
func (t *table[V]) prefetch(hash uint64) {
	if t.used > 0 {
		t.touched = t.entries[hash&uint64(len(t.entries)-1)].Hash
	}
}

// find returns the value of a hash, or nil.
func (t *table[V]) find(hash uint64) *V {
	if t.used == 0 {
		return nil
	}
	e := t.place(max(hash, 1))
	if e.Hash == 0 {
		return nil
	}
	return &e.Value
}

// put adds a hash unless it was there. The value is valid until the next put.
func (t *table[V]) put(hash uint64) (value *V, there bool) {
	if t.used >= len(t.entries)/4*3 {
		t.grow()
	}
	hash = max(hash, 1)
	e := t.place(hash)
	if e.Hash != 0 {
		return &e.Value, true
	}
	e.Hash = hash
	t.used++
	return &e.Value, false
}

func (t *table[V]) grow() {
	old := t.entries
	t.entries = make([]entry[V], max(64, 2*len(old)))
	preferHugePages(t.entries)
	for i := range old {
		if old[i].Hash != 0 {
			*t.place(old[i].Hash) = old[i]
		}
	}
}

// all yields each hash with its value.
func (t *table[V]) all() iter.Seq2[uint64, *V] {
	return func(yield func(uint64, *V) bool) {
		for i := range t.entries {
			e := &t.entries[i]
			if e.Hash != 0 && !yield(e.Hash, &e.Value) {
				return
			}
		}
	}
}
