package query

import (
	"fmt"
	"math"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/format/exact"
)

// A quantile is found by narrowing a range of values with one histogram per pass, until few enough
// values are left to sort. Memory depends on the groups, not on the records.
const (
	histogramCells = 1 << 20 // of all groups, unless each would get fewer than bucketsMin
	bucketsMin     = 32
	bucketsMax     = 1 << 16
	bucketsCached  = 1 << 12 // of all groups, for the fastest cache
)

// A searchStep is what the next pass does with the values in a group's range.
type searchStep uint8

const (
	searchDone    searchStep = iota
	searchCount              // counts them by bucket
	searchCollect            // stores them
	searchSplit              // finds the nearest ones on both sides of the range's empty middle
	searchMissed             // nothing: its guessed range has more values than cells
)

// A rankSearch looks for the value of one rank in a group, and for the next value if it is needed.
type rankSearch struct {
	base, spread uint64 // the range that holds them
	at           uint32 // in cells
	shift        uint8  // turns an offset into a bucket
	step         searchStep
	both         bool
	rank, count  uint64 // within the range
}

type quantileSearch struct {
	*revisit
	agg     *boundAgg
	groups  []rankSearch
	cells   []uint64
	open    int      // groups that are not done
	guesses []guess  // by group, while their ranges are guesses; else nil
	starts  []uint32 // of a further worker's copy: where each group's cells begin

	mask, inside []uint64 // scratch
	sel, counted []uint32 // scratch
}

// rank returns the rank of the value at or below the quantile, and the weight of the next value.
func (a *boundAgg) rank(count uint64) (rank, weight uint64) {
	hi, lo := bits.Mul64(count-1, a.level.num[0])
	return bits.Div64(hi, lo, a.level.den[0])
}

func (a *boundAgg) interpolate(lower, upper exact.Int, weight uint64) Value {
	sum := lower.Times(exact.Int{a.level.den[0] - weight})
	sum.Add(upper.Times(exact.Int{weight}))
	return quotient(sum, a.level.den, a.scale, a.digits)
}

func (r *revisit) quantiles(aggs []*boundAgg) error {
	r.useFirstPass()
	var searches []*quantileSearch
	for _, a := range aggs {
		s := &quantileSearch{revisit: r, agg: a}
		if err := s.start(); err != nil {
			return err
		}
		searches = append(searches, s)
	}
	if slices.ContainsFunc(searches, (*quantileSearch).needsPasses) {
		if err := r.keepValues(); err != nil {
			return err
		}
	}
	if err := r.guess(searches); err != nil {
		return err
	}
	for {
		searches = slices.DeleteFunc(searches, func(s *quantileSearch) bool { return s.open == 0 })
		if len(searches) == 0 {
			return nil
		}
		for _, s := range searches {
			if err := s.allocate(); err != nil {
				return err
			}
		}
		if err := r.searchOnce(searches); err != nil {
			return err
		}
	}
}

func (s *quantileSearch) start() (err error) {
	if s.groups, err = budget.Make[rankSearch](s.mem, s.g.table.Len()); err != nil {
		return err
	}
	for id := range s.g.len() {
		if s.g.words(id, s.a.count)[0] == 0 {
			s.agg.values[id] = Value{scale: s.agg.scale, digits: s.agg.digits}
			continue
		}
		s.groups[id] = s.wholeRange(id)
		if s.groups[id].spread == 0 {
			s.finish(id, 0, 0)
		}
	}
	s.countOpen()
	return nil
}

func (s *quantileSearch) countOpen() {
	s.open = 0
	for id := range s.groups {
		s.open += int(bit(s.groups[id].step != searchDone))
	}
}

// wholeRange returns the start of the search in a group that has values.
func (s *quantileSearch) wholeRange(id uint32) rankSearch {
	count, least, spread := s.extent(id)
	rank, weight := s.agg.rank(count)
	return rankSearch{base: least[0], spread: spread[0], step: searchCount, both: weight > 0, rank: rank, count: count}
}

// bucketBits returns the logarithms of the numbers of buckets that fit the budget, and the fastest cache.
func (s *quantileSearch) bucketBits() (most, cached int) {
	share := min(histogramCells, s.mem.Limit()/128) / int64(s.open)
	most = bits.Len64(uint64(min(max(share, bucketsMin), bucketsMax))) - 1
	return most, bits.Len(uint(max(bucketsCached/s.open, bucketsMin))) - 1
}

// shiftFor returns the shift of a histogram of the range, given the bucketBits.
func (g *rankSearch) shiftFor(most, cached int) uint8 {
	// Beyond the cache, a larger histogram costs more than a second pass.
	wanted := max(bits.Len64(g.count)/2+1, cached)
	return uint8(max(0, bits.Len64(g.spread)-min(most, wanted)))
}

// allocate chooses each group's step and gives it cells.
func (s *quantileSearch) allocate() (err error) {
	if s.guesses != nil {
		return nil
	}
	most, cached := s.bucketBits()
	total := uint64(0)
	for i := range s.groups {
		g := &s.groups[i]
		g.at = uint32(total)
		switch g.step {
		case searchSplit:
			total += 2
		case searchCount:
			g.shift = g.shiftFor(most, cached)
			if g.count <= g.spread>>g.shift || g.count <= bucketsMin {
				g.step, total = searchCollect, total+g.count
			} else {
				total += g.spread>>g.shift + 1
			}
		}
	}
	if total > math.MaxInt32 {
		return fmt.Errorf("%w: %d groups for a quantile", ErrTooMany, len(s.groups))
	}
	s.cells, err = budget.Make[uint64](s.mem, int(total))
	return err
}

