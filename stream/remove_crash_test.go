package stream

import (
	"errors"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/disk/sim"
	"example.com/ledger/internal/metafile"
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
		last := d.Ops() + cut
		d.SetHook(func(op sim.Op) error {
			if op.N >= last {
				d.Crash()
			}
			return nil
		})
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
	must[int](t)(removeFiles(fsys, "/s", func(name string) bool { return name != metafile.Removed }))
	s = must[*Stream](t)(CreateOn(fsys, "/s", Options{Schema: stampSchema, Capacity: 16}))
	defer s.Close()
	if cs, err := s.Consumers(); err != nil || len(cs) != 0 {
		t.Errorf("a new stream has consumers %v, %v", cs, err)
	}
}
