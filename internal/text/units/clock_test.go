package units

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"example.com/ledger/schema"
)

func TestClockMatchesPackageTime(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for unit, fraction := range map[schema.Unit]string{
		schema.Nanosecond: "000000000", schema.Microsecond: "000000", schema.Millisecond: "000",
	} {
		clock, per := NewClock(unit), unit.PerSecond()
		times := []int64{0, -1, per - 1, per, secondsPerDay*per - 1, secondsPerDay * per}
		for i := range 2000 {
			times = append(times, times[len(times)-1]+(random.Int64N(2e7*per)-1e7*per)>>(i%40))
		}
		if unit == schema.Nanosecond {
			times = append(times, math.MinInt64, math.MaxInt64, math.MinInt64+1, math.MinInt64, math.MaxInt64-1)
		}
		for _, ts := range times {
			want := time.Unix(ts/per, ts%per*(1e9/per)).UTC().Format("2006-01-02T15:04:05." + fraction + "Z")
			if got := string(clock.Append(nil, ts)); got != want {
				t.Fatalf("%d%v: got %s, want %s", ts, unit, got, want)
			}
		}
	}
}
