package query

import (
	"context"
	"errors"
	"math"
	"slices"

	"example.com/ledger/internal/budget"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/kernel"
	"example.com/ledger/internal/parallel"
	"example.com/ledger/stream"
)

// Workers divide a scan in one of two ways.
//
// By parts: each takes the next part, and has its own copy of the state. The copies are merged at the end. This suits
// a small state that does not depend on the order of records.
//
// By keys: each reads all parts in order, and takes only the records whose key has its hash in the worker's keyRange.
// No key is in two states, so they need neither locks nor merging, and each key sees its records in order. The price
// is that every worker tests the condition and hashes the key of every record. This suits large tables, joins and
// positions.
//
// Workers meet errors in another order than a single one, and need more memory. So after an error, work that was
// divided by keys is repeated by one worker, whose outcome counts.

const (
	// rangesMax is where further workers would spend more time on the keys of others than on their own.
	rangesMax = 16
	// selectedPart is the least part of the records that a condition must select for a division by keys to pay.
	selectedPart = 16
	// helperBytes is charged for the scan buffers of each worker but the first.
	helperBytes = 2 << 20
)

// A division says how many workers share a scan. If it has columns, they are the key. Otherwise it is by parts.
type division struct {
	workers int
	cols    []int
}

func (d division) byKeys() bool { return d.workers > 1 && len(d.cols) > 0 }

// A keyRange is one worker's part of a division by keys.
type keyRange struct {
	division
	index  int
	codes  []translation // of each column, if its values are to be hashed as those of another stream; may be nil
	worker parallel.Worker
}

// hashes returns the lowest hash of the range, and the distance to the highest.
func (r *keyRange) hashes() (lowest, spread uint64) {
	size := math.MaxUint64 / uint64(r.workers)
	lowest = size * uint64(r.index)
	if r.index == r.workers-1 {
		return lowest, math.MaxUint64 - lowest
	}
	return lowest, size - 1
}

// rangeMultiplier hashes the sum of a key's words. That is cheaper than the hash of tables, and unrelated to it.
const rangeMultiplier = 0x9e3779b97f4a7c15

// has reports whether the key whose words have this sum is in the range.
func (r *keyRange) has(sum uint64) bool {
	lowest, spread := r.hashes()
	return sum*rangeMultiplier-lowest <= spread
}

// isFirst reports whether a scan counts in the stream's statistics, which must see each part once. r may be nil.
func (r *keyRange) isFirst() bool { return r == nil || r.index == 0 }

// rangeMask returns the mask of the window's records that are in the cursor's range, and for which t holds.
func (c *cursor) rangeMask(t *tree) []uint64 {
	b, r := c.b, c.only
	hashes, mask := sized(&c.hashes, b.n), sized(&c.inRange, kernel.Words(b.n))
	var sums []uint64
	for k, col := range r.cols {
		words := b.values64(col)
		if r.codes != nil && r.codes[k] != nil {
			codes, translated := r.codes[k], sized(&c.translated, b.n)
			for i, code := range words {
				translated[i] = codes.of(code)
			}
			words = translated
		}
		switch {
		case k > 0:
			kernel.Combine('+', hashes, sums, words)
			sums = hashes
		case r.codes != nil: // the next column may need c.translated
			sums = hashes[:copy(hashes, words)]
		default:
			sums = words
		}
	}
	for i, sum := range sums[:len(hashes)] {
		hashes[i] = sum * rangeMultiplier
	}
	lowest, spread := r.hashes()
	kernel.InRange(mask, hashes, lowest, spread)
	if t != always {
		for i, selected := range b.eval(t)[:len(mask)] {
			mask[i] &= selected
		}
	}
	return mask
}

// approach is called before part k is read. The workers of a division by keys reach a part at about the same time,
// and would all verify its checksums. So they take turns to open the parts of the next round.
func (c *cursor) approach(parts []part, k int, cols []int) {
	r := c.only
	if r == nil {
		return
	}
	r.worker.Yield()
	if k == 0 {
		c.openAhead(parts, r.index, cols)
	}
	if k%r.workers == 0 {
		c.openAhead(parts, k+r.workers+r.index, cols)
	}
}

