package stream

import (
	"sync/atomic"
	"time"
)

// A syncTicker is the job that syncs the stream at the interval SyncEvery.
type syncTicker struct {
	job
	every   atomic.Int64 // a time.Duration; 0 is never
	started bool         // guarded by Stream.mu
}

// followSettingsLocked makes the ticker use the stream's current SyncEvery. The caller holds Stream.mu.
func (t *syncTicker) followSettingsLocked() {
	every := int64(t.s.info.SyncEvery)
	if every == t.every.Load() || t.s.closed {
		return
	}
	t.every.Store(every)
	if !t.started {
		t.started = true
		t.start(t.run)
	}
	t.wake()
}

func (t *syncTicker) run() {
	var ticks <-chan time.Time
	for {
		changed, err := t.next(ticks)
		if err != nil {
			return
		}
		if changed {
			ticks = time.Tick(time.Duration(t.every.Load())) // nil for 0
		} else if err := t.s.Sync(); err != nil {
			return // poisoned, as every append says, or closed
		}
	}
}
