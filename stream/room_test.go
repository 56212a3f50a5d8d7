package stream

import (
	"errors"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/sim"
)

// blockSeals makes a disk on which no segment can be sealed until the returned
// function is called.
func blockSeals(d *sim.Disk) (release func()) {
	gate := make(chan struct{})
	var open atomic.Bool
	d.SetHook(func(op sim.Op) error {
		name := filepath.Base(op.Path)
		if op.Kind == sim.OpRename && !open.Load() && streamdir.OwnsTemp(name) && name[0] == '0' {
			<-gate
		}
		return nil
	})
	return func() {
		open.Store(true)
		close(gate)
	}
}

// TestWriteStall: with all journals in use an append waits, fails at once, or
// fails after a while, as its opener chose, and works again when there is room.
func TestWriteStall(t *testing.T) {
	sch := small(t)
	for _, c := range []struct {
		name     string
		wait     time.Duration
		journals int
	}{{"not at all", -1, 0}, {"for 5ms", 5 * time.Millisecond, 7}, {"as long as it takes", 0, 5}} {
		t.Run(c.name, func(t *testing.T) {
			d := sim.New()
			release := blockSeals(d)
			s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: sch, Capacity: 4,
				Durability: Os, WriteStallTimeout: c.wait, Journals: c.journals}))
			appended, full, room := 0, false, 4*max(JournalsMin, c.journals)
			done := make(chan error, 1)
			for !full {
				s.mu.Lock()
				waits := s.counts.waits
				s.mu.Unlock()
				go func() {
					_, _, err := s.Append(recs(sch, appended, 4))
					done <- err
				}()
				if appended == room && c.wait == 0 {
					poll.Until(t, "the append waits", func() bool {
						s.mu.Lock()
						defer s.mu.Unlock()
						return s.counts.waits > waits
					})
					break
				}
				err := <-done
				if errors.Is(err, ErrBusy) {
					// Journals are made in the background: only with all of them in
					// use is it the sealer that is waited for.
					s.mu.Lock()
					full = s.missingJournal() < 0 && !s.ring.making && len(s.ring.ready) == 0
					s.mu.Unlock()
					continue
				}
				if err != nil {
					t.Fatal(err)
				}
				appended += 4
			}
			if appended != room {
				t.Errorf("%d records fitted into journals for %d", appended, room)
			}
			release()
			var err error
			if c.wait == 0 {
				err = <-done
			} else {
				for err = ErrBusy; errors.Is(err, ErrBusy); { // until the first is sealed
					_, _, err = s.Append(recs(sch, 1, 4))
				}
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := s.Cursors().Appended; got != Seq(room+4) {
				t.Errorf("%d records, want %d", got, room+4)
			}
			if st := must[Stats](t)(s.Stats()); st.Waits == 0 {
				t.Error("no wait was counted")
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// TestRoomMeanwhile: who waits for a seal that began on a full disk doesn't get its error
// when there is room by now.
func TestRoomMeanwhile(t *testing.T) {
	for _, c := range []struct {
		name  string
		wait  func(s *Stream) error
		waits func(s *Stream) bool // under mu
	}{
		{"append", func(s *Stream) error { _, _, err := s.Append(stamped(16, 4)); return err },
			func(s *Stream) bool { return s.counts.waits > 0 && s.missingJournal() < 0 && !s.ring.making }},
		{"seal", (*Stream).Seal, func(s *Stream) bool { return s.active == nil }},
		{"seal without a free journal", (*Stream).Seal, func(s *Stream) bool { return s.ring.want > 0 }},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, s := onSim(t, Os, 4)
			began, gate := make(chan bool), make(chan bool)
			var tries atomic.Int64
			d.SetHook(func(op sim.Op) error {
				if op.Kind == sim.OpCreate && strings.HasSuffix(op.Path, ".seg.tmp") && tries.Add(1) == 1 {
					close(began)
					<-gate
					return disk.Classify(syscall.ENOSPC)
				}
				return nil
			})
			put(t, s, 4)
			<-began
			if c.name == "seal" {
				put(t, s, 4, 3)
			} else {
				put(t, s, 4, 4, 3)
				s.mu.Lock()
				s.ring.want = 0
				s.mu.Unlock()
			}
			if c.name == "append" {
				put(t, s, 1)
				s.mu.Lock()
				s.counts.waits = 0
				s.mu.Unlock()
			}
			done := make(chan error, 1)
			go func() { done <- c.wait(s) }()
			poll.Until(t, "it to wait", func() bool {
				s.mu.Lock()
				defer s.mu.Unlock()
				return c.waits(s)
			})
			close(gate)
			if err := <-done; err != nil {
				t.Errorf("with room: %v", err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// TestMoreJournals: a stream whose appends wait gets more room while it is written, and less
// again; what was in the journals that it doesn't use any more is there after a crash.
func TestMoreJournals(t *testing.T) {
	sch := small(t)
	d := sim.New()
	release := blockSeals(d)
	s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: sch, Capacity: 4, WriteStallTimeout: -1}))
	appended := 0
	fill := func(to int) {
		t.Helper()
		poll.Until(t, "room", func() bool {
			_, _, err := s.Append(recs(sch, appended, 4))
			if err != nil && !errors.Is(err, ErrBusy) {
				t.Fatal(err)
			}
			if err == nil {
				appended += 4
			}
			return appended == to
		})
	}
	fill(4 * JournalsMin)
	if i, err := s.Alter(Change{Journals: new(9)}); err != nil || i.MemoryMax() != int64(9*4*sch.Width()) {
		t.Fatalf("%+v, %v", i, err)
	}
	fill(4 * 9)
	d.Crash()
	release()
	_ = s.Close()                         // of a dead process
	d = d.Cut(func(int) int { return 0 }) // nothing that was not synced
	s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{}))
	if got := s.Cursors().Appended; got != 4*9 || s.Info().Journals != 9 {
		t.Fatalf("%d records came back, want %d; %+v", got, 4*9, s.Info())
	}
	if i, err := s.Alter(Change{Journals: new(JournalsMin)}); err != nil || i.Journals != JournalsMin {
		t.Fatalf("%+v, %v", i, err)
	}
	fill(4 * 30)
	if _, err := s.Alter(Change{Journals: new(JournalsMax + 1)}); !errors.Is(err, ErrOption) {
		t.Errorf("%d journals: %v, want ErrOption", JournalsMax+1, err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = must[*Stream](t)(openOn(d.FS(), "/s", OpenOptions{}))
	defer s.Close()
	for n, seq := must[*Snapshot](t)(s.Snapshot()), Seq(0); seq < 4*30; seq++ {
		if _, err := n.Get(nil, seq); err != nil {
			t.Fatalf("record %d: %v", seq, err)
		}
	}
}
