package stream

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
)

// TestAlterLive: settings change while appends go on, from every durability to every
// other, and what was acknowledged under the new one keeps its promise.
func TestAlterLive(t *testing.T) {
	for _, from := range modes {
		for _, to := range modes {
			d := sim.New()
			s := must[*Stream](t)(createOn(d.FS(), "/s", Options{Schema: stampSchema,
				Capacity: 10, Durability: from}))
			var stop atomic.Bool
			var writers sync.WaitGroup
			for range 3 {
				writers.Go(func() {
					for n := 1; !stop.Load(); n = n%13 + 1 {
						first, end, err := s.Append(make([]byte, n*stampSchema.Width()))
						if err != nil || end != first+Seq(n) {
							t.Errorf("%v to %v: append of %d: [%d, %d), %v", from, to, n, first, end, err)
							return
						}
					}
				})
			}
			for i := range 6 {
				mode, capacity, every := to, 10+i%3, time.Duration(0)
				if i%2 == 1 {
					mode = from
				}
				if mode != Commit {
					every = time.Duration(i%2) * time.Millisecond
				}
				before := s.Cursors().Appended
				info, err := s.Alter(Change{Durability: &mode, Capacity: &capacity, SyncEvery: &every})
				if err != nil || info.Durability != mode || info.Capacity != capacity ||
					s.Info().Capacity != capacity {
					t.Fatalf("%v to %v: %+v, %v", from, to, info, err)
				}
				poll.Until(t, "appends to go on", func() bool { return s.Cursors().Appended > before || t.Failed() })
			}
			if _, err := s.Alter(Change{Durability: &to}); err != nil {
				t.Fatal(err)
			}
			stop.Store(true)
			writers.Wait()
			if _, _, err := s.Append(make([]byte, stampSchema.Width())); err != nil {
				t.Fatal(err)
			}
			end := s.Cursors().Appended
			d.Crash()
			_ = s.Close() // of a dead process
			if to == Commit {
				d = d.Cut(func(int) int { return 0 }) // nothing that was not synced
			} else {
				d = d.Kill()
			}
			s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{Durability: &to}))
			if got := s.Cursors().Appended; got != end {
				t.Errorf("%v to %v: %d records are there, %d were acknowledged", from, to, got, end)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestSetRetention: a new policy is applied at once, and after that by itself.
func TestSetRetention(t *testing.T) {
	d := sim.New()
	s := must[*Stream](t)(createOn(d.FS(), "/s", Options{Schema: stampSchema, Capacity: 4, Durability: Sealed}))
	put(t, s, 4, 4, 4, 1)
	settle(t, s)
	if err := s.SetRetention(retention.Policy{KeepRecords: 5}); err != nil {
		t.Fatal(err)
	}
	if st := must[Stats](t)(s.Stats()); st.FirstSeq != 8 {
		t.Errorf("after SetRetention the first record is %d, want 8", st.FirstSeq)
	}
	put(t, s, 3, 4, 1)
	poll.Until(t, "the policy to be applied after a seal",
		func() bool { return must[Stats](t)(s.Stats()).FirstSeq == 16 })
	if err := s.SetRetention(retention.Policy{MaxBytes: -1}); !errors.Is(err, ErrOption) {
		t.Errorf("a bad policy: %v, want ErrOption", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{}))
	if got := s.Info().Retention.KeepRecords; got != 5 {
		t.Errorf("opened again the policy keeps %d records, want 5", got)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.SetRetention(retention.Policy{}); !errors.Is(err, ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}
