package stream

import (
	"errors"
	"math"
	"math/rand/v2"
	"sync"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
)

// quietRecords is the most that leaves a stream with the smallest such capacity quiet.
const quietRecords = quietCapacityMin / quietShare / 2

// wantFootprint checks the number of journals on disk, and for how many records there is memory.
func wantFootprint(t *testing.T, s *Stream, journals, records int) {
	t.Helper()
	s.awaitIdle()
	files, size := 0, 0
	for n := range journal.Ring {
		if _, err := s.fsys.Stat("/s/" + journal.Name(n)); err == nil {
			files++
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range append([]*memtable{s.active}, s.ring.ready...) {
		size += len(m.rows)
	}
	if files != journals || size != records*s.width {
		t.Errorf("%d journals and memory for %d records, want %d and %d", files, size/s.width, journals, records)
	}
}

func closeStream(t *testing.T, s *Stream) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestQuietStreamGrowsAheadOfAppends(t *testing.T) {
	for _, mode := range modes {
		d, s := onSim(t, mode, quietCapacityMin)
		put(t, s, 1, quietRecords-1)
		wantFootprint(t, s, 2, 2*quietRecords)
		closeStream(t, s)

		s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
		wantFootprint(t, s, 2, 2*quietRecords)
		reader := must[*Reader](t)(OpenReaderOn(d.FS(), "/s"))
		early := must[*Snapshot](t)(s.Snapshot())
		put(t, s, 1)
		wantFootprint(t, s, 2, 2*quietCapacityMin)
		put(t, s, quietCapacityMin)
		if s.counts.waits != 0 {
			t.Errorf("%v: an append has waited for a journal", mode)
		}
		holds(t, s, quietRecords+1+quietCapacityMin, "after the first roll")
		s.awaitIdle()
		late := must[*Snapshot](t)(reader.Snapshot())
		err := errors.Join(checkSnapshot(early), checkSnapshot(late))
		if err != nil || early.End() != quietRecords || late.End() != s.Cursors().Appended {
			t.Errorf("%v: the early snapshot ends at %d, and the reader's at %d: %v", mode, early.End(), late.End(), err)
		}
		early.Close()
		late.Close()
		if err := reader.Close(); err != nil {
			t.Error(err)
		}
		closeStream(t, s)
	}
}

func TestReopenedWriterPreparesItsJournalAtTheFirstAppend(t *testing.T) {
	for _, mode := range modes {
		d, s := onSim(t, mode, quietCapacityMin)
		put(t, s, quietCapacityMin/4)
		closeStream(t, s)

		s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
		wantFootprint(t, s, 2, quietCapacityMin)
		put(t, s, 1)
		wantFootprint(t, s, 2, 2*quietCapacityMin)
		put(t, s, quietCapacityMin/4)
		closeStream(t, s)

		s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{})) // the segment is half full
		wantFootprint(t, s, 2, 2*quietCapacityMin)
		closeStream(t, s)
	}
}

func TestImpatientWriterIsNeverQuiet(t *testing.T) {
	o := Options{Schema: stampSchema, Capacity: quietCapacityMin, WriteStallTimeout: -1}
	s := must[*Stream](t)(CreateOn(sim.New().FS(), "/s", o))
	wantFootprint(t, s, 2, 2*quietCapacityMin)
	closeStream(t, s)
}

// killedWithOneJournal returns a disk with a stream of three records, as release 10 left it.
func killedWithOneJournal(t *testing.T, mode Durability) *sim.Disk {
	t.Helper()
	d, s := onSim(t, mode, quietCapacityMin)
	put(t, s, 3)
	died := d.Kill()
	closeStream(t, s)
	if err := errors.Join(died.FS().Remove("/s/"+journal.Name(1)), died.FS().SyncDir("/s")); err != nil {
		t.Fatal(err)
	}
	return died
}

func TestOpenAddsTheSecondJournal(t *testing.T) {
	s := must[*Stream](t)(OpenOn(killedWithOneJournal(t, Commit).FS(), "/s", OpenOptions{}))
	wantFootprint(t, s, 2, 2*quietRecords)
	closeStream(t, s)
}

// Appends continue however often a seal or a change fails on a full disk.
func TestFailedSealEndsNoLastJournal(t *testing.T) {
	for _, mode := range modes {
		two, first := onSim(t, mode, quietCapacityMin)
		put(t, first, 3)
		for _, d := range []*sim.Disk{two.Kill(), killedWithOneJournal(t, mode)} {
			room(t, d, 0)
			s := must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
			s.awaitIdle()
			room(t, d, 0)
			for range 3 {
				_, unchanged := s.Alter(Change{Capacity: new(2 * quietCapacityMin)})
				if err := s.Seal(); !errors.Is(err, ErrNoSpace) || !errors.Is(unchanged, ErrNoSpace) {
					t.Fatalf("%v: got %v and %v, want ErrNoSpace", mode, err, unchanged)
				}
				put(t, s, 1)
			}
			d.SetCapacity(math.MaxInt64)
			if err := s.Seal(); err != nil {
				t.Errorf("%v: with space: %v", mode, err)
			}
			holds(t, s, 6, "after the seals")
			closeStream(t, s)
		}
		closeStream(t, first)
	}
}

