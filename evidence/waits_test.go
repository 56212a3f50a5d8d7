package evidence

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/stream"
)

// A hangingAnchor ignores its context once it hangs, like a directory whose mount has stopped responding.
type hangingAnchor struct {
	memoryAnchor
	hangs atomic.Bool
	ended <-chan struct{}
}

func (a *hangingAnchor) Put(ctx context.Context, c Checkpoint) error {
	if a.hangs.Load() {
		<-a.ended
	}
	return a.memoryAnchor.Put(ctx, c)
}

func beImpatient(t *testing.T) {
	old := patience
	patience = 20 * time.Millisecond
	t.Cleanup(func() { patience = old })
}

func TestCloseDoesNotWaitForAnAnchor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		beImpatient(t)
		r, anchor := newRig(t, stream.Options{}), &hangingAnchor{ended: t.Context().Done()}
		r.enable()
		r.o.Anchors = []Anchor{anchor}
		service := must(Serve(r.o)(r.s, func() {}, nil)).(*Service)
		must(service.log.Checkpoint(t.Context()))
		anchor.hangs.Store(true)
		r.append(10)
		if err := service.Close(); !errors.Is(err, ErrAnchor) || !strings.Contains(err.Error(), "closing") {
			t.Errorf("got %v, want %v", err, ErrAnchor)
		}
		if s := must(r.log.Status(t.Context())); s.SignedSeq != 10 || s.AnchoredSeq != 0 {
			t.Errorf("%d records are signed and %d anchored, want 10 and 0", s.SignedSeq, s.AnchoredSeq)
		}
	})
}

func TestStalledProofGivesWayToSigning(t *testing.T) {
	beImpatient(t)
	r := newRig(t, stream.Options{})
	r.enable()
	r.append(10)
	stalled, proved := make(chan struct{}), make(chan error, 1)
	go func() {
		proved <- r.log.proving(t.Context(), Checkpoint{}, func(records *records, _ Checkpoint) error {
			defer wait.Begin(records.ctx)()
			close(stalled)
			<-records.ctx.Done()
			return records.ctx.Err()
		})
	}()
	<-stalled
	if c := r.checkpoint(); c.Size != 10 {
		t.Errorf("%d records are signed, want 10", c.Size)
	}
	is(t, <-proved, stream.ErrBusy, "bucket")
}
