//go:build !portable

package stream

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
)

func succeeds(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// onRealDisk creates a stream that is closed with the test, unless it is closed before.
func onRealDisk(t *testing.T, mode Durability, capacity int) *Stream {
	t.Helper()
	s := must[*Stream](t)(Create(filepath.Join(t.TempDir(), "s"),
		Options{Schema: small(t), Capacity: capacity, Durability: mode}))
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func appendSmall(t *testing.T, s *Stream, n int) {
	t.Helper()
	_, _, err := s.Append(recs(s.Schema(), n, n))
	succeeds(t, err)
}

// patientReader opens a reader whose tails have no timeout to rescue them from a lost wake.
func patientReader(t *testing.T, dir string, o ReadOptions) *Reader {
	t.Helper()
	r := must[*Reader](t)(OpenReaderWith(dir, o))
	r.recheck = time.Hour
	t.Cleanup(func() { _ = r.Close() })
	return r
}

func bellOf(t *testing.T, dir string) uint32 {
	t.Helper()
	page := must[[]byte](t)(os.ReadFile(filepath.Join(dir, metafile.CursorFile)))
	return binary.LittleEndian.Uint32(page[metafile.BellAt:])
}

func awaitSleeper(t *testing.T, dir string) {
	t.Helper()
	poll.Until(t, "a tail has registered", func() bool { return bellOf(t, dir)&1 == 1 })
}

func writePage(t *testing.T, dir string, at int64, b []byte) {
	t.Helper()
	f := must[*os.File](t)(os.OpenFile(filepath.Join(dir, metafile.CursorFile), os.O_WRONLY, 0))
	_, err := f.WriteAt(b, at)
	succeeds(t, err, f.Close())
}

// A running is a tail on a goroutine of its own, which reports the end of each batch, and its last error.
type running struct {
	ends   chan Seq
	failed chan error
	cancel context.CancelFunc
}

func runTail(t *testing.T, tail func(context.Context, Seq) iter.Seq2[Batch, error]) running {
	ctx, cancel := context.WithCancel(t.Context())
	run := running{ends: make(chan Seq, 1<<16), failed: make(chan error, 1), cancel: cancel}
	var done sync.WaitGroup
	t.Cleanup(done.Wait)
	done.Go(func() {
		for b, err := range tail(ctx, 0) {
			if err != nil {
				run.failed <- err
				return
			}
			run.ends <- b.End()
		}
	})
	return run
}

func (run running) reaches(t *testing.T, end Seq) {
	t.Helper()
	for got := Seq(0); got != end; {
		select {
		case got = <-run.ends:
		case err := <-run.failed:
			t.Fatalf("the tail ended before %d: %v", end, err)
		case <-time.After(time.Minute):
			t.Fatalf("the tail is at %d, and was not woken for %d", got, end)
		}
	}
}

// Each append follows the arrival of the one before, so it races with tails that are about to sleep. Two of them
// share a reader, whose state the other one moves.
func TestEveryAppendWakesEveryTail(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			s := onRealDisk(t, mode, 100)
			shared, own := patientReader(t, s.dir, ReadOptions{}), patientReader(t, s.dir, ReadOptions{})
			tails := []running{runTail(t, shared.Tail), runTail(t, shared.Tail), runTail(t, own.Tail)}
			for end := Seq(1); end <= 500; end++ {
				appendSmall(t, s, 1)
				for _, tail := range tails {
					tail.reaches(t, end)
				}
			}
		})
	}
}

func TestTailIsWokenForDurableChangesAndSessions(t *testing.T) {
	s := onRealDisk(t, Os, 100)
	r := patientReader(t, s.dir, ReadOptions{UpTo: Durable})
	tail := runTail(t, r.Tail)
	appendSmall(t, s, 3)
	awaitSleeper(t, s.dir)
	succeeds(t, s.Sync())
	tail.reaches(t, 3)

	awaitSleeper(t, s.dir)
	succeeds(t, s.Seal())
	poll.Until(t, "the reader has the file", func() bool { return len(r.versions.files()) == 1 })

	succeeds(t, s.Close())
	awaitSleeper(t, s.dir)
	s = must[*Stream](t)(Open(s.dir, OpenOptions{}))
	poll.Until(t, "the reader knows the session", func() bool { return len(r.versions.present.Load().sessions) == 2 })
	appendSmall(t, s, 1)
	succeeds(t, s.Close())
	tail.reaches(t, 4)
}