// openAhead opens the columns of part k, if there is one. Whoever reads it meets its errors again.
func (c *cursor) openAhead(parts []part, k int, cols []int) {
	if k >= len(parts) || parts[k].err != nil || !c.enter(&parts[k]) || c.acquire(cols) != nil {
		return
	}
	defer parts[k].Release()
	_ = disk.Guard(c.openPart)
}

// rangesFor returns how many workers should divide by keys the records for which where holds. It is 1 for records in
// a bucket and around gaps, of which a survey knows nothing.
func (q *Query) rangesFor(ctx context.Context, where *tree) int {
	if q.workersMax() == 1 {
		return 1
	}
	read := q.survey(where)
	if read.records < int64(q.share) {
		return 1
	}
	selected := read.estimate(ctx)
	if selected < read.records/selectedPart {
		return 1
	}
	return q.rangesOf(uint64(selected))
}

// rangesKeepOrder reports whether the rows of a range come in the order that they have among all rows. In a merge of
// several snapshots, a record that is out of time order waits for the one before it, which may be in another range.
func (q *Query) rangesKeepOrder() bool {
	for _, v := range q.several {
		if sorted, err := TimesSorted(v); err != nil || !sorted {
			return false
		}
	}
	return true
}

// rangesOf returns how many workers a number of selected records is worth.
func (q *Query) rangesOf(records uint64) int {
	return min(q.workersMax(), 1+int(min(records/uint64(q.share), rangesMax-1)))
}

// affordable returns how many of the wanted workers a budget allows. Their buffers may take a quarter of it.
func affordable(mem *Budget, wanted int) int {
	return int(min(int64(wanted), 1+mem.Limit()/4/helperBytes))
}

// reserveHelpers returns how many of the wanted workers have room for their buffers now. Call releaseHelpers with the
// result.
func reserveHelpers(mem *Budget, wanted int) (workers int) {
	workers = affordable(mem, wanted)
	if workers <= 1 || mem.Reserve(int64(workers-1)*helperBytes) != nil {
		return 1
	}
	return workers
}

func releaseHelpers(mem *Budget, workers int) { budget.Return(mem, int64(workers-1)*helperBytes) }

// inRanges calls scan for each range of a division by keys, with a query of one worker that is limited to it. There
// may be fewer ranges than d has. It returns the results in their order, and reports gaps once.
//
// The ranges never depend on what is free in the budget. A pass over a set calls this for each partition, and a key
// must reach the same worker in all of them.
func inRanges[T any](ctx context.Context, q *Query, mem *Budget, d division,
	scan func(ctx context.Context, one *Query) (T, error)) ([]T, error) {
	d.workers = affordable(mem, d.workers)
	if reserveHelpers(mem, d.workers) < d.workers {
		return nil, errParallel
	}
	defer releaseHelpers(mem, d.workers)
	results, gaps := make([]T, d.workers), make([][]stream.DroppedError, d.workers)
	shared, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	failed := parallel.Each(ctx, d.workers, d.workers, func(w parallel.Worker, i int) (err error) {
		one := *q
		one.workers, one.only = 1, &keyRange{division: d, index: i, worker: w}
		one.missing = func(gap *stream.DroppedError) { gaps[i] = append(gaps[i], *gap) }
		results[i], err = scan(shared, &one)
		if err != nil {
			stop(err)
		}
		return err
	})
	if failed != nil {
		return nil, rangeFailure(ctx, context.Cause(shared))
	}
	if slices.ContainsFunc(gaps, func(seen []stream.DroppedError) bool { return !slices.Equal(seen, gaps[0]) }) {
		return nil, errParallel // retention has run meanwhile
	}
	for i := 0; q.missing != nil && i < len(gaps[0]); i++ {
		q.missing(&gaps[0][i])
	}
	return results, nil
}

// rangeFailure returns the error of a division by keys, given the first one of its workers.
func rangeFailure(ctx context.Context, first error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(first, errUnordered) || errors.Is(first, errSpread) { // one worker would find the same
		return first
	}
	return errParallel
}

// needsOneWorker reports whether work that has failed with several workers must be repeated with one.
func needsOneWorker(err error) bool {
	return errors.Is(err, errParallel) || errors.Is(err, ErrMemory) || errors.Is(err, ErrMemoryBusy)
}
