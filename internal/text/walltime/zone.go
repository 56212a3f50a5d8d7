package walltime

import (
	"fmt"
	"math"
	"time"
)

// A zone turns what its clocks show into times.
type zone struct {
	loc  *time.Location
	fold Fold

	// Clocks that show seconds in [from, to) are east seconds ahead of UTC, and show
	// each of them once.
	from, to, east int64

	// The hour that is shown twice, where rows are in it.
	change int64 // the instant at which it begins again; 0 if no row was in one
	put    int64 // what clocks showed at that instant, before they were put back
	last   int64 // what the clock showed in the row before
	again  bool  // it has begun again
	before int64 // the time of the row before that hour
	newest int64 // the time of the row before
}

func newZone(loc *time.Location, fold Fold) zone {
	if loc == nil {
		loc = time.UTC
	}
	z := zone{loc: loc, fold: fold, before: math.MinInt64, newest: math.MinInt64}
	if loc == time.UTC {
		z.from, z.to = math.MinInt64, math.MaxInt64
	}
	return z
}

// wallMargin is more than any clock was ever put forward or back, in seconds, and more
// than any is away from UTC.
const wallMargin = 26 * 3600

// utc returns the time, in seconds since 1970, at which a clock shows that many
// seconds since 1970.
func (z *zone) utc(shown int64) (int64, error) {
	if z.steady(shown) {
		z.newest = shown - z.east
		return z.newest, nil
	}
	var found []int64
	for _, near := range []int64{shown - wallMargin, shown, shown + wallMargin} {
		_, east := time.Unix(near, 0).In(z.loc).Zone()
		at := shown - int64(east)
		if _, there := time.Unix(at, 0).In(z.loc).Zone(); there == east && (len(found) == 0 ||
			found[len(found)-1] != at) {
			found = append(found, at)
		}
	}
	switch len(found) {
	case 0:
		return 0, fmt.Errorf("no clock of %s showed %s: it was put forward", z.loc,
			time.Unix(shown, 0).UTC().Format(time.DateTime))
	case 1:
		if err := z.leave(found[0]); err != nil {
			return 0, err
		}
		z.remember(found[0], shown)
		z.newest = found[0]
		return found[0], nil
	}
	return z.twice(shown, min(found[0], found[1]), max(found[0], found[1]))
}

// steady reports whether clocks that show these seconds are known to be z.east ahead of UTC.
func (z *zone) steady(shown int64) bool { return shown >= z.from && shown < z.to && z.change == 0 }

// dayStart returns the first instant of the day that starts at midnight. Clocks may skip midnight, or
// show it twice.
func (z *zone) dayStart(midnight int64) (int64, error) {
	if z.steady(midnight) {
		return midnight - z.east, nil
	}
	for t := time.Unix(midnight-wallMargin, 0).In(z.loc); ; {
		_, east := t.Zone()
		at := max(midnight-int64(east), t.Unix())
		if _, t = t.ZoneBounds(); !t.IsZero() && at >= t.Unix() {
			continue
		}
		if at+int64(east) >= midnight+86400 {
			return 0, fmt.Errorf("%s skipped the day %s", z.loc, time.Unix(midnight, 0).UTC().Format(time.DateOnly))
		}
		return at, nil
	}
}

// remember notes for how long clocks go on as they do at a time.
func (z *zone) remember(at, shown int64) {
	begin, end := time.Unix(at, 0).In(z.loc).ZoneBounds()
	z.east = shown - at
	z.from, z.to = math.MinInt64, math.MaxInt64
	if !begin.IsZero() {
		z.from = begin.Unix() + wallMargin + z.east
	}
	if !end.IsZero() {
		z.to = end.Unix() - wallMargin + z.east
	}
}

// twice decides between the two times at which a clock shows the same. Rows in order
// go back once: when the hour begins again.
func (z *zone) twice(shown, earlier, later int64) (int64, error) {
	if z.fold == FoldRefuse {
		return 0, fmt.Errorf("%w: %s has %s twice; choose with --fold earlier or later", ErrOrder, z.loc,
			time.Unix(shown, 0).UTC().Format(time.DateTime))
	}
	if z.fold != FoldByOrder {
		return map[Fold]int64{FoldEarlier: earlier, FoldLater: later}[z.fold], nil
	}
	_, end := time.Unix(earlier, 0).In(z.loc).ZoneBounds()
	if change := end.Unix(); change != z.change {
		if err := z.end(); err != nil {
			return 0, err
		}
		z.change, z.put, z.last, z.again, z.before = change, change+shown-earlier, shown, false, z.newest
	}
	if shown < z.last {
		if z.again {
			return 0, z.unordered("the rows are not in order")
		}
		z.again = true
	}
	z.last = shown
	if earlier < z.before && !z.again {
		return 0, z.unordered("the rows are not in order")
	}
	z.newest = earlier
	if z.again {
		z.newest = later
	}
	return z.newest, nil
}

// leave ends an hour that was shown twice with the time of the row after it.
func (z *zone) leave(at int64) error {
	if z.change == 0 {
		return nil
	}
	if at < z.newest {
		return z.unordered("the rows are not in order")
	}
	return z.end()
}

// end checks that the rows showed which of two hours they are in.
func (z *zone) end() error {
	if z.change != 0 && !z.again {
		return z.unordered("the rows have it once")
	}
	z.change = 0
	return nil
}

func (z *zone) unordered(why string) error {
	return fmt.Errorf("%w: clocks of %s that showed %s were put back, and %s; --fold earlier or later decides which of the two is meant",
		ErrOrder, z.loc, time.Unix(z.put, 0).UTC().Format("2006-01-02 15:04"), why)
}
