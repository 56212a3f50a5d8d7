package server

import (
	"context"
	"errors"
	"testing"
)

// TestJobs: a principal has two scans at a time, others pass it, and a long queue
// refuses more.
func TestJobs(t *testing.T) {
	j := newJobs(8)
	hold := func(who string) func() {
		t.Helper()
		workers, release, err := j.acquire(t.Context(), who, false)
		if err != nil || workers < 1 {
			t.Fatalf("%s: %d workers, %v", who, workers, err)
		}
		return release
	}
	first, second := hold("a"), hold("a")
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := j.acquire(ended, "a", false); !errors.Is(err, context.Canceled) {
		t.Fatalf("a third scan: %v, want to wait", err)
	}
	hold("b")()
	first()
	hold("a")()
	second()
	if j.busy != 0 || len(j.by) != 0 || len(j.waiting) != 0 {
		t.Fatalf("left: %d workers, %v, %d waiting", j.busy, j.by, len(j.waiting))
	}
	j.by["c"], j.by["d"] = jobsByPrincipal, jobsByPrincipal
	for range jobsWaiting {
		j.waiting = append(j.waiting, &waiter{who: "c"}, &waiter{who: "d", running: true})
	}
	hold("b")()
	if _, _, err := j.acquire(ended, "d", false); !errors.Is(err, context.Canceled) {
		t.Fatalf("behind followers: %v, want to wait", err)
	}
	if _, _, err := j.acquire(t.Context(), "c", false); err != ErrScanQueue {
		t.Fatalf("beyond the queue: %v", err)
	}
}