func TestWaitingTailEnds(t *testing.T) {
	for _, spin := range []bool{false, true} {
		for _, want := range []error{context.Canceled, ErrClosed} {
			t.Run(fmt.Sprint("spin ", spin, ", ", want), func(t *testing.T) {
				s := onRealDisk(t, Os, 100)
				appendSmall(t, s, 1)
				r := patientReader(t, s.dir, ReadOptions{Spin: spin})
				outside := runTail(t, r.Tail)
				outside.reaches(t, 1)
				if !spin {
					awaitSleeper(t, s.dir)
				}
				end := func(run running, closer func() error) {
					if errors.Is(want, ErrClosed) {
						succeeds(t, closer())
					} else {
						run.cancel()
					}
					if err := <-run.failed; !errors.Is(err, want) {
						t.Errorf("the tail ended with %v", err)
					}
				}
				end(outside, r.Close)
				poll.Until(t, "the tail has ended", func() bool { return spinners.Load() == 0 })
				inside := runTail(t, func(ctx context.Context, from Seq) iter.Seq2[Batch, error] {
					return s.TailWith(ctx, from, ReadOptions{Spin: spin})
				})
				appendSmall(t, s, 1)
				inside.reaches(t, 2)
				end(inside, s.Close)
			})
		}
	}
}

// A reader that registered and then died or was stopped is a set bit.
func TestDeadSleeperCostsOneRing(t *testing.T) {
	s := onRealDisk(t, Os, 1000)
	writePage(t, s.dir, metafile.BellAt, []byte{41, 0, 0, 0})
	for range 100 {
		appendSmall(t, s, 1)
	}
	if got := bellOf(t, s.dir); got != 42 {
		t.Errorf("the bell is %d, want 42", got)
	}
}

// These tails poll or spin, and leave the page as it is.
func TestTailsThatDoNotRegister(t *testing.T) {
	cases := map[string]func(t *testing.T, r *Reader){
		"spinning": func(_ *testing.T, r *Reader) { r.o.Spin = true },
		"a writer that does not ring": func(t *testing.T, r *Reader) {
			writePage(t, r.dir, metafile.RingerAt, make([]byte, 8))
		},
		"a writer on another machine": func(t *testing.T, r *Reader) {
			writePage(t, r.dir, metafile.SessionAt, []byte("another boot"))
		},
		"no write access": func(t *testing.T, r *Reader) {
			r.page.share(r.fsys, r.pagePath, r.state).opening.Do(func() {})
		},
		"too many sleepers": func(t *testing.T, _ *Reader) {
			sleepers.Add(sleepersMax)
			t.Cleanup(func() { sleepers.Add(-sleepersMax) })
		},
	}
	for name, prepare := range cases {
		t.Run(name, func(t *testing.T) {
			s := onRealDisk(t, Os, 8)
			r := patientReader(t, s.dir, ReadOptions{})
			prepare(t, r)
			before := bellOf(t, s.dir)
			tail := runTail(t, r.Tail)
			for end := Seq(1); end <= 20; end++ {
				appendSmall(t, s, 1)
				tail.reaches(t, end)
			}
			if got := bellOf(t, s.dir); got != before {
				t.Errorf("the bell went from %d to %d", before, got)
			}
		})
	}
}

