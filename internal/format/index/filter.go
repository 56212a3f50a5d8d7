package index

import "math/bits"

// A Filter says which segments a walk over a snapshot skips without reading them.
type Filter struct {
	First, Last int64   // the inclusive range of ts
	Lookup      *Lookup // may be nil
	Passed      *int    // counts the skipped segments; may be nil
	Uncounted   bool    // the skipped segments do not count in the snapshot's statistics

	// Unsealed, if not nil, leaves out blocks of a segment in memory that cannot match. The rest comes in pieces.
	Unsealed *Match
}

// Excludes reports whether a segment with these times has no ts in the filter's range.
func (f *Filter) Excludes(minTime, maxTime int64) bool { return minTime > f.Last || maxTime < f.First }

// A Bounded is a segment that may know the min and max of a field.
type Bounded interface {
	Bounds(field int) (lo, hi int64, ok bool)
}

// LacksBits reports whether a segment's min and max for field prove that no value has any bit of mask set.
func LacksBits[S Bounded](segment S, field int, mask int64) bool {
	lo, hi, ok := segment.Bounds(field)
	below := bits.TrailingZeros64(uint64(mask))
	return ok && lo>>below == hi>>below && lo&mask == 0
}
