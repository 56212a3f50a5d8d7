package keytable

import (
	"fmt"
	"math/bits"

	"example.com/ledger/internal/budget"
)

// Counts keeps a signed count for each key, and forgets a key as soon as its count returns to 0. If additions and
// subtractions follow each other closely, it stays in the cache however many keys pass through it. A Table cannot
// do that, because its ids are permanent.
type Counts struct {
	mem   *budget.Budget
	width int
	n     int

	rows []uint64 // as in a Table: the key, then the count. A free row has the count 0.
	free uint32   // id+1 of a free row, whose first word has the next one; 0 if there is none

	slots []uint64 // as in a Table, but probing starts at any slot
	shift uint

	hashes [countsBatch]uint64 // scratch
	key    []uint64            // scratch
}

// countsBatch is the number of keys whose slots and rows are prefetched together.
const countsBatch = 128

// NewCounts returns counts for keys of width words, at least one.
func NewCounts(width int, mem *budget.Budget) *Counts {
	return &Counts{mem: mem, width: width, key: make([]uint64, width)}
}

// Add adds delta, which is not 0, to the counts of the first n keys. They are given as for Table.Insert.
func (c *Counts) Add(keys [][]uint64, n int, delta int64) error {
	for from := 0; from < n; from += countsBatch {
		hashes := c.hashes[:min(countsBatch, n-from)]
		if err := c.reserve(len(hashes)); err != nil {
			return err
		}
		hashColumns(hashes, keys, from)
		if len(c.slots) > cachedSlots {
			c.prefetch(hashes)
		}
		for i, h := range hashes {
			for word, column := range keys {
				c.key[word] = column[from+i]
			}
			c.add(h, uint64(delta))
		}
	}
	return nil
}

// reserve makes room for more keys.
func (c *Counts) reserve(more int) (err error) {
	if c.n+more > keysMax {
		return fmt.Errorf("%w: more than %d", budget.ErrTooMany, keysMax-countsBatch)
	}
	c.rows, err = budget.Move(c.mem, c.rows, (c.n+more)*(c.width+1)-len(c.rows))
	if err != nil || c.n+more <= hashCapacity(len(c.slots)) {
		return err
	}
	slots, err := budget.Make[uint64](c.mem, slotsFor(c.n+more))
	if err != nil {
		return err
	}
	c.shift = uint(bits.LeadingZeros64(uint64(len(slots) - 1)))
	for _, slot := range c.slots {
		if slot == 0 {
			continue
		}
		at := slot >> c.shift
		for slots[at] != 0 {
			at = (at + 1) & uint64(len(slots)-1)
		}
		slots[at] = slot
	}
	budget.Free(c.mem, c.slots)
	c.slots = slots
	return nil
}

// row returns the row that a slot refers to.
func (c *Counts) row(slot uint64) []uint64 {
	return c.rows[int(uint32(slot)-1)*(c.width+1):][:c.width+1]
}

// prefetch loads the slots of a batch, and then the rows that they refer to.
func (c *Counts) prefetch(hashes []uint64) {
	for _, h := range hashes {
		prefetch(&c.slots[h>>(c.shift&63)])
	}
	for _, h := range hashes {
		if slot := c.slots[c.nextWith(h, h>>(c.shift&63))]; slot != 0 {
			row := c.row(slot)
			prefetch(&row[0])
			prefetch(&row[c.width])
		}
	}
}

// nextWith returns the first position from at on whose slot is empty or has the hash.
func (c *Counts) nextWith(hash, at uint64) uint64 {
	slots := c.slots
	for (slots[at]^hash)>>32 != 0 && slots[at] != 0 {
		at = (at + 1) & uint64(len(slots)-1)
	}
	return at
}

// add adds to the count of c.key.
func (c *Counts) add(hash, delta uint64) {
	for at := hash >> (c.shift & 63); ; at = (at + 1) & uint64(len(c.slots)-1) {
		at = c.nextWith(hash, at)
		if c.slots[at] == 0 {
			c.slots[at] = hash&tagMask | uint64(c.newRow(delta))
			return
		}
		row := c.row(c.slots[at])
		var different uint64
		for i, word := range c.key {
			different |= word ^ row[i]
		}
		if different != 0 {
			continue
		}
		row[c.width] += delta
		if row[c.width] == 0 {
			row[0], c.free = uint64(c.free), uint32(c.slots[at])
			c.remove(at)
		}
		return
	}
}

// newRow stores c.key with a count, and returns its id+1.
func (c *Counts) newRow(count uint64) uint32 {
	c.n++
	id := c.free
	if id == 0 {
		id = uint32(c.n) // without free rows, there is one for each key
		c.rows = c.rows[:len(c.rows)+c.width+1]
	} else {
		c.free = uint32(c.row(uint64(id))[0])
	}
	row := c.row(uint64(id))
	copy(row, c.key)
	row[c.width] = count
	return id
}

// remove empties a slot. It moves up the following ones that probing would no longer reach.
func (c *Counts) remove(hole uint64) {
	slots, mask := c.slots, uint64(len(c.slots)-1)
	for at := (hole + 1) & mask; slots[at] != 0; at = (at + 1) & mask {
		home := slots[at] >> (c.shift & 63)
		if (at-home)&mask >= (at-hole)&mask {
			slots[hole], hole = slots[at], at
		}
	}
	slots[hole] = 0
	c.n--
}

// Table ends the counting. It returns the keys that are left, with their counts as values, for Lookup only.
func (c *Counts) Table() (*Table, error) {
	budget.Free(c.mem, c.slots)
	t := New(c.width, []uint64{0}, c.mem)
	t.rows, t.n = c.rows[:0], c.n
	for at := 0; at < len(c.rows); at += t.Stride() {
		if c.rows[at+c.width] != 0 {
			t.rows = append(t.rows, c.rows[at:at+t.Stride()]...)
		}
	}
	if len(t.rows) < cap(t.rows)/4 {
		few, err := budget.Make[uint64](c.mem, len(t.rows))
		if err == nil { // otherwise the large slice serves as well
			copy(few, t.rows)
			budget.Free(c.mem, t.rows)
			t.rows = few
		}
	}
	return t, t.buildHashed(t.n)
}
