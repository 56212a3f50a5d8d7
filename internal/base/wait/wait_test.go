package wait

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var errReason = errors.New("the reason")

func TestOverlappingWaitsStallOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events := make(chan string, 8)
		ctx := OnStall(t.Context(), time.Second, func() func() {
			events <- "stalled"
			return func() { events <- "resumed" }
		})
		Begin(ctx)()
		time.Sleep(time.Minute)
		first, second := Begin(ctx), Begin(ctx)
		time.Sleep(time.Minute)
		first()
		events <- "one left"
		second()
		close(events)
		var got []string
		for e := range events {
			got = append(got, e)
		}
		if text := strings.Join(got, ", "); text != "stalled, one left, resumed" {
			t.Error(text)
		}
	})
}

func TestLimitOnceEndsOnlyStalledWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stop, shutDown := context.WithCancel(t.Context())
		stalled, cancel := LimitOnce(t.Context(), stop, time.Second, errReason)
		defer cancel()
		busy, cancel := LimitOnce(t.Context(), stop, time.Second, errReason)
		defer cancel()
		defer Begin(stalled)()
		time.Sleep(time.Minute)
		before := stalled.Err()
		shutDown()
		time.Sleep(time.Minute)
		if before != nil || !errors.Is(context.Cause(stalled), errReason) || busy.Err() != nil {
			t.Errorf("stalled: %v, then %v; busy: %v", before, context.Cause(stalled), busy.Err())
		}
	})
}

func TestCallLeavesBehindWhatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang, calls := make(chan struct{}), make(chan struct{}, 2*abandonedMax)
		defer close(hang)
		call := func() error {
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, errReason)
			defer cancel()
			return Do(ctx, "the mount", func() error {
				calls <- struct{}{}
				<-hang
				return nil
			})
		}
		for range abandonedMax {
			if err := call(); !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, errReason) {
				t.Fatal(err)
			}
		}
		if err := call(); err == nil || len(calls) != abandonedMax {
			t.Errorf("%d calls hang: %v", len(calls), err)
		}
	})
}
