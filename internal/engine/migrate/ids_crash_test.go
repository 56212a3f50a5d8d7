package migrate

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// These tests cover the three ways in which a stream comes to have IDs or long names. Its segments then hold only
// short forms of the names, so schemas.json must be in place whenever the stream is.

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// crashImages returns what kills and power cuts may leave during f, and what a power cut leaves at least after it.
func crashImages(d *sim.Disk, f func()) (during []*sim.Disk, after *sim.Disk) {
	var mu sync.Mutex
	var found []*sim.Disk // not the result itself: a background goroutine may enter the hook while this function returns
	rng, seen := rand.New(rand.NewPCG(49, 0)), map[uint64]bool{}
	d.SetHook(func(op sim.Op) error {
		if !op.Kind.Changes() {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		images := []*sim.Disk{d.Kill(), d.CutRandom(rng, 0)}
		for range longtest.Pick(0, 3, 40) {
			images = append(images, d.CutRandom(rng, rng.Float64()))
		}
		for _, image := range images {
			if sum := image.Sum(); !seen[sum] {
				seen[sum] = true
				found = append(found, image)
			}
		}
		return nil
	})
	f()
	d.SetHook(nil)
	mu.Lock()
	defer mu.Unlock()
	return slices.Clone(found), d.CutRandom(rng, 0)
}

// survivor returns the schema and records of the stream /s in an image, or nil if there is no stream. The stream
// must verify before and after recovery, and keep its names through the loss and repair of stream.json.
func survivor(t *testing.T, image *sim.Disk) (*schema.Schema, []string) {
	t.Helper()
	root := t.TempDir()
	dir := filepath.Join(root, "s")
	noError(t, sim.Copy(disk.OS(), root, image.FS(), "/"))
	report, verifyErr := verify.Stream(t.Context(), dir)
	s, err := stream.Open(dir, stream.OpenOptions{})
	if errors.Is(err, stream.ErrNotFound) {
		return nil, nil
	}
	if err != nil || verifyErr != nil || !report.OK {
		t.Fatalf("open: %v; verify: %v, %+v\n%v", err, verifyErr, report, image)
	}
	found, records := s.Info().Versions().Newest().Schema, texts(t, disk.OS(), dir)
	noError(t, s.Close())
	s, err = stream.Open(dir, stream.OpenOptions{Schema: found})
	noError(t, err)
	_, _, err = s.Append(make([]byte, found.Width()))
	noError(t, err)
	noError(t, s.Seal())
	noError(t, s.Close())
	if report, err = verify.Stream(t.Context(), dir); err != nil || !report.OK {
		t.Fatalf("verify after recovery: %v, %+v\n%v", err, report, image)
	}

	before := texts(t, disk.OS(), dir) // each line has the names
	noError(t, os.Remove(filepath.Join(dir, "stream.json")))
	repair, err := verify.Repair(t.Context(), dir, verify.RepairOptions{Apply: true})
	if err != nil || !repair.After.OK {
		t.Fatalf("repair: %v, %+v\n%v", err, repair, image)
	}
	if repaired := texts(t, disk.OS(), dir); !slices.Equal(repaired, before) {
		t.Fatalf("repair leaves %q, want %q\n%v", repaired, before, image)
	}
	return found, records
}

func TestCrashWhileCreatingIDs(t *testing.T) {
	d := sim.New()
	o := stream.Options{Schema: schematest.Parse("id:uuid client_order_id:char24"), Capacity: 4}
	during, after := crashImages(d, func() {
		s, err := createOn(d.FS(), "/s", o)
		noError(t, err)
		t.Cleanup(func() { noError(t, s.Close()) })
	})
	for _, image := range append(during, after) {
		found, _ := survivor(t, image)
		if found == nil && image != after {
			// What the attempt left must not lend its names to another stream.
			other := stream.Options{Schema: schematest.Parse("another_long_name:char8"), Capacity: 4}
			s, err := createOn(image.FS(), "/s", other)
			noError(t, err)
			noError(t, s.Close())
			if found, _ = survivor(t, image); found == nil || !found.Equal(other.Schema) {
				t.Fatalf("a second attempt creates %v\n%v", found, image)
			}
		} else if found == nil || !found.Equal(o.Schema) {
			t.Fatalf("the stream has %v\n%v", found, image)
		}
	}
}

// plainStream creates a stream without IDs or long names, with a sealed segment and an active one.
func plainStream(t *testing.T, d *sim.Disk, dir string) *stream.Stream {
	plain := schematest.Parse("qty:u32 id_hi:u64 id_lo:u64")
	s, err := createOn(d.FS(), dir, stream.Options{Schema: plain, Capacity: 4, Durability: stream.Commit})
	noError(t, err)
	_, _, err = s.Append(schematest.IDRows(plain, rand.New(rand.NewPCG(49, 1)), 0, 6))
	noError(t, err)
	return s
}

func TestCrashWhileAlteringToIDs(t *testing.T) {
	for name, change := range map[string]schema.Change{
		"an ID":       {Add: []schema.NewField{{Field: schema.Field{Name: "client_order_id", Kind: schema.Char24}}}},
		"a long name": {Rename: []schema.Rename{{From: "qty", To: schematest.LongName}}},
	} {
		t.Run(name, func(t *testing.T) {
			d := sim.New()
			s := plainStream(t, d, "/s")
			old := texts(t, d.FS(), "/s")
			during, after := crashImages(d, func() {
				_, err := s.Alter(stream.Change{Schema: &change})
				noError(t, err)
			})
			noError(t, s.Close())
			altered := texts(t, d.FS(), "/s")
			for _, image := range append(during, after) {
				_, records := survivor(t, image)
				if !slices.Equal(records, altered) && (image == after || !slices.Equal(records, old)) {
					t.Fatalf("the stream has %q\n%v", records, image)
				}
			}
		})
	}
}

func TestCrashWhileMigratingToIDs(t *testing.T) {
	d := sim.New()
	noError(t, plainStream(t, d, "/old").Close())
	o := Options{Schema: schematest.Parse("ordered_quantity:u32 id:uuid"),
		Renamed: map[string]string{"ordered_quantity": "qty"}}
	run := func(d *sim.Disk) {
		_, err := runOn(t.Context(), d.FS(), "/old", "/s", o)
		noError(t, err)
	}
	during, after := crashImages(d, func() { run(d) })
	migrated := texts(t, d.FS(), "/s")
	for _, image := range append(during, after) {
		found, records := survivor(t, image)
		if found == nil && image != after {
			run(image)
			found, records = survivor(t, image)
		}
		if len(records) != 6 || !slices.Equal(records, migrated) || !found.Equal(o.Schema) {
			t.Fatalf("the stream has %q\n%v", records, image)
		}
	}
}
