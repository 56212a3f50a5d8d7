package parallel

import (
	"context"
	"runtime"
	"runtime/metrics"
	"sync/atomic"
	"testing"
	"time"
)

// withProcessors sets the processors, and whether appends are expected, until the test ends.
func withProcessors(t *testing.T, processors int, appends bool) {
	before := runtime.GOMAXPROCS(processors)
	Synced.last.Store(0)
	if appends {
		Synced.last.Store(int64(24 * time.Hour))
	}
	t.Cleanup(func() {
		runtime.GOMAXPROCS(before)
		Synced.last.Store(0)
	})
}

func TestAppendsKeepAProcessorForAWhile(t *testing.T) {
	withProcessors(t, 3, false)
	Synced.Note(Now())
	if Synced.last.Load() == 0 {
		t.Fatal("the append was not noted")
	}
	for _, c := range []struct {
		ago        time.Duration
		processors int
		givesWay   bool
	}{{-time.Hour, 2, true}, {appendMemory, 3, false}} {
		Synced.last.Store(int64(Now() - c.ago))
		if got := Processors(); got != c.processors {
			t.Errorf("an append %v ago leaves %d processors, want %d", c.ago, got, c.processors)
		}
		turnEnd.Store(0)
		GiveWay()
		if gave := turnEnd.Load() != 0; gave != c.givesWay {
			t.Errorf("an append %v ago: work gives way: %v, want %v", c.ago, gave, c.givesWay)
		}
	}
}

func TestSparingWorkersLeaveAProcessor(t *testing.T) {
	const workers = 3
	own := WithLimit(t.Context(), func() int { return 1 })
	for name, c := range map[string]struct {
		ctx     context.Context
		appends bool
		want    int64
	}{
		"idle":             {Sparing(t.Context()), false, workers},
		"beside appends":   {Sparing(t.Context()), true, workers - 1},
		"a chosen number":  {t.Context(), true, workers},
		"a server's limit": {Sparing(own), false, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withProcessors(t, workers, c.appends)
			var running atomic.Int64
			together := make(chan struct{})
			_ = Each(c.ctx, workers, 100, func(_ Worker, i int) error {
				if now := running.Add(1); now > c.want {
					t.Errorf("%d workers run, want %d", now, c.want)
				}
				defer running.Add(-1)
				if int64(i) == c.want-1 { // the first tasks end only if so many can run at once
					close(together)
				}
				<-together
				runtime.Gosched()
				return nil
			})
		})
	}
}

func TestGivingWayRunsAGoroutineThatWaits(t *testing.T) {
	for name, c := range map[string]struct {
		giveWay func()
		appends bool
	}{"a query beside appends": {GiveWay, true}, "background work": {GiveWayAlways, false}} {
		t.Run(name, func(t *testing.T) {
			withProcessors(t, 1, c.appends)
			var ran atomic.Bool
			go ran.Store(true)
			for range 10 { // now and then the scheduler prefers the goroutine that has given way
				turnEnd.Store(0)
				c.giveWay()
			}
			if !ran.Load() {
				t.Error("the goroutine still waits")
			}
		})
	}
}

func TestRuntimeCountsReadyGoroutines(t *testing.T) {
	othersWait()
	if kind := ready.count[0].Value.Kind(); kind != metrics.KindUint64 {
		t.Errorf("%s is of kind %v", ready.count[0].Name, kind)
	}
}

func TestBurstEndsOnce(t *testing.T) {
	first, second := BesideBurst(), BesideBurst()
	first()
	first()
	if n := bursts.Load(); n != 1 {
		t.Errorf("%d bursts beside the second, want 1", n)
	}
	second()
	if n := bursts.Load(); n != 0 {
		t.Errorf("%d bursts at the end", n)
	}
}
