package query

import (
	"fmt"
	"math"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Session keeps the records of a part of each day: from open on, up to closing, times
// on the clock of a zone (nil is UTC). A closing before open is one of the next day.
// With Interval.Offset as open, intervals begin with the session.
func (q *Query) Session(open, closing time.Duration, zone *time.Location) *Query {
	if open < 0 || open >= day || closing < 0 || closing > day || open == closing {
		q.fail("a session from %v to %v", open, closing)
	}
	q.session = &session{open, closing, zone}
	return q
}

type session struct {
	open, closing time.Duration
	zone          *time.Location
}

// sessionsMax bounds the days of a stream's times: more are a mistake in one of them.
const sessionsMax = 200_000

// tree returns the condition that a time of the snapshots is in a session.
func (s *session) tree(all []*stream.Snapshot) (*tree, error) {
	lo, hi, err := timesOf(all)
	if err != nil || lo > hi {
		return always, err
	}
	opens, err := newIntervals(Interval{Length: day, Zone: s.zone, Offset: s.open}, all[0].Schema().Unit())
	if err != nil {
		return nil, err
	}
	closes, err := newIntervals(Interval{Length: day, Zone: s.zone, Offset: s.closing % day}, all[0].Schema().Unit())
	if err != nil {
		return nil, err
	}
	opens.daily(s.zone)
	closes.daily(s.zone)
	next := int64(0)
	if s.closing < s.open || s.closing == day {
		next = 1
	}
	first, last := opens.period(lo)-1, opens.period(hi)
	if last-first > sessionsMax {
		return nil, fmt.Errorf("%w: the records' times span %d days, more than %d: choose a range of times", ErrTooMany, last-first, sessionsMax)
	}
	var in set
	for p := first; p <= last; p++ {
		if from, to := opens.begin(p), closes.begin(p+next); from < to {
			in = append(in, span{order(uint64(from), true), order(uint64(to-1), true)})
		}
	}
	return leaf(colTime, schema.I64, set(nil).or(in)), nil
}

// daily makes the calendar's days of intervals that may have been of one length.
func (c *intervals) daily(zone *time.Location) {
	if c.every, c.shift, c.def.Zone = 0, 0, zone; zone == nil {
		c.def.Zone = time.UTC
	}
}

// timesOf returns the smallest and the largest time of the snapshots' records.
func timesOf(all []*stream.Snapshot) (lo, hi int64, err error) {
	lo, hi = math.MaxInt64, math.MinInt64
	for _, v := range all {
		segments, err := v.Segments()
		if err != nil {
			return lo, hi, err
		}
		tiered, err := v.TieredTotals()
		if err != nil {
			return lo, hi, err
		}
		base, err := v.Base()
		if err != nil {
			return lo, hi, err
		}
		segments = append(segments, stream.SegmentInfo{Count: base.Records, MinTime: base.MinTime, MaxTime: base.MaxTime})
		cold := stream.SegmentInfo{Count: tiered.Records, MinTime: tiered.MinTime, MaxTime: tiered.MaxTime}
		for _, s := range append(segments, cold) {
			if s.Count > 0 {
				lo, hi = min(lo, s.MinTime), max(hi, s.MaxTime)
			}
		}
	}
	return lo, hi, nil
}
