package query

import (
	"slices"
	"sort"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/stream"
)

// An Arrival is a record that carries one of a venue's sequence numbers.
type Arrival struct {
	Number uint64
	Stream int // the index of the snapshot
	Seq    stream.Seq
	Time   int64
}

// A numberRange is a run of consecutive numbers that were all received.
type numberRange struct{ lo, hi Arrival }

// rangesPerChunk limits how many ranges an insertion moves.
const rangesPerChunk = 256

// received is the set of numbers between two resets, as sorted ranges in chunks that are not empty.
// The last range of a chunk may adjoin the first of the next one.
type received struct {
	first  Arrival
	chunks [][]numberRange
	before *received // the set before the reset; nil for the first
}

func newReceived(a Arrival, before *received, mem *Budget) (*received, error) {
	r := &received{first: a, chunks: [][]numberRange{{{a, a}}}, before: before}
	return r, mem.Reserve(r.size())
}

// size returns the bytes that are reserved for the set.
func (r *received) size() int64 {
	size := int64(unsafe.Sizeof(*r) + unsafe.Sizeof(r.chunks))
	for _, chunk := range r.chunks {
		size += int64(cap(chunk)) * int64(unsafe.Sizeof(chunk[0]))
	}
	return size
}

func (r *received) lowest() *Arrival { return &r.chunks[0][0].lo }

// highest is valid until the next add.
func (r *received) highest() *Arrival {
	chunk := r.chunks[len(r.chunks)-1]
	return &chunk[len(chunk)-1].hi
}

// find returns the chunk in which n belongs, and the first of its ranges that starts above n.
func (r *received) find(n uint64) (c, i int) {
	if c = len(r.chunks) - 1; n >= r.highest().Number {
		return c, len(r.chunks[c])
	}
	c = sort.Search(c, func(c int) bool { return r.chunks[c+1][0].lo.Number > n })
	return c, sort.Search(len(r.chunks[c]), func(i int) bool { return r.chunks[c][i].lo.Number > n })
}

// lacks reports whether n is in a gap.
func (r *received) lacks(n uint64) bool {
	c, i := r.find(n)
	return i > 0 && n > r.chunks[c][i-1].hi.Number && n < r.highest().Number
}

func (r *received) add(a Arrival, mem *Budget) (err error) {
	c, i := r.find(a.Number)
	chunk := r.chunks[c]
	extendsLower := i > 0 && chunk[i-1].hi.Number == a.Number-1
	extendsHigher := i < len(chunk) && chunk[i].lo.Number == a.Number+1
	switch {
	case i > 0 && a.Number <= chunk[i-1].hi.Number: // a duplicate
	case extendsLower && extendsHigher:
		chunk[i-1].hi = chunk[i].hi
		r.chunks[c] = slices.Delete(chunk, i, i+1)
	case extendsLower:
		chunk[i-1].hi = a
	case extendsHigher:
		chunk[i].lo = a
	default:
		if chunk, err = budget.Grow(mem, chunk, 1); err != nil {
			return err
		}
		if r.chunks[c] = slices.Insert(chunk, i, numberRange{a, a}); len(r.chunks[c]) == rangesPerChunk {
			return r.split(c, max(i, rangesPerChunk/2), mem)
		}
	}
	return nil
}

// split moves the ranges of chunk c from index at on into a new chunk.
func (r *received) split(c, at int, mem *Budget) error {
	upper, err := budget.Make[numberRange](mem, rangesPerChunk)
	if err == nil {
		r.chunks = slices.Insert(r.chunks, c+1, append(upper[:0], r.chunks[c][at:]...))
		r.chunks[c] = r.chunks[c][:at]
	}
	return err
}

// gaps yields the arrivals on both sides of each gap, in ascending order.
func (r *received) gaps(yield func(previous, next *Arrival) bool) {
	previous := r.lowest()
	for _, chunk := range r.chunks {
		for i := range chunk {
			if chunk[i].lo.Number-previous.Number > 1 && !yield(previous, &chunk[i].lo) {
				return
			}
			previous = &chunk[i].hi
		}
	}
}

// A venueFeed is one series of a venue's sequence numbers.
type venueFeed struct {
	*received
	top *Arrival // caches highest
}

// provisional reports whether the numbers since the last reset could still be a retransmission.
func (f *venueFeed) provisional(rule Resets) bool {
	n := f.highest().Number
	return rule == ResetsAuto && f.before != nil &&
		(belowHalf(n, f.before.highest().Number) || n < f.before.lowest().Number)
}

func belowHalf(n, of uint64) bool { return n < of && n < of-n }

// resets reports whether a starts a new numbering.
func (f *venueFeed) resets(a Arrival, rule Resets) bool {
	if rule != ResetsAuto {
		return rule == ResetsAlways && a.Number < f.highest().Number
	}
	// Records with equal times in different partitions have no order.
	lowest := f.lowest()
	late := a.Number == lowest.Number-1 || a.Time == lowest.Time && a.Stream != lowest.Stream
	return belowHalf(a.Number, f.highest().Number) && !late && !f.lacks(a.Number)
}

func (f *venueFeed) take(a Arrival, rule Resets, mem *Budget) (err error) {
	n := a.Number
	switch {
	case f.received == nil || f.resets(a, rule):
		f.received, err = newReceived(a, f.received, mem)
	case !f.provisional(rule) || n <= f.highest().Number:
		err = f.add(a, mem)
	case n >= f.before.highest().Number: // the old numbering continues
		if err := f.withdrawReset(mem); err != nil {
			return err
		}
		return f.take(a, rule, mem)
	case f.before.highest().Number-n < n-f.highest().Number && f.before.lacks(n):
		err = f.before.add(a, mem)
	default:
		err = f.add(a, mem)
	}
	f.top = f.highest()
	return err
}

// withdrawReset treats the numbers since the last reset as a retransmission, which may fill gaps.
func (f *venueFeed) withdrawReset(mem *Budget) error {
	for _, chunk := range f.chunks {
		for _, r := range chunk {
			for a := r.hi; a.Number >= max(r.lo.Number, f.before.lowest().Number); a.Number-- {
				if err := f.before.add(a, mem); err != nil {
					return err
				}
			}
		}
	}
	mem.Release(f.size())
	f.received = f.before
	return nil
}
