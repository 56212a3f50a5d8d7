// Package keytable numbers keys of one or more 64-bit words, and keeps a row of words for each.
//
// Keys arrive in batches, one slice per column, so that the cache misses of a batch overlap. While
// the keys lie close together, the index is an array that they address. Otherwise it is a hash
// table. The index is rebuilt when that changes; ids stay the same.
package keytable

import (
	"fmt"
	"math"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
)

// Absent is the id that Lookup returns for an unknown key.
const Absent = math.MaxUint32

// Batch is the number of keys whose rows stay in the cache and the TLB between two loops.
const Batch = 1024

const keysMax = 1 << 30

// A Table gives ids to keys, counting from 0. It belongs to one goroutine.
type Table struct {
	mem      *budget.Budget
	width    int
	initial  []uint64
	rows     []uint64 // for each id: the key, then the value
	n        int
	isShard  bool
	expected int   // keys: see Expect
	arrived  int64 // keys, with repetitions

	axes   []axis
	direct []uint32 // id+1 by position, then a 0; nil while keys are hashed
	slots  []uint64 // the hash's upper half, and id+1; nil while keys address direct
	shift  uint     // turns a hash into a position in slots

	keys    [][]uint64 // the current batch
	scratch []uint64   // its positions or hashes
}

// New returns a table for keys of width words. A new key's value is a copy of initial.
func New(width int, initial []uint64, mem *budget.Budget) *Table {
	t := &Table{mem: mem, width: width, initial: initial, axes: make([]axis, width), keys: make([][]uint64, width)}
	for i := range t.axes {
		t.axes[i] = axis{least: math.MaxInt64, most: math.MinInt64}
	}
	return t
}

// NewShard is New for one of many tables, which are large together. So its index is as dense as that of a large one.
func NewShard(width int, initial []uint64, mem *budget.Budget) *Table {
	t := New(width, initial, mem)
	t.isShard = true
	return t
}

// Expect makes room for the rows of n keys in all, if the budget has it. The index follows only when it is full, because
// it has no unused pages.
func (t *Table) Expect(n int) {
	t.expected = n
	t.rows, _ = budget.Move(t.mem, t.rows, (n-t.n)*t.Stride())
}

// NewRows returns a table of n rows that the caller fills. It has no index, so it is not for Insert and Lookup.
func NewRows(width int, initial []uint64, n int, mem *budget.Budget) (_ *Table, err error) {
	t := New(width, initial, mem)
	t.n = n
	t.rows, err = budget.Make[uint64](mem, n*t.Stride())
	return t, err
}

// Reader returns a table through which another goroutine can call Lookup, as long as t does not change.
func (t *Table) Reader() *Table {
	reader := *t
	reader.keys, reader.scratch = make([][]uint64, t.width), nil
	return &reader
}

// IsDirect reports whether the keys lie so close together that they address an array.
func (t *Table) IsDirect() bool { return t.direct != nil }

// Len returns the number of keys.
func (t *Table) Len() int { return t.n }

// Stride returns the number of words in a row.
func (t *Table) Stride() int { return t.width + len(t.initial) }

// Rows returns the key and the value of every id. Like Key and Value, it is valid until Insert.
func (t *Table) Rows() []uint64 { return t.rows }

// Key returns the key of an id.
func (t *Table) Key(id uint32) []uint64 { return t.rows[int(id)*t.Stride():][:t.width] }

// Value returns the value of an id, which the caller may change.
func (t *Table) Value(id uint32) []uint64 {
	return t.rows[int(id)*t.Stride()+t.width:][:len(t.initial)]
}

// Insert sets ids[i] to the id of the key keys[0][i], keys[1][i], and so on, adding those that are
// new. The order of new ids within a call is unspecified. After an error only Free may be called.
func (t *Table) Insert(keys [][]uint64, ids []uint32) (err error) {
	if t.width == 0 && len(ids) > 0 {
		return t.insertEmpty(ids)
	}
	for at := 0; at < len(ids); at += Batch {
		out := t.load(keys, ids, at)
		if t.n+len(out) > keysMax {
			return fmt.Errorf("%w: more than %d", budget.ErrTooMany, keysMax-Batch)
		}
		if t.rows, err = budget.Move(t.mem, t.rows, len(out)*t.Stride()); err != nil {
			return err
		}
		if err := t.prepare(len(out)); err != nil {
			return err
		}
		if t.direct != nil {
			t.insertDirect(out)
		} else {
			t.findHashed(out, true)
		}
	}
	return nil
}

