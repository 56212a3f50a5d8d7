package stream

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/shapes"
)

// Segments go when they have aged and their consumer has released them, although nothing is appended.
func TestRetentionWithoutAppends(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var held atomic.Int32
		s := must[*Stream](t)(Create(dir, Options{Schema: shapes.FillSchema(), Capacity: 8, AppendTime: true,
			Retention: retention.Policy{MaxAge: time.Minute}, OnEvent: func(e Event) {
				if e.Kind == EventHeld {
					held.Add(1)
				}
			}}))
		defer s.Close()
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		after := func(d time.Duration, first Seq) {
			t.Helper()
			time.Sleep(d)
			if got := must[Stats](t)(s.Stats()).FirstSeq; got != first {
				t.Fatalf("the first record is %d, want %d", got, first)
			}
		}
		_, _, err := s.Append(make([]byte, 16*s.Schema().Width()))
		check(err)
		check(s.Seal())
		c := must[*Consumer](t)(OpenConsumer(dir, "risk"))
		check(c.Reset(8))
		check(c.Hold(100))
		after(30*time.Second, 0)
		after(2*time.Minute, 8)
		check(c.Reset(16))
		after(2*retainInterval, 16)
		if held.Load() != 1 {
			t.Errorf("%d events about the hold, want 1", held.Load())
		}
	})
}
