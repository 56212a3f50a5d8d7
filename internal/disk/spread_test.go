package disk

import (
	"testing"
	"time"
)

// A worker whose sleeps end at whole milliseconds gets the promised rate.
func TestSpreadingFollowsAppends(t *testing.T) {
	for _, perSecond := range []float64{1e6, 100e6, 250e6} {
		var s spreader
		if wait := s.reserve(time.Millisecond, 1<<30) + s.reserve(time.Millisecond, 1); wait != 0 {
			t.Fatalf("work waits %v without appends", wait)
		}
		var written float64
		var wakes time.Duration
		const end = 2 * time.Second
		for now := time.Millisecond; now <= end; now += time.Millisecond {
			s.appended(now, int64(perSecond/1000))
			for pieces := 0; now > time.Second && now >= wakes && pieces < 1000; pieces++ {
				wakes = now + s.reserve(now, spreadBytes)
				written += spreadBytes
			}
		}
		want := max(spreadRateMin, spreadFactor*perSecond)
		if written < 0.95*want || written > 1.05*want {
			t.Errorf("appends of %g bytes per second allow %g, want %g", perSecond, written, want)
		}
		s.appended(end+time.Millisecond, bulkRate)
		if s.spreads(end + foregroundLasts) {
			t.Error("spreading continues under a bulk load")
		}
	}
}
