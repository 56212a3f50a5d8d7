package stream

import (
	"math"
	"time"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/schema"
)

// stampMore does for a batch what most streams need not: it zeroes padding that is in
// several words, and gives the records the time of their append. Under mu.
func (s *Stream) stampMore(recs []byte) {
	if s.view.scattered {
		s.view.schema.ClearPadding(recs)
	}
	if !s.info.AppendTime {
		return
	}
	s.newestTime = max(s.newestTime, timeIn(s.now(), s.view.schema.Unit()))
	for ; len(recs) >= s.view.width; recs = recs[s.view.width:] {
		schema.PutTime(recs, s.newestTime)
	}
}

// summedFrom is where the bytes of a record begin by which a numbered batch is known
// again: what the engine stamps is not among them.
func (s *Stream) summedFrom() int {
	if s.view.appendTime {
		return 16
	}
	return 8
}

// dropTimeLocked is when records are dropped now. Where the engine stamps ts that isn't
// before theirs, whatever the clock says: takeUpTime may have nothing else to go by.
func (s *Stream) dropTimeLocked() time.Time {
	now, unit := s.now().UTC(), s.schema.Unit()
	if !s.info.AppendTime || timeIn(now, unit) >= s.newestTime {
		return now
	}
	return timemath.Time(s.newestTime, unit.PerSecond())
}

// takeUpTime finds the time below which no record may be stamped: the largest one that
// was given, or, where retention has taken the record that had it, when it did. The
// stream has been recovered, and nobody else uses it yet.
func (s *Stream) takeUpTime() {
	if s.newestTime = math.MinInt64; !s.info.AppendTime {
		return
	}
	unit := s.schema.Unit()
	for _, f := range s.versions.files() {
		if h := f.Header(); h.Count > 0 {
			s.newestTime = max(s.newestTime, h.MaxTime)
		}
	}
	for _, m := range s.live {
		for i := range m.n {
			s.newestTime = max(s.newestTime, schema.Time(m.rows[i*s.width:]))
		}
	}
	for _, d := range s.drops.Ranges {
		s.newestTime = max(s.newestTime, timeIn(d.At, unit))
	}
}

// timeIn returns a time as ts of that unit holds it.
func timeIn(t time.Time, u schema.Unit) int64 {
	return timemath.Floor(t, u.PerSecond())
}
