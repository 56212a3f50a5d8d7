package server

import (
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/parallel"
)

func TestLoneScanBorrowsIdleProcessors(t *testing.T) {
	j := newJobs(15)
	j.idle.processors = 16
	ctx, workers, leave, err := j.admission("a", false)(t.Context())
	if err != nil || workers != 16 {
		t.Fatalf("a lone scan has %d workers: %v", workers, err)
	}
	defer leave()
	_, second, leaveSecond, err := j.admission("b", false)(t.Context())
	if err != nil || second != 4 || j.idle.workers(8) != 8 {
		t.Errorf("two scans have %d and %d workers: %v", j.idle.workers(8), second, err)
	}
	leaveSecond()
	if n := j.idle.workers(8); n != 16 {
		t.Errorf("%d workers after the second scan", n)
	}

	j.idle.noteAppend()
	if j.idle.quietFrom.Load() < int64(appendsQuiet) {
		t.Error("the append was not noted")
	}
	j.idle.quietFrom.Store(1 << 62) // however slow this test is
	var running, most atomic.Int64
	_ = parallel.Each(ctx, workers, 10_000, func(parallel.Worker, int) error {
		if n := running.Add(1); n > 8 {
			most.Store(n)
		}
		running.Add(-1)
		return nil
	})
	if most.Load() != 0 || j.idle.workers(8) != 8 {
		t.Errorf("%d workers ran beside appends, and %d may", most.Load(), j.idle.workers(8))
	}
	j.idle.quietFrom.Store(0)
	if n := j.idle.workers(8); n != 16 {
		t.Errorf("%d workers after the appends", n)
	}
}
