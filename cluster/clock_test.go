package cluster

import (
	"testing"
	"time"

	"example.com/ledger/cluster/internal/core"
)

// TestClock: a follower's clock rests while its leader is heard, and is right when that falls silent.
func TestClock(t *testing.T) {
	t.Parallel()
	follows, leads, alone := core.Leadership{Leader: 2}, core.Leadership{Leader: 1, Leads: true}, core.Leadership{}
	at := time.Now()
	c := clock{every: time.Second}
	c.hear(at)
	for i, x := range []struct {
		lead core.Leadership
		pass time.Duration
		hear bool
		due  int
		rest time.Duration
	}{
		{lead: follows, pass: 9 * time.Second, due: 9, rest: time.Second},
		{lead: follows, pass: time.Second, due: 1, rest: time.Second},
		{lead: follows, pass: time.Second, hear: true, due: 0, rest: 9 * time.Second},
		{lead: follows, pass: 2 * time.Second, due: 0, rest: 7 * time.Second},
		{lead: follows, pass: time.Hour, due: 1, rest: time.Second}, // it was stopped: an election takes 10
		{lead: follows, pass: time.Second, due: 1, rest: time.Second},
		{lead: follows, pass: time.Second, hear: true, due: 0, rest: 9 * time.Second},
		{lead: follows, pass: 9 * time.Second, due: 9, rest: time.Second},
		{lead: alone, pass: time.Second, due: 1, rest: time.Second},
		{lead: leads, pass: 2 * time.Second, due: 2, rest: 2 * time.Second},
	} {
		at = at.Add(x.pass)
		if x.hear {
			c.hear(at)
		}
		if got := c.due(x.lead, at); got != x.due {
			t.Errorf("step %d: %d ticks, want %d", i, got, x.due)
		}
		if got := c.rest(x.lead, at); got != x.rest {
			t.Errorf("step %d: it rests for %v, want %v", i, got, x.rest)
		}
	}
}