// A full disk refuses only the batch that needs the second journal. A killed writer starts again without space.
func TestQuietStreamOnAFullDisk(t *testing.T) {
	for _, mode := range modes {
		died := killedWithOneJournal(t, mode)
		room(t, died, 0)
		s := must[*Stream](t)(OpenOn(died.FS(), "/s", OpenOptions{}))
		put(t, s, quietCapacityMin-4)
		if _, _, err := s.Append(stamped(quietCapacityMin-1, 2)); !errors.Is(err, ErrNoSpace) {
			t.Errorf("%v: the batch beyond the journal: %v, want ErrNoSpace", mode, err)
		}
		holds(t, s, quietCapacityMin-1, "on the full disk")
		died.SetCapacity(math.MaxInt64)
		put(t, s, 2)
		holds(t, s, quietCapacityMin+1, "with space")
		closeStream(t, s)
	}
}

// Both journals have been in use, and the newer one has a gap. The recovery has no space for a third, and the power
// fails again at each of its operations.
func TestRecoveryNeedsNoThirdJournal(t *testing.T) {
	d, s := onSim(t, Sealed, quietCapacityMin)
	put(t, s, 3)
	noError(t, s.Seal())
	put(t, s, 2)
	noError(t, s.Sync())
	put(t, s, 40, 40, 40)
	s.awaitIdle()
	died := d.Kill()
	closeStream(t, s)
	died.SetBootID([16]byte{7})
	f := must[disk.File](t)(died.FS().OpenRW("/s/" + journal.Name(1)))
	_, err := f.WriteAt(make([]byte, 512), journal.FramesAt+512)
	noError(t, errors.Join(err, f.Sync(), f.Close()))
	random := rand.New(rand.NewPCG(1, 2))
	for at, finished := 0, false; !finished; at++ {
		run := died.Kill()
		room(t, run, 100<<10)
		run.SetHook(sim.FailFrom(at, errors.New("the power is cut")))
		s, err := OpenOn(run.FS(), "/s", OpenOptions{})
		if errors.Is(err, ErrNoSpace) || at > 1000 {
			t.Fatalf("operation %d: %v", at, err)
		}
		after := run.CutRandom(random, 0.5)
		finished = err == nil
		if finished {
			_ = s.Close() // its disk may fail
		}
		s = must[*Stream](t)(OpenOn(after.FS(), "/s", OpenOptions{}))
		snap := must[*Snapshot](t)(s.Snapshot())
		if gaps := snap.Dropped(); len(gaps) != 1 || gaps[0].From != 5 || snap.End() != 125 {
			t.Errorf("a cut at operation %d leaves %d records without %v", at, snap.End(), gaps)
		}
		noError(t, errors.Join(snap.Close(), s.Close()))
	}
}

// The power fails at operations from the quiet start to the first seal.
func TestQuietStreamSurvivesPowerCuts(t *testing.T) {
	type image struct {
		disk    *sim.Disk
		durable Seq
	}
	var mu sync.Mutex
	var images []image
	operations, every := 0, longtest.Pick(97, 19, 1)
	rng := rand.New(rand.NewPCG(1, 2))
	d, s := onSim(t, Commit, quietCapacityMin)
	d.SetHook(func(sim.Op) error {
		mu.Lock()
		defer mu.Unlock()
		if operations++; operations%every != 0 {
			return nil
		}
		durable := s.Cursors().Durable
		images = append(images, image{d.CutRandom(rng, 0.5), durable})
		return nil
	})
	put(t, s, 2, quietRecords, 3*quietRecords, quietCapacityMin)
	s.awaitIdle()
	d.SetHook(nil)
	closeStream(t, s)
	for i, x := range images {
		s := must[*Stream](t)(OpenOn(x.disk.FS(), "/s", OpenOptions{}))
		end := s.Cursors().Appended
		if end < x.durable {
			t.Errorf("image %d ends at %d, and %d records were durable", i, end, x.durable)
		}
		put(t, s, 1)
		holds(t, s, end+1, "after the power cut")
		closeStream(t, s)
	}
	t.Logf("%d images of %d operations", len(images), operations)
	if len(images) == 0 {
		t.Error("no image was made")
	}
}

// Snapshots are taken and read while the maker, or an append that outruns it, replaces the buffer.
func TestQuietStreamGrowsBesideReaders(t *testing.T) {
	for _, batch := range []int{1, 100, 3 * quietRecords} {
		_, s := onSim(t, Os, quietCapacityMin)
		var readers sync.WaitGroup
		readers.Go(func() {
			for end := Seq(0); end < 3*quietRecords; {
				snap := must[*Snapshot](t)(s.Snapshot())
				end = snap.End()
				if err := errors.Join(checkSnapshot(snap), snap.Close()); err != nil {
					t.Errorf("batches of %d, up to %d: %v", batch, end, err)
				}
			}
		})
		for s.Cursors().Appended < 3*quietRecords {
			put(t, s, batch)
		}
		readers.Wait()
		closeStream(t, s)
	}
}
