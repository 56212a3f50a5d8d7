package query

import (
	"fmt"
	"math"
	"sort"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/exact"
)

// scan adds the records of a part to the groups. It reports whether it had to read
// values.
func (w *worker) scan(pt *part) (read bool, err error) {
	if !w.enter(pt) {
		return false, nil
	}
	if w.p.skipsByRank() && w.p.ranking.excludes(&w.cursor) {
		return false, nil
	}
	if w.p.width == 0 && w.collector == nil && !w.p.general && w.left == always && pt.whole() {
		if done, err := w.fromBounds(); done || err != nil {
			return false, err
		}
	}
	if err := w.acquire(w.p.cols); err != nil {
		return false, err
	}
	defer pt.Release()
	return true, disk.Guard(w.scanOpen)
}

// fromBounds answers for a complete part from its header and footer, if
// that is enough.
func (w *worker) fromBounds() (bool, error) {
	slots := append(w.slots[:0], w.p.init...)
	if len(w.stepsLeft(slots)) > 0 {
		return false, nil
	}
	slots[0] = exact.Of(int64(w.part.Len()))
	return true, w.groups.add(nil, slots)
}

// stepsLeft sets the extremes that a whole part's bounds give, and returns the other steps.
func (w *worker) stepsLeft(slots []exact.Int) []step {
	w.steps = w.steps[:0]
	for _, s := range w.p.steps {
		z, ok := span{}, s.op == stepMinMax
		if ok {
			z, ok = w.known(s.a)
		}
		if !ok {
			w.steps = append(w.steps, s)
			continue
		}
		if s.x >= 0 {
			slots[s.x][0] = z.lo
		}
		if s.y >= 0 {
			slots[s.y][0] = z.hi
		}
	}
	return w.steps
}

// scanRecords opens the acquired part and adds its records.
func (w *worker) scanRecords() error {
	if err := w.open(); err != nil {
		return err
	}
	var err error
	switch {
	case w.lo == w.hi:
	case w.collector != nil:
		w.collector.collect()
	case w.p.cut != nil:
		err = w.intervals(w.lo, w.hi, w.left, w.part.sorted())
	case len(w.p.keys) > 0 || w.p.general:
		err = w.direct.add(w.lo, w.hi, w.left, 0)
	default:
		err = w.single(w.lo, w.hi, w.left, nil)
	}
	if err == nil && w.b.over {
		err = fmt.Errorf("%w: the sum of two prices is more than 64 bits hold", ErrInvalid)
	}
	return err
}

// single adds the records of [lo, hi) to one group.
func (w *worker) single(lo, hi int, t *tree, key []uint64) error {
	slots, steps := append(w.slots[:0], w.p.init...), w.p.steps
	if t == always && w.part.whole() && hi-lo == w.part.Len() {
		steps = w.stepsLeft(slots)
	}
	if err := w.plain(lo, hi, t, steps, slots); err != nil {
		return err
	}
	if slots[0] == (exact.Int{}) {
		return nil
	}
	return w.groups.add(key, slots)
}

// shortRun is the number of records of one interval below which it is cheaper to
// find the group of each record than to aggregate the run at once.
const shortRun = 256

// intervals cuts [lo, hi) into runs of records in one interval of time.
func (w *worker) intervals(lo, hi int, t *tree, sorted bool) error {
	for lo < hi {
		end, n := w.run(lo, hi, sorted)
		if end-lo < shortRun && end < hi {
			end = min(w.b.windowEnd(lo, hi), lo+4*shortRun) // longer runs may follow
			if err := w.hash.add(lo, end, t, true, 0); err != nil {
				return err
			}
			lo = end
			continue
		}
		var err error
		if len(w.p.keys) > 0 || w.p.general {
			err = w.direct.add(lo, end, t, n)
		} else {
			w.key[0] = uint64(n)
			err = w.single(lo, end, t, w.key)
		}
		if err != nil {
			return err
		}
		lo = end
	}
	return nil
}

// run returns the interval of record lo, and the end of the records
// that follow it there.
func (w *worker) run(lo, hi int, sorted bool) (end int, n int64) {
	b, cut := w.b, w.p.cut
	n = cut.number(int64(b.at(colTime, lo)))
	from, to := cut.bounds(n)
	in := func(i int) bool { ts := int64(b.at(colTime, i)); return ts >= from && ts <= to }
	if !sorted {
		end = lo + 1
		if ts := b.direct64(colTime); ts != nil {
			width := uint64(to - from)
			for _, t := range ts[end:hi] {
				if t-uint64(from) > width {
					break
				}
				end++
			}
			return end, n
		}
		for end < hi && in(end) {
			end = max(end+1, b.blockWithin(colTime, end, hi, span{order(uint64(from), true), order(uint64(to), true)}))
		}
		return end, n
	}
	end = min(lo+shortRun, hi)
	if end < hi && in(end) {
		if to == math.MaxInt64 {
			return hi, n
		}
		return w.byTime(end, hi, order(uint64(to+1), true)), n
	}
	return lo + 1 + sort.Search(end-lo-1, func(i int) bool { return !in(lo + 1 + i) }), n
}

// floorDiv returns the number of the interval that has ts.
func floorDiv(ts, every int64) int64 {
	n := ts / every
	if ts%every < 0 {
		n--
	}
	return n
}

// intervalBounds returns the first and the last time of an interval, cut off at
// what a time can be.
func intervalBounds(n, every int64) (from, to int64) {
	from, to = n*every, n*every+(every-1)
	if n < 0 && from > 0 { // n is the floor of a time, so only the lowest can pass the end
		from = math.MinInt64
	}
	if n >= 0 && to < 0 {
		to = math.MaxInt64
	}
	return from, to
}
