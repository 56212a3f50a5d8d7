package index

import (
	"math"
	"math/bits"
	"slices"
)

// The pairs of a segment are divided into parts by the top bits of their hashes, as those of a run are into slots. A
// new run is then a merge of its segments. Equal pairs meet in a part, which is small enough to find them in the cache.

// partBitsMax limits the parts to as many as can be written at once within the processor's cache.
const partBitsMax = 8

// A divided has the pairs of a segment, with few repeats.
type divided struct {
	bits  uint8 // that choose a part
	pairs []pair
	ends  []uint32 // of each part, after a 0
}

func (d *divided) appendPart(dst []pair, part uint64) ([]pair, error) {
	return append(dst, d.pairs[d.ends[part]:d.ends[part+1]]...), nil
}

// fill replaces the pairs of d, and uses its memory again.
func (d *divided) fill(pairs []pair, repeats *repeatFilter, pace pace) {
	d.bits = min(slotBitsFor(uint64(len(pairs))), partBitsMax)
	d.ends = slices.Grow(d.ends[:0], 1+1<<d.bits)[:1+1<<d.bits]
	places, down := d.ends[1:], uint(64-d.bits)
	countParts(places, pairs, down)
	start := uint32(0)
	for i, count := range places {
		places[i], start = start, start+count
	}
	d.pairs = slices.Grow(d.pairs[:0], len(pairs))[:len(pairs)]
	for piece := range slices.Chunk(pairs, 16*keyBlock) {
		putPairs(d.pairs, places, piece, down)
		pace(len(piece))
	}
	d.removeRepeats(repeats, pace)
}

// removeRepeats searches only the parts in which that is likely to pay, because a repeat only takes room. Each part is
// a fair sample of the keys, so the first ones show how common repeats are. A single frequent key makes its part long.
func (d *divided) removeRepeats(repeats *repeatFilter, pace pace) {
	const sampledParts, rareShare, deviations = 16, 64, 4
	mean := float64(len(d.pairs) >> d.bits)
	longest := int(mean + deviations*math.Sqrt(mean))
	start, kept := 0, 0
	for i, end := range d.ends[1:] {
		part := d.pairs[start:end]
		areCommon := (start-kept)*rareShare > start
		if i < sampledParts || areCommon || len(part) > longest {
			pace(len(part))
			part = repeats.distinct(part)
		}
		if kept < start {
			copy(d.pairs[kept:], part)
		}
		start, kept = int(end), kept+len(part)
		d.ends[1+i] = uint32(kept)
	}
	d.pairs = d.pairs[:kept]
}

// countParts counts the pairs by their bits from down on. The length of counts is a power of two.
func countParts(counts []uint32, pairs []pair, down uint) {
	clear(counts)
	mask := uint64(len(counts) - 1)
	for _, p := range pairs {
		counts[p>>(down&63)&mask]++
	}
}

// putPairs writes each pair at the place of its part, and advances that place.
//
//go:noinline
func putPairs(out []pair, places []uint32, pairs []pair, down uint) {
	mask := uint64(len(places) - 1)
	for _, p := range pairs {
		place := &places[p>>(down&63)&mask]
		at := *place
		*place = at + 1
		out[at] = p
	}
}

// A repeatFilter keeps the memory of a hash table.
type repeatFilter struct{ cells []pair }

// distinct returns the first of each value, in the memory of pairs.
func (f *repeatFilter) distinct(pairs []pair) []pair {
	// A sparse table saves more in mispredicted branches than it costs to clear, while it fits in the nearest cache.
	const cachedCells = 1 << 11
	cellBits := bits.Len(uint(max(2*len(pairs), min(8*len(pairs), cachedCells-1))))
	f.cells = slices.Grow(f.cells[:0], 1<<cellBits)[:1<<cellBits]
	clear(f.cells)
	return pairs[:keepDistinct(pairs, f.cells, uint(64-cellBits))]
}

// keepDistinct moves the distinct pairs to the front, and returns their number. Whether a pair is a repeat cannot be
// predicted, so that takes no branch.
//
//go:noinline
func keepDistinct(pairs, cells []pair, down uint) (n int) {
	const inUse = segmentsMax // a bit between the hash and the position, so that no cell in use is 0
	mask := uint64(len(cells) - 1)
	for _, p := range pairs {
		at, own := p*goldenRatio>>(down&63)&mask, p|inUse
		for min(cells[at], cells[at]^own) != 0 { // the cell has another pair
			at = (at + 1) & mask
		}
		pairs[n] = p
		n += int(^cells[at] / inUse % 2)
		cells[at] = own
	}
	return n
}
