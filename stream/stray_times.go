package stream

import (
	"errors"
	"math"
	"slices"
	"time"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// A stray time is a ts far in the future among records of the present, as a wrong year gives. It says nothing about the
// records around it. If it counted as the latest time of a dropped range, every range of time would reach that range
// until the year had come. A stream whose later records are in the future too has no stray times: it has its own clock.

// strayMargin is more than any time zone or drift of a clock explains.
const strayMargin = 24 * time.Hour

// isAhead reports whether ts is more than strayMargin after a moment.
func (snap *Snapshot) isAhead(ts int64, of time.Time) bool {
	return ts > timeIn(of.Add(strayMargin), snap.s.Unit())
}

// nextTime returns the ts of the first record from seq on that is not dropped.
func (snap *Snapshot) nextTime(seq Seq) (ts int64, ok bool) {
	for seq < snap.End() {
		record, err := snap.Get(nil, seq)
		if err == nil {
			return schema.Time(record), true
		}
		gap, isDropped := errors.AsType[*DroppedError](err)
		if !isDropped {
			break
		}
		seq = max(seq+1, gap.To)
	}
	return 0, false
}

// timeAround is nextTime, or the ts of the record before seq if none follows.
func (snap *Snapshot) timeAround(seq Seq) (ts int64, ok bool) {
	if ts, ok := snap.nextTime(seq); ok || seq == 0 {
		return ts, ok
	}
	return snap.nextTime(seq - 1)
}

// StrayFrom returns the ts from which the records before end have stray times, or math.MaxInt64 if the stream has its
// own clock.
func (snapshotAPI) StrayFrom(snap *Snapshot, end Seq) int64 {
	now := time.Now()
	next, hasNext := snap.timeAround(end)
	last, _ := snap.timeAround(snap.End())
	if hasNext && snap.isAhead(next, now) && snap.isAhead(last, now) {
		return math.MaxInt64
	}
	return timeIn(now.Add(strayMargin), snap.s.Unit())
}

// storedLatest returns the latest ts that drops.json has for a range, or 0 if it has none. If that is a stray time,
// the time of the next record stands for it.
func (snap *Snapshot) storedLatest(d metafile.Drop) int64 {
	if !snap.isAhead(d.MaxTime, d.At) {
		return d.MaxTime
	}
	next, ok := snap.nextTime(Seq(d.To))
	isOfPresent := ok && !snap.isAhead(next, time.Now())
	if isOfPresent && snap.isAhead(d.MaxTime, timemath.Time(next, snap.s.Unit().PerSecond())) {
		return min(next, timeIn(d.At, snap.s.Unit()))
	}
	return d.MaxTime
}

// withoutStrayTimes returns the drops so far and the segments to drop at a time, with latest times that are not stray.
func (s *Stream) withoutStrayTimes(drops metafile.Drops, chosen []retention.Dropped,
	at time.Time) (metafile.Drops, []retention.Dropped) {
	snap, err := s.Snapshot()
	if err != nil {
		return drops, chosen // readers recognize a stray time too
	}
	defer snap.Close()
	drops.Ranges, chosen = slices.Clone(drops.Ranges), slices.Clone(chosen)
	for i, d := range drops.Ranges {
		drops.Ranges[i].MaxTime = snap.storedLatest(d)
	}
	for i, d := range chosen {
		if !snap.isAhead(d.MaxTime, at) {
			continue
		}
		next, ok := snap.timeAround(Seq(d.End))
		if !ok || snap.isAhead(next, at) {
			continue
		}
		latest, ok := snap.latestOfPresent(Seq(d.First), Seq(d.End), at)
		if !ok {
			latest = next
		}
		chosen[i].MaxTime = latest
	}
	return drops, chosen
}

// latestOfPresent returns the latest ts in [from, to) that is not ahead of now. ok is false if there is none, or if a
// record cannot be read.
func (snap *Snapshot) latestOfPresent(from, to Seq, now time.Time) (latest int64, ok bool) {
	latest = math.MinInt64
	var record []byte
	for seq := from; seq < to; seq++ {
		var err error
		if record, err = snap.Get(record[:0], seq); err != nil {
			return 0, false
		}
		if ts := schema.Time(record); !snap.isAhead(ts, now) {
			latest, ok = max(latest, ts), true
		}
	}
	return latest, ok
}

// HasStrayTime reports whether the record seq is more than a day in the future, while the next one is not.
func (snap *Snapshot) HasStrayTime(seq Seq) bool {
	now := time.Now()
	if ts, ok := snap.nextTime(seq); !ok || !snap.isAhead(ts, now) {
		return false
	}
	next, ok := snap.nextTime(seq + 1)
	return ok && !snap.isAhead(next, now)
}

// FollowsStrayTimes reports whether retention has dropped a gap, and each segment before it has a stray time. A rule of
// age keeps such a segment. The gap would otherwise be at the stream's start, so a read without a range passes it.
func (snap *Snapshot) FollowsStrayTimes(gap *DroppedError) bool {
	i := slices.IndexFunc(snap.v.drops, func(d metafile.Drop) bool {
		return d.From <= uint64(gap.From) && uint64(gap.To) <= d.To
	})
	if i < 0 || len(snap.Tiered()) > 0 {
		return false
	}
	d, isFound := snap.v.drops[i], false
	if !metafile.KindOf(d.Reason).ByRetention() || snap.isAhead(d.MaxTime, d.At) {
		return false
	}
	for _, f := range snap.v.files {
		h := f.Header()
		if h.First >= d.From {
			break
		}
		wasAheadAtSeal := h.SealedAt != 0 && snap.isAhead(h.MaxTime, time.UnixMilli(h.SealedAt))
		if !wasAheadAtSeal && !snap.isAhead(h.MaxTime, d.At) {
			return false
		}
		isFound = true
	}
	return isFound
}
