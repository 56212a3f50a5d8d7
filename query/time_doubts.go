package query

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// CheckTimes refuses a comparison of ts in p with a number that falls into 1970, and returns a note for each date
// that is easily misread.
func CheckTimes(ctx context.Context, p Pred, snapshots []*stream.Snapshot) (notes []string, err error) {
	notes, err = p.node().checkTimes(ctx, snapshots)
	return slices.Compact(notes), err
}

func (n *node) checkTimes(ctx context.Context, snapshots []*stream.Snapshot) (notes []string, _ error) {
	const notesMax = 4 // a generated condition can have thousands of terms
	for _, kid := range n.kids {
		own, err := kid.checkTimes(ctx, snapshots)
		if err != nil {
			return nil, err
		}
		if len(notes) < notesMax {
			notes = append(notes, own...)
		}
	}
	if len(n.vals) == 0 {
		return notes, nil
	}
	c, err := lookupAny(snapshots[0].Schema(), n.field, 0)
	if err != nil || c.unit == 0 {
		return nil, nil
	}
	last := n.vals[len(n.vals)-1]
	date, _, isWholeDay := strings.Cut(inFull(last.text, c.unit), dayStart)
	isWholeDay = isWholeDay && !strings.Contains(last.text, dayStart+"0")
	if day, err := time.Parse(time.DateOnly, date); err == nil && isWholeDay {
		next := day.AddDate(0, 0, 1).Format(time.DateOnly)
		const midnight = "%[1]s means its midnight, not the whole day; "
		switch n.op {
		case opEq, opNe, opIn:
			return []string{fmt.Sprintf(midnight+"the day is %[2]s >= %[1]s && %[2]s < %[3]s", date, n.field, next)}, nil
		case opLe, opBetween:
			return []string{fmt.Sprintf(midnight+"to include the day, write %[2]s < %[3]s", date, n.field, next)}, nil
		}
	}
	from, _ := n.vals[0].bind(c) // the query reports an error
	to, _ := last.bind(c)
	if from.out != 0 || to.out != 0 {
		return nil, nil
	}
	if n.op == opBetween && from.order > to.order {
		return []string{"the range of " + n.field + " is empty; write the earlier time first"}, nil
	}
	ts, year := int64(order(from.order, true)), yearSeconds*c.unit.PerSecond()
	isNear1970 := c.id == colTime && ts != 0 && ts > -year && ts < year
	if isNear1970 && areAllAfter(ctx, snapshots, year) {
		return nil, fmt.Errorf("%w: %s", ErrInvalid, explain1970(ts, c.unit))
	}
	return nil, nil
}

// areAllAfter reports whether there are records, and none is before a time.
func areAllAfter(ctx context.Context, snapshots []*stream.Snapshot, ts int64) bool {
	for _, v := range snapshots {
		// Headers decide for sealed segments, because a check must not wait for a bucket.
		for p, err := range streamAPI.Snapshots().PartsWhere(v, v.Oldest(), v.End(),
			index.Filter{First: math.MinInt64, Last: ts - 1}, nil) {
			if err != nil {
				return false
			}
			if h, isSealed := p.Header(); isSealed && h.MinTime < ts {
				return false
			}
		}
	}
	for _, _ = range From(snapshots...).Where(Lt("ts", ts)).Limit(1).Rows(ctx, "ts") { // an error is no ground for a doubt
		return false
	}
	return slices.ContainsFunc(snapshots, func(v *stream.Snapshot) bool { return v.End() > v.Oldest() })
}

// explain1970 guesses what a time at the start of 1970 was meant to be.
func explain1970(ts int64, u schema.Unit) string {
	const reason = "counts from the start of 1970, long before the first record"
	for _, layout := range []string{"20060102", "2006", "200601021504", "20060102150405"} {
		t, err := time.Parse(layout, strconv.FormatInt(ts, 10))
		if err == nil && t.Unix() > centuryBegin && t.Unix() < centuryEnd {
			spelled := strings.TrimSuffix(t.Format(time.RFC3339), "T00:00:00Z")
			return fmt.Sprintf("the time %d %s; for a date, write %s", ts, reason, spelled)
		}
	}
	count := fmt.Sprintf("%d%s", ts, u)
	if ts%u.PerSecond() == 0 {
		count = fmt.Sprintf("%ds", ts/u.PerSecond())
	}
	return fmt.Sprintf("the time %s %s; for an age, write now-%s", count, reason, strings.TrimPrefix(count, "-"))
}
