// Package hashtable has the table in which an import looks up hashes of records, keys and orders.
package hashtable

import "iter"

// A Table maps hashes to values. A value lies next to its hash, so that a lookup, which every record needs, costs one
// cache miss. The zero value is empty.
type Table[V any] struct {
	entries []entry[V]
	used    int
	touched uint64 // keeps prefetching loads from being optimised away
}

type entry[V any] struct {
	Value V      // first, because an empty last field would be padded
	Hash  uint64 // 0 marks a free entry
}

func (t *Table[V]) place(hash uint64) *entry[V] {
	mask := uint64(len(t.entries) - 1)
	i := hash & mask
	for t.entries[i].Hash != hash && t.entries[i].Hash != 0 {
		i = (i + 1) & mask
	}
	return &t.entries[i]
}

// Len returns the number of hashes.
func (t *Table[V]) Len() int { return t.used }

// Prefetch reads the place of a hash, so that its cache miss overlaps with the work that follows.
func (t *Table[V]) Prefetch(hash uint64) {
	if t.used > 0 {
		t.touched = t.entries[hash&uint64(len(t.entries)-1)].Hash
	}
}

// Find returns the value of a hash, or nil.
func (t *Table[V]) Find(hash uint64) *V {
	if t.used == 0 {
		return nil
	}
	e := t.place(max(hash, 1))
	if e.Hash == 0 {
		return nil
	}
	return &e.Value
}

// Put adds a hash unless it was there. The value is valid until the next Put.
func (t *Table[V]) Put(hash uint64) (value *V, there bool) {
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

func (t *Table[V]) grow() {
	old := t.entries
	t.entries = make([]entry[V], max(64, 2*len(old)))
	preferHugePages(t.entries)
	for i := range old {
		if old[i].Hash != 0 {
			*t.place(old[i].Hash) = old[i]
		}
	}
}

// All yields each hash with its value.
func (t *Table[V]) All() iter.Seq2[uint64, *V] {
	return func(yield func(uint64, *V) bool) {
		for i := range t.entries {
			e := &t.entries[i]
			if e.Hash != 0 && !yield(e.Hash, &e.Value) {
				return
			}
		}
	}
}