func TestTailSurvivesTruncatedFiles(t *testing.T) {
	longtest.NotEmulated(t, longtest.TruncatesMapping)
	if eager {
		t.Skip("race builds run atomic operations in C, where Go cannot recover from the fault of a truncated page")
	}
	for _, spin := range []bool{false, true} {
		s := onRealDisk(t, Os, 1000)
		r := must[*Reader](t)(OpenReaderWith(s.dir, ReadOptions{Spin: spin}))
		tail := runTail(t, r.Tail)
		for end := Seq(1); end <= 3; end++ {
			appendSmall(t, s, 1)
			tail.reaches(t, end)
		}
		succeeds(t, s.Close(), os.Truncate(filepath.Join(s.dir, metafile.CursorFile), 0))
		s = must[*Stream](t)(Open(s.dir, OpenOptions{}))
		for end := Seq(4); end <= 6; end++ {
			appendSmall(t, s, 1)
			tail.reaches(t, end)
		}
		// The page promises a record, and the mapped journal has lost its bytes.
		succeeds(t, s.Close(), os.Truncate(filepath.Join(s.dir, journal.Name(0)), 0))
		writePage(t, s.dir, metafile.PublishedAt, []byte{7})
		poll.Until(t, "the reader has left the journal", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return r.ahead.f == nil
		})
		tail.cancel()
		if err := <-tail.failed; !errors.Is(err, context.Canceled) && !errors.Is(err, ErrCorrupt) {
			t.Errorf("the tail ended with %v", err)
		}
		succeeds(t, r.Close())
	}
}

// The loop's body appends the next record, so the test needs no second goroutine, whose allocations would count.
func TestTailAllocatesNothingBetweenRolls(t *testing.T) {
	s := onRealDisk(t, Os, 10_000)
	record := recs(s.Schema(), 1, 1)
	appendSmall(t, s, 1)
	r := patientReader(t, s.dir, ReadOptions{Spin: true})
	for name, tail := range map[string]func(context.Context, Seq) iter.Seq2[Batch, error]{
		"reader": r.Tail, "writer": s.Tail} {
		const turns = 2000
		var before, after runtime.MemStats
		turn := 0
		for _, err := range tail(t.Context(), 0) {
			if err != nil {
				t.Fatal(err)
			}
			turn++
			if turn == turns {
				break
			}
			if turn == 3 {
				runtime.ReadMemStats(&before)
			}
			if _, _, err := s.Append(record); err != nil {
				t.Fatal(err)
			}
		}
		runtime.ReadMemStats(&after)
		if n := after.Mallocs - before.Mallocs; n > turns/10 { // the runtime and other tests' leftovers make a few
			t.Errorf("%s: %d allocations for %d records", name, n, turns)
		}
	}
}

func TestTailRollsWithoutScanning(t *testing.T) {
	const capacity, rolls = 8, 30
	s := onRealDisk(t, Commit, capacity)
	appendSmall(t, s, 1)
	r := patientReader(t, s.dir, ReadOptions{})
	var kept Batch
	for b, err := range r.Tail(t.Context(), 0) {
		succeeds(t, err)
		if kept.Len() > 0 {
			if _, err := kept.Rows(nil); !errors.Is(err, ErrStale) || kept.Next().Seq != b.First() {
				t.Fatalf("the batch before %d: %v, next %v", b.First(), err, kept.Next())
			}
		}
		kept = b
		if b.End() > capacity*rolls {
			break
		}
		appendSmall(t, s, 3) // some batches span two journals
	}
	v := r.versions.present.Load()
	if len(r.open) > 0 || len(v.mems) > journal.RingSize+1 || len(v.files)+len(v.mems) != rolls+1 {
		t.Errorf("a scan found %d files; the reader has %d, and %d in memory", len(r.open), len(v.files), len(v.mems))
	}
	n := must[*Snapshot](t)(r.Snapshot())
	own := must[*Snapshot](t)(s.Snapshot())
	if !bytes.Equal(all(t, n), all(t, own)) {
		t.Error("the reader's records differ from the writer's")
	}
	succeeds(t, n.Close(), own.Close())
}

