package query

import (
	"math"
	"slices"
	"sort"

	"example.com/ledger/internal/budget"
)

// A timeline finds the records that are stored newest first, and tells them from those that are only late.
type timeline struct {
	mem              *Budget
	minute           uint64 // in the stream's unit
	earliest, latest int64
	last             int64
	unsorted         bool
	back, longBack   int // steps back in all snapshots, and those of more than a minute
	courses          []course
}

// A course is how time runs in one snapshot.
type course struct {
	count   int64 // records so far
	last    int64
	balance int // steps forward minus steps back
	recent  int // the same, but never below -recentSteps

	// Of the records since the last step forward.
	from           int64
	back, longBack int

	falling []stretch
}

// A stretch is a range of a snapshot's records, counted from 0, that seems to be stored newest first.
type stretch struct {
	from, to int64
	certain  bool // even if time mostly runs forward
}

const (
	// Late records rarely make so many consecutive steps back, or so many of more than a minute.
	certainSteps, certainLongSteps = 8, 2
	// After so many steps forward, earlier steps back no longer make a late record suspect.
	recentSteps = 3
)

func (q *Query) newTimeline() *timeline {
	return &timeline{mem: q.budget, minute: uint64(60 * q.s.Unit().PerSecond()), earliest: math.MaxInt64,
		latest: math.MinInt64, last: math.MinInt64, courses: make([]course, len(q.snapshots()))}
}

func (t *timeline) observe(r *Rows, times []int64) error {
	for i, ts := range times {
		t.earliest, t.latest = min(t.earliest, ts), max(t.latest, ts)
		t.unsorted, t.last = t.unsorted || ts < t.last, ts
		c := &t.courses[r.Stream(i)]
		switch {
		case c.count == 0:
		case ts > c.last:
			if c.back > 0 {
				if err := t.endStretch(c); err != nil {
					return err
				}
			}
			c.from, c.balance, c.recent = c.count, c.balance+1, c.recent+1
		case ts < c.last:
			t.back, c.back, c.balance, c.recent = t.back+1, c.back+1, c.balance-1, max(c.recent-1, -recentSteps)
			if uint64(c.last-ts) > t.minute {
				t.longBack, c.longBack = t.longBack+1, c.longBack+1
			}
		}
		c.last, c.count = ts, c.count+1
	}
	return nil
}

// endStretch judges the records since the last step forward.
func (t *timeline) endStretch(c *course) (err error) {
	s := stretch{c.from, c.count, c.back >= certainSteps || c.longBack >= certainLongSteps}
	if c.back > 0 && (s.certain || c.recent < 0) {
		if c.falling, err = budget.Grow(t.mem, c.falling, 1); err == nil {
			c.falling = append(c.falling, s)
		}
	}
	c.back, c.longBack = 0, 0
	return err
}

// end settles the stretches after the last record. A snapshot with only one time follows the others.
func (t *timeline) end() error {
	balance := 0
	for i := range t.courses {
		balance += t.courses[i].balance
	}
	for i := range t.courses {
		c := &t.courses[i]
		if err := t.endStretch(c); err != nil {
			return err
		}
		if oneTime := c.from == 0 && c.balance == 0; oneTime && balance < 0 {
			c.falling = []stretch{{to: c.count}}
		} else if c.balance >= 0 {
			c.falling = slices.DeleteFunc(c.falling, func(s stretch) bool { return !s.certain })
		}
	}
	return nil
}

// doubtful reports whether a single short step back is all the evidence. It may be a late record, so it
// says nothing about other positions than its own.
func (t *timeline) doubtful() bool { return t.back == 1 && t.longBack == 0 }

// anyFalling reports whether some records are stored newest first.
func (t *timeline) anyFalling() bool {
	return slices.ContainsFunc(t.courses, func(c course) bool { return len(c.falling) > 0 })
}

// replay returns a function to call with the snapshot of each record in another pass. It reports whether
// the record is stored newest first.
func (t *timeline) replay() func(snapshot int) bool {
	counts := make([]int64, len(t.courses))
	return func(snapshot int) bool {
		n, falling := counts[snapshot], t.courses[snapshot].falling
		counts[snapshot]++
		i := sort.Search(len(falling), func(i int) bool { return falling[i].to > n })
		return i < len(falling) && falling[i].from <= n
	}
}
