package replay

import (
	"context"
	"testing"
	"time"

	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// The writer would wait an hour for a hold, or for a progress that is not reported.
func TestLimitOnLagWaitsOnlyForTheProgress(t *testing.T) {
	w := newWorld(t, store.Config{Backlog: stream.Backlog{Records: 10, Wait: time.Hour}}, store.Config{})
	o := w.inStream()
	o.Every, o.Consumer = 0, "own"
	w.addRandom(5)
	w.finish(o)
	if got := w.consumers(); got != "[own 0 own.progress 5]" {
		t.Fatalf("the consumers are %s", got)
	}
	o = inVersion(o, 1, unchanged)
	o.Follow = true
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended, appended := make(chan error, 1), make(chan struct{})
	go func() { ended <- Run(ctx, w.in, w.out, new(mixer), o) }()
	go func() {
		defer close(appended)
		for range 8 {
			must(w.in.Append(ctx, make([]shapes.Order, 40)))
		}
	}()
	poll.Until(t, "the orders are appended", func() bool {
		select {
		case <-appended:
			return true
		default:
			return false
		}
	})
	cancel()
	wantError(t, <-ended, context.Canceled)
}

func TestLimitOnLagWaitsForAnyOtherHold(t *testing.T) {
	w := newWorld(t, store.Config{Backlog: stream.Backlog{Records: 10, Wait: time.Millisecond}}, store.Config{})
	check(must(w.in.Stream().Consumer(t.Context(), "reader")).Hold(t.Context(), snapshotlog.HoldAll))
	for range 3 {
		must(w.in.Append(t.Context(), make([]shapes.Order, 64)))
	}
	if waits := must(w.in.Stream().Describe(t.Context()))[0].Stats.ConsumerWaits; waits != 1 {
		t.Errorf("%d appends have waited", waits)
	}
}

// An instance that froze before an append, and lost its turn, makes that append after its successor has started.
func TestSuccessorOutlivesALateAppend(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	w.add(1, 2)
	o := w.inStream()
	late := o
	o.Standby = true
	o.OnStep = func(p Progress) error {
		if p.Input == 0 {
			w.finish(late)
		}
		return nil
	}
	w.finish(o)
	w.wantApplied(late, 0)
}

func TestTakeoversAreCounted(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	for want, o := range []Options{{}, {Standby: true}, {Standby: true, Dir: t.TempDir()}, {Standby: true}} {
		w.add(1)
		o.OnStep = func(p Progress) error {
			if p.Takeover != uint64(want) {
				t.Errorf("instance %d reports %+v", want, p)
			}
			return nil
		}
		w.finish(o)
	}
}
