package framing

import (
	"math/rand/v2"
	"testing"
	"time"
)

// A deadline that is kept is never earlier than asked, and never more than the slack later.
func TestDeadlineStaysWithinSlack(t *testing.T) {
	random := rand.New(rand.NewPCG(51, 1))
	limits := []time.Duration{Patience, time.Second, time.Second, time.Second, time.Minute}
	var d deadline
	var set time.Time
	now, kept := time.Now(), 0
	for range 10_000 {
		now = now.Add(time.Duration(random.Int64N(int64(Patience))))
		limit := limits[random.IntN(len(limits))]
		if d.move(now, limit) {
			set = d.at
		} else {
			kept++
		}
		if left := set.Sub(now); left < limit || left > limit+slackMax {
			t.Fatalf("%v are left of a limit of %v", left, limit)
		}
	}
	if kept == 0 {
		t.Error("the deadline was set every time")
	}
}
