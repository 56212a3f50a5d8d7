package keytable

import (
	"fmt"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel/prefetch"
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

	index  lines
	hashes [countsBatch]uint64 // scratch
}

// countsBatch is the number of keys that are hashed together.
const countsBatch = 128

// NewCounts returns counts for keys of width words, at least one.
func NewCounts(width int, mem *budget.Budget) *Counts {
	return &Counts{mem: mem, width: width}
}

// Add adds delta, which is not 0, to the counts of the first n keys. They are given as for Table.Insert.
func (c *Counts) Add(keys [][]uint64, n int, delta int64) error {
	for from := 0; from < n; from += countsBatch {
		hashes := c.hashes[:min(countsBatch, n-from)]
		if err := c.reserve(len(hashes)); err != nil {
			return err
		}
		hashColumns(hashes, keys, from)
		if len(c.index.words) > cachedSlots {
			c.addAhead(hashes, keys, from, uint64(delta))
			continue
		}
		for i, h := range hashes {
			c.add(h, keys, from+i, uint64(delta))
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
	if err != nil || c.n+more <= hashCapacity(len(c.index.words)) {
		return err
	}
	words, err := budget.MakeDense[uint64](c.mem, slotsFor(c.n+more))
	if err != nil {
		return err
	}
	larger := c.index.copyTo(words)
	budget.Free(c.mem, c.index.words)
	c.index = larger
	return nil
}

// row returns the row that a slot refers to.
func (c *Counts) row(slot uint64) []uint64 {
	return c.rows[int(uint32(slot)-1)*(c.width+1):][:c.width+1]
}

// addAhead adds to the keys of a batch while it loads the rows of later keys, and the lines of yet later ones.
func (c *Counts) addAhead(hashes []uint64, keys [][]uint64, from int, delta uint64) {
	rows := c.rows[:cap(c.rows)]
	for i := -2 * prefetchAhead; i < len(hashes); i++ {
		if far := i + 2*prefetchAhead; far < len(hashes) {
			prefetch.Line(uintptr(unsafe.Pointer(&c.index.words[c.index.home(hashes[far])])))
		}
		if near := i + prefetchAhead; near >= 0 && near < len(hashes) {
			l := c.index.line(c.index.home(hashes[near]))
			found := l.matching(hashes[near])
			id := uint32(l[firstSlot(found)]) - 1
			id &= uint32(-int64(found) >> 63) // without a match, loading row 0 is cheaper than a branch
			row := int(id) * (c.width + 1)
			prefetch.Line(uintptr(unsafe.Pointer(&rows[row])))
			prefetch.Line(uintptr(unsafe.Pointer(&rows[row+c.width])))
		}
		if i >= 0 {
			c.add(hashes[i], keys, from+i, delta)
		}
	}
}

// add adds to the count of key i.
func (c *Counts) add(hash uint64, keys [][]uint64, i int, delta uint64) {
	home := c.index.home(hash)
	for at := home; ; {
		l := c.index.line(at)
		for found := l.matching(hash); found != 0; found &= found - 1 {
			slot := l[firstSlot(found)]
			row := c.row(slot)
			if (slot^hash)&tagMask != 0 || !hasKey(row, keys, i) {
				continue
			}
			row[c.width] += delta
			if row[c.width] == 0 {
				row[0], c.free = uint64(c.free), uint32(slot)
				c.index.remove(at, firstSlot(found))
				c.n--
			}
			return
		}
		at = c.index.next(at)
		if !l.wasPassed() || at == home {
			c.index.put(hash&tagMask | uint64(c.newRow(keys, i, delta)))
			return
		}
	}
}

func hasKey(row []uint64, keys [][]uint64, i int) bool {
	var different uint64
	for c, word := range row[:len(keys)] {
		different |= word ^ keys[c][i]
	}
	return different == 0
}

// newRow stores key i with a count, and returns its id+1.
func (c *Counts) newRow(keys [][]uint64, i int, count uint64) uint32 {
	c.n++
	id := c.free
	if id == 0 {
		id = uint32(c.n) // without free rows, there is one for each key
		c.rows = c.rows[:len(c.rows)+c.width+1]
	} else {
		c.free = uint32(c.row(uint64(id))[0])
	}
	row := c.row(uint64(id))
	for word, column := range keys {
		row[word] = column[i]
	}
	row[c.width] = count
	return id
}

// finish frees the index, and returns the rows that are in use.
func (c *Counts) finish() []uint64 {
	budget.Free(c.mem, c.index.words)
	used := c.rows[:0]
	for row := range slices.Chunk(c.rows, c.width+1) {
		if row[c.width] != 0 {
			used = append(used, row...)
		}
	}
	return used
}

// Table ends the counting, also of others, which share no keys with c or each other. It returns the keys that are
// left, with their counts as values, for Lookup only.
func (c *Counts) Table(others ...*Counts) (_ *Table, err error) {
	t := New(c.width, []uint64{0}, c.mem)
	t.rows, t.n = c.finish(), c.n
	for _, o := range others {
		o.rows = o.finish()
		if o.n > keysMax-t.n {
			return nil, fmt.Errorf("%w: more than %d", budget.ErrTooMany, keysMax)
		}
		t.n += o.n
	}
	t.rows, err = budget.Move(c.mem, t.rows, t.n*t.Stride()-len(t.rows))
	if err != nil {
		return nil, err
	}
	for _, o := range others {
		t.rows = append(t.rows, o.rows...)
		budget.Free(o.mem, o.rows)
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
