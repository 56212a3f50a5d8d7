package stream

import (
	"errors"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/sim"
)

// TestRemoveInterrupted: whatever a power cut leaves of a removal is a stream or can be
// removed, until nothing of it is left.
func TestRemoveInterrupted(t *testing.T) {
	rng := rand.New(rand.NewPCG(*crashSeed, 5))
	for cut := 1; ; cut++ {
		d, s := onSim(t, Commit, 4)
		put(t, s, 4, 4, 2)
		for range s.Consume(t.Context(), "risk", ConsumeOptions{}) {
			break
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		last := crashAfter(d, cut)
		err := RemoveOn(d.FS(), "/s")
		if err == nil && d.Ops() < last {
			break // it was complete
		}
		d = d.CutRandom(rng, 0.5)
		if _, err := d.FS().Stat("/s"); err != nil {
			continue
		}
		if err := RemoveOn(d.FS(), "/s"); err != nil && !errors.Is(err, ErrNotFound) {
			t.Fatalf("after a cut at operation %d: %v", cut, err)
		}
		again, err := CreateOn(d.FS(), "/s", Options{Schema: stampSchema, Capacity: 4})
		if err != nil {
			t.Fatalf("after a cut at operation %d and Remove, Create: %v", cut, err)
		}
		_ = again.Close()
	}
}

// TestCreateAfterRemoveInterrupted: a new stream doesn't get the consumers of one whose
// removal had come to its folders.
func TestCreateAfterRemoveInterrupted(t *testing.T) {
	d, s := onSim(t, Commit, 16)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	fsys := d.FS()
	if err := must[*Consumer](t)(openConsumerOn(fsys, "/s", "risk")).Commit(0); err != nil {
		t.Fatal(err)
	}
	if err := disk.Make(fsys, "/s/"+metafile.Removed, true, disk.Content(nil)); err != nil {
		t.Fatal(err)
	}
	must[int](t)(streamdir.RemoveFiles(fsys, "/s", func(name string) bool { return name != metafile.Removed }))
	s = must[*Stream](t)(CreateOn(fsys, "/s", Options{Schema: stampSchema, Capacity: 16}))
	defer s.Close()
	if cs, err := s.Consumers(); err != nil || len(cs) != 0 {
		t.Errorf("a new stream has consumers %v, %v", cs, err)
	}
}

// TestCreateFinishesRemoval: a program that opens its stream or else creates it can start after any number of crashes
// in Remove and Create. It finds the whole old stream or an empty new one.
func TestCreateFinishesRemoval(t *testing.T) {
	rng := rand.New(rand.NewPCG(*crashSeed, 6))
	start := func(d *sim.Disk) (*Stream, error) {
		s, err := OpenOn(d.FS(), "/s", OpenOptions{})
		if errors.Is(err, ErrNotFound) {
			return CreateOn(d.FS(), "/s", Options{Schema: stampSchema, Capacity: 4})
		}
		return s, err
	}
	for cut := 1; ; cut++ {
		d, old := onSim(t, Commit, 4)
		put(t, old, 4, 4, 2)
		if err := must[*Consumer](t)(openConsumerOn(d.FS(), "/s", "risk")).Commit(3); err != nil {
			t.Fatal(err)
		}
		if err := old.Close(); err != nil {
			t.Fatal(err)
		}
		last := crashAfter(d, cut)
		if err := RemoveOn(d.FS(), "/s"); err == nil && d.Ops() < last {
			break
		}
		for range 8 {
			again := d.CutRandom(rng, 0.5)
			crashAfter(again, 1+rng.IntN(40))
			if s, err := start(again); err == nil {
				_ = s.Close()
			}
			s, err := start(again.CutRandom(rng, 0.5))
			if err != nil {
				t.Fatalf("after a cut at operation %d: %v", cut, err)
			}
			var records Seq
			var consumers int
			if s.Info().ID == old.Info().ID {
				records, consumers = 10, 1
			}
			stats := must[Stats](t)(s.Stats())
			listed := must[[]ConsumerInfo](t)(s.Consumers())
			if stats.NextSeq != records || len(listed) != consumers {
				t.Errorf("after a cut at operation %d: %d records and %d consumers, want %d and %d",
					cut, stats.NextSeq, len(listed), records, consumers)
			}
			_ = s.Close()
		}
	}
}

// TestAbandonedRemoval: a stream that is written again after an interrupted removal keeps its records, even if it
// loses stream.json later.
func TestAbandonedRemoval(t *testing.T) {
	d, s := onSim(t, Commit, 4)
	put(t, s, 4, 2)
	if err := errors.Join(s.Close(), disk.Make(d.FS(), "/s/"+metafile.Removed, true, disk.Content(nil))); err != nil {
		t.Fatal(err)
	}
	fsys := d.FS()
	s = must[*Stream](t)(OpenOn(fsys, "/s", OpenOptions{}))
	if err := errors.Join(s.Close(), fsys.Remove("/s/"+metafile.StreamFile)); err != nil {
		t.Fatal(err)
	}
	if _, err := CreateOn(fsys, "/s", Options{Schema: stampSchema, Capacity: 4}); !errors.Is(err, ErrExists) {
		t.Fatalf("Create: %v, want ErrExists", err)
	}
}

// crashAfter makes the disk crash at its nth operation from now, and returns that operation's number.
func crashAfter(d *sim.Disk, n int) int {
	last := d.Ops() + n
	d.SetHook(func(op sim.Op) error {
		if op.N >= last {
			d.Crash()
		}
		return nil
	})
	return last
}