// Tails get exactly the appended bytes, through numbered batches, seals, retention and restarts. An old snapshot
// keeps its records while the reader reuses memory.
func TestLiveTailsAgainstModel(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 51))
			s := onRealDisk(t, modes[seed%3], 32)
			r := patientReader(t, s.dir, ReadOptions{Spin: seed >= 3})
			const total = 3000
			width := s.Schema().Width()
			var got [2][]byte
			var tails sync.WaitGroup
			for i := range got {
				tails.Go(func() { got[i] = collectTail(t, r, total, width) })
			}
			var want, early []byte
			var held *Snapshot
			for step := 0; len(want) < total*width; step++ {
				b := recs(s.Schema(), step, min(1+rng.IntN(1+rng.IntN(40)), total-len(want)/width))
				o := AppendOptions{}
				if rng.IntN(4) == 0 {
					o = AppendOptions{Producer: ProducerID{byte(step), byte(step >> 8), 1}, Number: 1, NewProducer: true}
				}
				_, _, err := s.AppendWith(b, o)
				succeeds(t, err)
				want = append(want, b...)
				if step == 0 {
					held, early = must[*Snapshot](t)(r.Snapshot()), b
				}
				s = disturb(t, s, rng)
			}
			tails.Wait()
			for _, rows := range got {
				for at := 0; at < len(want); at += width {
					record, dropped := rows[at:at+width], make([]byte, width)
					if !bytes.Equal(record, want[at:at+width]) && !bytes.Equal(record, dropped) {
						t.Fatalf("record %d is %x, want %x", at/width, record, want[at:at+width])
					}
				}
			}
			if len(held.v.files) == 0 && !bytes.Equal(all(t, held), early) {
				t.Error("an old snapshot's records have changed")
			}
			succeeds(t, held.Close(), s.Close())
		})
	}
}

// collectTail returns the first total records, with zeros for those that were reported as dropped.
func collectTail(t *testing.T, r *Reader, total, width int) []byte {
	var rows []byte
	for b, err := range r.Tail(t.Context(), 0) {
		if gap, ok := errors.AsType[*DroppedError](err); ok {
			rows = append(rows, make([]byte, int(gap.To-gap.From)*width)...)
			continue
		}
		if err == nil {
			rows, err = b.Rows(rows)
		}
		if err != nil || len(rows) >= total*width {
			if err != nil {
				t.Error(err)
			}
			break
		}
	}
	return append(rows, make([]byte, total*width)...)
}

func disturb(t *testing.T, s *Stream, rng *rand.Rand) *Stream {
	switch rng.IntN(60) {
	case 0:
		succeeds(t, s.Seal())
	case 1:
		_, err := s.Retain(retention.Policy{KeepRecords: 1000}, false)
		succeeds(t, err)
	case 2:
		succeeds(t, s.Close())
		return must[*Stream](t)(Open(s.dir, OpenOptions{}))
	}
	return s
}

func TestReaderCopiesOnlyWrittenFrames(t *testing.T) {
	for _, mode := range modes {
		s := onRealDisk(t, mode, 1<<16)
		for range 3 {
			appendSmall(t, s, 2)
		}
		copied := func() int {
			d := must[*dirState](t)(scanDir(disk.OS(), s.dir, false, nil))
			return len(d.scans[0].Data)
		}
		if n := copied(); n > 2*writtenSlack {
			t.Errorf("%v: %d bytes were copied for 6 records", mode, n)
		}
		// After damage to the first frame, the reader must look for others in the whole file.
		succeeds(t, s.Close())
		f := must[*os.File](t)(os.OpenFile(filepath.Join(s.dir, journal.Name(0)), os.O_WRONLY, 0))
		_, err := f.WriteAt([]byte("damage"), journal.FramesAt+journal.FrameSize+8)
		succeeds(t, err, f.Close())
		if n := copied(); int64(n) != journal.Size(1<<16, s.Schema().Width()) {
			t.Errorf("%v: %d bytes of a damaged journal were read", mode, n)
		}
	}
}