// add counts or collects the values that lie in their groups' ranges.
func (s *quantileSearch) add(ids []uint32, values []uint64) {
	if s.guesses != nil {
		s.addGuessed(ids, values)
		return
	}
	g := &s.groups[0]
	if len(s.groups) == 1 && g.count < s.total/4 {
		mask := sized(&s.mask, kernel.Words(len(values)))
		kernel.InRange(mask, values, g.base, g.spread)
		if s.sel = kernel.Select(s.sel[:0], mask, len(values)); len(s.sel) == 0 {
			return
		}
		ids, values = ids[:len(s.sel)], gatherInto(&s.inside, values, s.sel)
	}
	if len(s.groups) == 1 && g.step == searchCount {
		histogram(s.cells, values, g.base, g.spread, g.shift)
	} else {
		s.addByGroup(ids, values)
	}
}

//go:noinline
func histogram(cells, values []uint64, base, spread uint64, shift uint8) {
	for _, x := range values {
		if x -= base; x <= spread {
			cells[x>>(shift&63)]++
		}
	}
}

//go:noinline
func (s *quantileSearch) addByGroup(ids []uint32, values []uint64) {
	groups, cells, counted := s.groups, s.cells, sized(&s.counted, len(ids))[:0]
	for i, x := range values[:len(ids)] {
		g := &groups[ids[i]]
		if x -= g.base; x > g.spread {
			continue
		}
		switch g.step {
		case searchCount:
			counted = append(counted, g.at+uint32(x>>(g.shift&63)))
		case searchCollect:
			cells[g.at] = x
			g.at++
		case searchSplit:
			if x>>g.shift == 0 {
				cells[g.at] = max(cells[g.at], x)
			} else {
				cells[g.at+1] = max(cells[g.at+1], ^x)
			}
		}
	}
	kernel.Lane{Rows: cells, Stride: 1}.Count(counted)
}

// advance reads a group's cells after a pass.
func (s *quantileSearch) advance(id uint32) {
	if s.guesses != nil {
		s.settleGuess(id)
		return
	}
	switch g := &s.groups[id]; g.step {
	case searchSplit:
		s.finish(id, s.cells[g.at], ^s.cells[g.at+1])
	case searchCollect:
		s.finishAmong(id, s.cells[uint64(g.at)-g.count:g.at])
	case searchCount:
		g.narrow(s.cells[g.at:])
		if g.shift == 0 {
			s.finish(id, 0, g.spread)
		}
	}
}

// narrow reduces the range to the buckets that hold the wanted values.
func (g *rankSearch) narrow(counts []uint64) {
	first := uint64(0)
	for ; g.rank >= counts[first]; first++ {
		g.rank -= counts[first]
	}
	last := first
	if g.count = counts[first]; g.both && g.rank+1 == g.count {
		g.step = searchSplit
		last += 1 + uint64(slices.IndexFunc(counts[first+1:], func(n uint64) bool { return n > 0 }))
	}
	g.base, g.spread = g.base+first<<g.shift, min(g.spread, (last+1)<<g.shift-1)-first<<g.shift
}

// finishAmong sets a group's result from the offsets of all values in its range.
func (s *quantileSearch) finishAmong(id uint32, offsets []uint64) {
	g := &s.groups[id]
	lower := nth(offsets, int(g.rank))
	upper := lower
	if g.both {
		upper = slices.Min(offsets[g.rank+1:])
	}
	s.finish(id, lower, upper)
}

// finish sets a group's result from two offsets in its range.
func (s *quantileSearch) finish(id uint32, lower, upper uint64) {
	g := &s.groups[id]
	least := s.a.extreme(s.g, id, 0)
	a, b := exact.Int{g.base + lower - least[0]}, exact.Int{g.base + upper - least[0]}
	a.Add(least)
	b.Add(least)
	_, weight := s.agg.rank(s.g.words(id, s.a.count)[0])
	s.agg.values[id] = s.agg.interpolate(a, b, weight)
	g.step, g.spread = searchDone, 0
}

// nth returns the value that would be at position k if values were sorted. It reorders them so that it is there,
// with no larger value before it and no smaller one after it.
func nth(values []uint64, k int) uint64 {
	const few = 16
	// Sorting takes over if the pivots are poor, which bounds the time for any input.
	for tries := 2 * bits.Len(uint(len(values))); len(values) > few && tries > 0; tries-- {
		a, b, c := values[0], values[len(values)/2], values[len(values)-1]
		pivot := max(min(a, b), min(max(a, b), c))
		less := moveLess(values, pivot)
		if k < less {
			values = values[:less]
			continue
		}
		values, k = values[less:], k-less
		if less > 0 {
			continue
		}
		// The pivot is the smallest value, so only removing its equals makes progress.
		if pivot == ^uint64(0) {
			return pivot
		}
		equal := moveLess(values, pivot+1)
		if k < equal {
			return pivot
		}
		values, k = values[equal:], k-equal
	}
	slices.Sort(values)
	return values[k]
}

// moveLess moves the values below limit to the front, without a branch, and returns their number.
func moveLess(values []uint64, limit uint64) int {
	n := 0
	for i, x := range values {
		values[i], values[n] = values[n], x
		n += int(bit(x < limit))
	}
	return n
}
