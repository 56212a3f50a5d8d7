package stream

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
)

// started runs f and returns a channel that is closed when it has returned.
func started(f func()) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	return done
}

// TestCloseWaitsForRetain: nothing of a stream is changed after its lock is free.
func TestCloseWaitsForRetain(t *testing.T) {
	d, s := onSim(t, Sealed, 4)
	put(t, s, 8)
	settle(t, s)
	at, goOn, unlocked := make(chan struct{}), make(chan struct{}), make(chan struct{})
	d.SetHook(func(op sim.Op) error {
		switch {
		case op.Kind == sim.OpCreate && strings.HasSuffix(op.Path, metafile.DropsFile+".tmp"):
			close(at)
			<-goOn
		case op.Kind == sim.OpUnlock:
			close(unlocked)
		}
		return nil
	})
	var dropped []retention.Dropped
	var err, cerr error
	retained := started(func() { dropped, err = s.Retain(retention.Policy{BeforeSeq: 8}, false) })
	await(t, at, "Retain to write drops.json")
	closed := started(func() { cerr = s.Close() })
	await(t, *s.obsoleteFiles.done.Load(), "Close to stop the background")
	poll.Until(t, "Close waits for Retain", func() bool {
		waits := poll.BlockedOnMutex("stream.(*Stream).Close")
		select {
		case <-unlocked:
			t.Error("the lock is free, and Retain goes on")
			return true
		default:
			return waits
		}
	})
	close(goOn)
	await(t, retained, "Retain")
	await(t, closed, "Close")
	if err != nil || cerr != nil || len(dropped) != 2 {
		t.Fatalf("Retain = %v, %v; Close: %v", dropped, err, cerr)
	}
	if _, err := s.Retain(retention.Policy{BeforeSeq: 8}, false); !errors.Is(err, ErrClosed) {
		t.Fatalf("Retain after Close: %v, want ErrClosed", err)
	}
}

// slowSyncs makes each fdatasync say that it has begun, and wait for a token.
func slowSyncs(d *sim.Disk) (begun, tokens chan struct{}) {
	begun, tokens = make(chan struct{}, 100), make(chan struct{})
	d.SetHook(func(op sim.Op) error {
		if op.Kind == sim.OpDataSync {
			begun <- struct{}{}
			<-tokens
		}
		return nil
	})
	return begun, tokens
}

// waiting returns how many callers wait for a sync.
func (s *Stream) waiting() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.group.waiters)
}