// insertEmpty is Insert for keys without columns, which are all equal and need no index.
func (t *Table) insertEmpty(ids []uint32) (err error) {
	if clear(ids); t.n == 0 {
		if t.rows, err = budget.Make[uint64](t.mem, len(t.initial)); err == nil {
			t.n = 1
			copy(t.rows, t.initial)
		}
	}
	return err
}

// Lookup is Insert without adding keys.
func (t *Table) Lookup(keys [][]uint64, ids []uint32) {
	if t.width == 0 && t.n > 0 {
		clear(ids)
		return
	}
	for at := 0; at < len(ids); at += Batch {
		if out := t.load(keys, ids, at); t.slots != nil {
			t.findHashed(out, false)
		} else {
			t.lookupDirect(out)
		}
	}
}

// load makes the keys from at on the current batch, and returns the place for their ids.
func (t *Table) load(keys [][]uint64, ids []uint32, at int) []uint32 {
	end := min(at+Batch, len(ids))
	for c := range t.keys {
		t.keys[c] = keys[c][at:end]
	}
	t.scratch = slices.Grow(t.scratch[:0], end-at)[:end-at]
	return ids[at:end]
}

// add appends a row for key i of the batch, and returns its id+1.
func (t *Table) add(i int) uint32 {
	at := len(t.rows)
	t.rows = t.rows[:at+t.Stride()]
	row := t.rows[at:]
	for c, column := range t.keys {
		row[c] = column[i]
	}
	copy(row[t.width:], t.initial)
	t.n++
	return uint32(t.n)
}

// addAll is add for several keys of the batch. It goes column by column, which keeps its loops simple.
func (t *Table) addAll(places []uint16) {
	first, stride := len(t.rows), t.Stride()
	t.rows = t.rows[:first+len(places)*stride]
	t.n += len(places)
	rows := t.rows[first:]
	for c, column := range t.keys {
		for k, i := range places {
			rows[k*stride+c] = column[i]
		}
	}
	for c, word := range t.initial {
		for at := t.width + c; at < len(rows); at += stride {
			rows[at] = word
		}
	}
}

// prepare makes the index fit the batch.
func (t *Table) prepare(more int) error {
	inside := t.direct != nil
	if inside || !slices.ContainsFunc(t.axes, axis.isTooWide) {
		for c := range t.axes {
			inside = t.axes[c].include(t.keys[c]) && inside
		}
	}
	// A hashed table that needs no growth reconsiders a direct index whenever the arrivals have doubled.
	hasDoubled := bits.Len64(uint64(t.arrived+int64(more))) > bits.Len64(uint64(t.arrived))
	t.arrived += int64(more)
	fits := t.n+more <= t.capacity(len(t.slots))
	if inside || (fits && !hasDoubled) {
		return nil
	}
	if size, ok := t.planDirect(more); ok {
		return t.buildDirect(size)
	}
	if fits {
		return nil
	}
	if t.expected > t.n+more && t.buildHashed(t.expected) == nil {
		return nil
	}
	return t.buildHashed(t.n + more)
}

// Reset removes all keys, and keeps the memory for the next ones.
func (t *Table) Reset() {
	clear(t.direct)
	clear(t.slots)
	t.rows, t.n = t.rows[:0], 0
}

// FreeIndex releases what only Insert and Lookup need. Neither may be called afterwards.
func (t *Table) FreeIndex() {
	budget.Free(t.mem, t.direct)
	budget.Free(t.mem, t.slots)
	t.direct, t.slots = nil, nil
}

// Free releases the table's memory.
func (t *Table) Free() {
	t.FreeIndex()
	budget.Free(t.mem, t.rows)
	t.rows, t.n = nil, 0
}
