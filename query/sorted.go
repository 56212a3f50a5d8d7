package query

import (
	"errors"

	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// TimesSorted reports whether ts never goes back from one record of a snapshot to the
// next: the first record of an interval by number is the first by time then. Sealed
// segments say so in their headers; of the others the times are read.
func TimesSorted(v *stream.Snapshot) (bool, error) {
	first, last := true, int64(0)
	for p, err := range v.Outline(v.First(), v.End()) {
		if errors.Is(err, stream.ErrDropped) {
			continue
		}
		if err != nil {
			return false, err
		}
		h, sealed := p.Header()
		if !sealed {
			if h.MinTime, h.MaxTime, sealed, err = sortedTimes(p); err != nil {
				return false, err
			}
		} else {
			sealed = h.Sorted()
		}
		if !sealed || !first && h.MinTime < last {
			return false, nil
		}
		first, last = false, h.MaxTime
	}
	return true, nil
}

// sortedTimes returns the first and the last time of a part in memory, and whether its
// times are sorted.
func sortedTimes(p stream.Part) (lo, hi int64, sorted bool, err error) {
	g, err := p.Acquire()
	if err != nil {
		return 0, 0, false, err
	}
	defer p.Release()
	ts, err := segment.ColumnOf[int64](g, "ts")
	if err != nil || ts.Len() == 0 {
		return 0, 0, true, err
	}
	for i := 1; i < ts.Len(); i++ {
		if ts.At(i) < ts.At(i-1) {
			return 0, 0, false, nil
		}
	}
	return ts.At(0), ts.At(ts.Len() - 1), true, nil
}
