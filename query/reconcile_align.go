package query

import (
	"cmp"
	"context"
	"slices"

	"example.com/ledger/internal/base/parallel"
)

// alignedRun is the number of equal records in a row that shows two streams to be aligned.
const alignedRun = 16

// A tupleReader has the tuples of one side that were read and not yet counted.
type tupleReader struct {
	*reconcileSide
	next func() (*Rows, error, bool)
}

func (r tupleReader) len() int { return len(r.tuples[0]) }

func (r tupleReader) skip(n int) {
	for i := range r.tuples {
		r.tuples[i] = r.tuples[i][n:]
	}
	r.records += int64(n)
}

// fill leaves the reader empty only at the end of the stream.
func (r tupleReader) fill() error {
	if r.len() > 0 {
		return nil
	}
	rows, err, ok := r.next()
	if err == nil && ok {
		r.load(rows)
	}
	return r.failure(err)
}

// commonPrefix returns the number of leading tuples that are equal.
func (r tupleReader) commonPrefix(o tupleReader) (n int) {
	for limit := min(r.len(), o.len()); n < limit; {
		end := min(limit, 2*n+alignedRun)
		for c, column := range r.tuples {
			other := o.tuples[c][n:end]
			for i, word := range column[n:end] {
				if word != other[i] {
					end, limit = n+i, n+i
					break
				}
			}
		}
		n = end
	}
	return n
}

// distance returns the position of o's first tuple in r, or 0 if it is not there.
func (r tupleReader) distance(o tupleReader) int {
	// IDs tend to share their first words, so the search goes by a word that varies.
	varying := max(0, slices.IndexFunc(r.tuples, func(words []uint64) bool { return words[0] != words[len(words)-1] }))
	wanted := o.tuples[varying][0]
	for i, word := range r.tuples[varying] {
		if word == wanted &&
			slices.EqualFunc(r.tuples, o.tuples, func(a, b []uint64) bool { return a[i] == b[0] }) {
			return i
		}
	}
	return 0
}

// balance is the first pass. It reads the streams in step, so that most counts soon return to 0.
// Runs that are equal on both sides would cancel out, so they are not counted at all.
func (c *reconciler) balance(ctx context.Context) error {
	nextLeft, stopLeft := parallel.Pull(c.left.rows(ctx, c.left.q))
	defer stopLeft()
	nextRight, stopRight := parallel.Pull(c.right.rows(ctx, c.right.q))
	defer stopRight()
	left, right := tupleReader{c.left, nextLeft}, tupleReader{c.right, nextRight}
	for step := 1; ; {
		if err := cmp.Or(left.fill(), right.fill()); err != nil {
			return err
		}
		a, b := left.len(), right.len()
		if a+b == 0 {
			return nil
		}
		if equal := left.commonPrefix(right); equal > 0 && equal >= min(alignedRun, a, b) {
			left.skip(equal)
			right.skip(equal)
			step = max(1, step>>(equal/alignedRun))
			continue
		}
		if a > 0 && b > 0 {
			a, b = realign(left, right, min(step, a, b))
			step = min(2*step, rowsWindow)
		}
		if err := c.count(left, a); err != nil {
			return err
		}
		if err := c.count(right, b); err != nil {
			return err
		}
	}
}

// realign returns how many tuples to count on each side: up to step on both, and more on the side
// that seems to have additional records.
func realign(left, right tupleReader, step int) (a, b int) {
	switch a, b = left.distance(right), right.distance(left); {
	case a > 0 && (b == 0 || a <= b):
		step = min(step, left.len()-a)
		return a + step, step
	case b > 0:
		step = min(step, right.len()-b)
		return step, b + step
	}
	return step, step
}
