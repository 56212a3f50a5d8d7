package host

import "sync"

// A writer copies a producer's small batches together, and appends them as one. For a larger batch the copy would cost
// more than it saves.
const (
	combinedBatchBytes = 4 << 10
	combinedBytes      = 3 << 20
)

// Combinable returns how many of the first batches are small, whole, and numbered consecutively. A producer's first
// batch is not among them, because it may evict another producer.
func Combinable(chain []Batch, width int) int {
	first, size := chain[0].Options.Number, 0
	if first <= 1 {
		return 0
	}
	for i := range chain {
		b := &chain[i]
		size += len(b.Rows)
		small := len(b.Rows) <= combinedBatchBytes && size <= combinedBytes
		whole := b.Count > 0 && uint64(len(b.Rows)) == uint64(b.Count)*uint64(width)
		if !small || !whole || b.Options.At != nil || b.Options.Number != first+uint64(i) {
			return i
		}
	}
	return len(chain)
}

// Combined has the records of several batches, and how many each has.
type Combined struct {
	Rows   []byte
	Counts []uint32
}

var combinedPool = sync.Pool{New: func() any { return new(Combined) }}

// Combine copies batches into memory that is valid until Release.
func Combine(chain []Batch) *Combined {
	c := combinedPool.Get().(*Combined)
	c.Rows, c.Counts = c.Rows[:0], c.Counts[:0]
	for i := range chain {
		c.Rows = append(c.Rows, chain[i].Rows...)
		c.Counts = append(c.Counts, chain[i].Count)
	}
	return c
}

// Release gives the memory back.
func (c *Combined) Release() { combinedPool.Put(c) }
