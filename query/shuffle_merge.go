package query

import (
	"cmp"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel"
)

// A runMerger merges runs of ascending times. It packs each time with its position into one word, so that a step of
// the merge needs no branch.
type runMerger struct {
	words []uint64
	ends  []int
}

// merge sets order to the positions of the times, from the earliest on. Equal times keep their order. ends are those of
// the runs.
func (m *runMerger) merge(mem *Budget, order []uint32, times []uint64, ends []int) (err error) {
	n := len(times)
	if m.words, err = budget.Move(mem, m.words, 2*n); err != nil {
		return err
	}
	earliest, latest := kernel.MinMax(times, true)
	low := bits.Len(uint(n)) & 63
	dropped := max(0, bits.Len64(latest-earliest)+low-64) & 63
	items, spare := m.words[:n], m.words[n:2*n]
	for i, ts := range times {
		items[i] = (ts-earliest)>>dropped<<low | uint64(i)
	}
	m.ends = slices.Compact(append(append(m.ends[:0], 0), ends...))
	for width, runs := 1, len(m.ends)-1; width < runs; width *= 2 {
		for i := 0; i < runs; i += 2 * width {
			from, middle, to := m.ends[i], m.ends[min(runs, i+width)], m.ends[min(runs, i+2*width)]
			mergeHalves(spare[from:to], items[from:to], middle-from)
		}
		items, spare = spare, items
	}
	for i, item := range items {
		order[i] = uint32(item & (1<<low - 1))
	}
	byTime := func(a, b uint32) int { return cmp.Compare(int64(times[a]), int64(times[b])) }
	for from, to := 0, 0; dropped > 0 && from < n; from = to { // times that differ only in the dropped bits
		for to < n && items[to]>>low == items[from]>>low {
			to++
		}
		if to-from > 1 {
			slices.SortStableFunc(order[from:to], byTime)
		}
	}
	return nil
}

// mergeHalves merges the different, ascending items before and after middle. It works from both ends, because each
// step has to wait for the one before it.
func mergeHalves(out, items []uint64, middle int) {
	a, lastA, b, lastB := 0, middle-1, middle, len(items)-1
	out = out[:len(items)]
	for a <= lastA && b <= lastB {
		x, y := items[a], items[b]
		out[a+b-middle] = min(x, y)
		step := int(bit(x < y))
		a, b = a+step, b+1-step

		x, y = items[lastA], items[lastB]
		out[lastA+lastB+1-middle] = max(x, y)
		step = int(bit(x > y))
		lastA, lastB = lastA-step, lastB-1+step
	}
	copy(out[a+b-middle:], items[a:lastA+1])
	copy(out[a+b-middle:], items[b:lastB+1])
}
