package query

import (
	"math/bits"
	"slices"
)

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