// TestWaitDurableEnds: the end of its context ends a wait, however slow the disk
// is and whoever syncs.
func TestWaitDurableEnds(t *testing.T) {
	d, s := onSim(t, Commit, 100)
	begun, tokens := slowSyncs(d)
	var appendErr error
	appended := started(func() { _, _, appendErr = s.Append(stamped(0, 1)) })
	await(t, begun, "the first sync")
	if _, _, err := s.AppendAsync(stamped(1, 1)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var err error
	waited := started(func() { err = s.WaitDurable(ctx, 2) })
	poll.Until(t, "WaitDurable to wait", func() bool { return s.waiting() > 0 })
	tokens <- struct{}{} // it ends, and somebody is to sync the second record
	await(t, begun, "the second sync")
	cancel()
	await(t, waited, "WaitDurable to see the end of its context")
	// The second sync may have had a token.
	if durable := s.Cursors().Durable == 2; !errors.Is(err, context.Canceled) && !(err == nil && durable) {
		t.Fatalf("WaitDurable: %v, and the record is durable: %v; want the context's error", err, durable)
	}
	close(tokens)
	await(t, appended, "Append")
	if err := s.WaitDurable(context.Background(), 2); err != nil || appendErr != nil {
		t.Fatalf("WaitDurable: %v, Append: %v", err, appendErr)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestWaitDurableCanceled: the end of a context is never taken for the record's durability.
func TestWaitDurableCanceled(t *testing.T) {
	d, s := onSim(t, Commit, 100)
	begun, tokens := slowSyncs(d)
	if _, _, err := s.AppendAsync(stamped(0, 1)); err != nil {
		t.Fatal(err)
	}
	await(t, begun, "the sync")
	ctx, cancel := context.WithCancel(context.Background())
	var err error
	waited := started(func() { err = s.WaitDurable(ctx, 1) })
	poll.Until(t, "WaitDurable to wait", func() bool { return s.waiting() > 0 })
	cancel()
	await(t, waited, "WaitDurable to see the end of its context")
	if !errors.Is(err, context.Canceled) {
		t.Errorf("WaitDurable: %v, and no sync has ended", err)
	}
	close(tokens)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestCloseEndsWaits: Close makes all durable that was appended, and whoever
// waits is answered: those whose records are durable with nil.
func TestCloseEndsWaits(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			d, s := onSim(t, mode, 100)
			put(t, s, 1)
			if _, _, err := s.AppendAsync(stamped(1, 2)); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(context.Background())
			defer cancel()
			got := 0
			var err, tailErr error
			tailed := started(func() {
				for b, err := range s.Tail(ctx, 0) {
					got += b.Len()
					tailErr = err
				}
			})
			waited := started(func() { err = s.WaitDurable(ctx, 3) })
			poll.Until(t, "WaitDurable to wait", func() bool { return mode != Sealed || s.waiting() > 0 })
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			await(t, waited, "WaitDurable")
			await(t, tailed, "Tail")
			// In other modes than Sealed it may have come before Close, or too late.
			if err != nil && (mode == Sealed || !errors.Is(err, ErrClosed) &&
				!(mode == Os && errors.Is(err, ErrNotDurable))) {
				t.Fatalf("WaitDurable: %v", err)
			}
			if got != 3 || !errors.Is(tailErr, ErrClosed) {
				t.Fatalf("the tail has %d records and ends with %v; want 3 and ErrClosed", got, tailErr)
			}
			again := must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
			defer again.Close()
			if r := again.Report(); !r.Clean || r.NextSeq != 3 || r.DurableSeq != 3 {
				t.Fatalf("opened again: %+v", r)
			}
		})
	}
}

// TestCloseLeavesNothing: no goroutine of a stream outlives its Close, whether
// its disk is well or not, nor one of an Open that failed.
func TestCloseLeavesNothing(t *testing.T) {
	before := runtime.NumGoroutine()
	for i := range 20 {
		d, s := onSim(t, modes[i%3], 4)
		put(t, s, 3, 8)
		if i%2 == 0 {
			d.Crash()
		}
		_ = s.Close()
		if i%2 == 0 {
			if _, err := OpenOn(d.FS(), "/s", OpenOptions{}); err == nil {
				t.Fatal("a stream on a dead disk was opened")
			}
		}
	}
	poll.Until(t, "all goroutines to end", func() bool { return runtime.NumGoroutine() <= before })
}

// TestCloseAfterSeal: a stream that was closed with all of it sealed has nothing to recover.
func TestCloseAfterSeal(t *testing.T) {
	for _, mode := range modes {
		d, s := onSim(t, mode, 4)
		put(t, s, 6)
		for round := range 3 { // what is active is a part of a segment, then a full one, then none
			if err := errors.Join(s.Seal(), s.Close()); err != nil {
				t.Fatal(err)
			}
			s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
			if r := s.Report(); !r.Clean || r.NextSeq != Seq(6+4*round) || r.Resealed > 0 {
				t.Fatalf("%v, round %d: %+v", mode, round, r)
			}
			put(t, s, 4)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestLastNumbers: where numbers end, appends are refused, and what is there stays: the
// stream is opened and read as any other.
func TestLastNumbers(t *testing.T) {
	const capacity = 4
	for _, mode := range modes {
		for below := uint64(40); below < 40+2*capacity; below++ {
			d, s := onSim(t, mode, capacity)
			start := uint64(seqEnd - below)
			drops := s.drops.Add(metafile.Drop{To: start, Reason: metafile.ReasonBefore})
			if err := errors.Join(s.Close(), streamdir.WriteDrops(d.FS(), "/s", drops)); err != nil {
				t.Fatal(err)
			}
			s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
			_, next, err := s.Append(recs(s.Schema(), 1, int(below%(2*capacity)))) // the largest end at seqEnd
			if err != nil {
				t.Fatal(err)
			}
			for size := 2 * capacity; size > 0; {
				first, end, err := s.Append(recs(s.Schema(), 1, size))
				if errors.Is(err, ErrRange) {
					size-- // smaller ones fill what is begun
					continue
				}
				if err != nil || first != next || end != first+Seq(size) {
					t.Fatalf("%v: [%d, %d), %v; want %d records at %d", mode, first, end, err, size, next)
				}
				next = end
			}
			if next == Seq(start) {
				t.Fatalf("%v: nothing was appended below the last numbers", mode)
			}
			for range 2 {
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
				if _, _, err := s.Append(recs(s.Schema(), 1, 2*capacity)); !errors.Is(err, ErrRange) {
					t.Fatalf("%v: after Open: %v, want ErrRange", mode, err)
				}
				snap := must[*Snapshot](t)(s.Snapshot())
				if got := len(all(t, snap)) / s.width; snap.End() != next || got != int(next-Seq(start)) {
					t.Errorf("%v: %d records to %d, want %d to %d", mode, got, snap.End(), next-Seq(start), next)
				}
				snap.Close()
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}
