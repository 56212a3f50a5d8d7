package stream

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/disk/sim"
	"example.com/ledger/internal/testkit/poll"
)

func TestDeprecatedRoomWait(t *testing.T) {
	for _, reopen := range []bool{false, true} {
		d, sch := sim.New(), small(t)
		var stalled atomic.Bool
		onEvent := func(e Event) {
			if e.Kind == EventSealLag {
				stalled.Store(true)
			}
		}
		s := must[*Stream](t)(createOn(d.FS(), "/s", Options{Schema: sch, Capacity: 4, Durability: Os,
			RoomWait: time.Millisecond, OnEvent: onEvent}))
		if reopen {
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			// A server fills in WriteStallTimeout, which must not hide the caller's RoomWait.
			s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{
				RoomWait: time.Millisecond, WriteStallTimeout: time.Hour, OnEvent: onEvent}))
		}
		if s.writeStallTimeout != time.Millisecond { // the appends below would block
			t.Fatalf("reopen %v: the timeout is %v, want 1ms", reopen, s.writeStallTimeout)
		}
		release := blockSeals(d)
		poll.Until(t, "ErrBusy and EventSealLag", func() bool {
			_, _, err := s.Append(recs(sch, 0, 4))
			return errors.Is(err, ErrBusy) && stalled.Load()
		})
		release()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
