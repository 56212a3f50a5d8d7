package cluster

import (
	"math"
	"testing"
	"time"
)

func TestPacer(t *testing.T) {
	t.Parallel()
	const chunk, step = 1 << 16, time.Millisecond
	for _, c := range []struct {
		name           string
		every          int // steps between appends
		bytes, uploads float64
	}{
		{"idle", 20, 1 << 20, 100 * chunk * 1000},
		{"small appends", 1, 0, paceBase},
		{"large appends", 1, 1 << 17, paceBase + (1<<17)*1000},
	} {
		var p pacer
		now, free, sent := time.Unix(1, 0), time.Time{}, 0.0
		for i := range 3000 { // one second to settle, and two to measure
			if now = now.Add(step); i%c.every == 0 {
				p.appended(int64(c.bytes))
			}
			for n := 0; n < 100 && !now.Before(free); n++ {
				if free = now.Add(p.delay(now, chunk)); i >= 1000 {
					sent += chunk
				}
			}
		}
		if got := sent / 2; math.Abs(got/c.uploads-1) > 0.01 {
			t.Errorf("%s: %.0f bytes per second, want %.0f", c.name, got, c.uploads)
		}
	}
}
