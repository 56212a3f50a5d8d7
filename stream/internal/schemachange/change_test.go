package schemachange

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

type fillV1 struct {
	Seq uint64
	TS  int64
	Qty int32
	_   [4]byte
}

type fillV2 struct {
	Seq uint64
	TS  int64
	Qty int32
	Fee uint32
}

func addField(name string, k schema.Kind, value int64) stream.Change {
	added := schema.NewField{Field: schema.Field{Name: name, Kind: k}, Default: value}
	return stream.Change{Schema: &schema.Change{Add: []schema.NewField{added}}}
}

func createFills(t *testing.T, o stream.Options) (*stream.Stream, string) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "fills")
	o.Schema = parseSchema(t, "qty:i32")
	s, err := stream.Create(dir, o)
	succeed(t, err)
	t.Cleanup(func() { _ = s.Close() }) // some tests close it themselves
	return s, dir
}

func readAs[T any](t *testing.T, dir string) ([]T, error) {
	t.Helper()
	r, err := stream.OpenReader(dir)
	succeed(t, err)
	defer func() { succeed(t, r.Close()) }()
	snap, err := r.Snapshot()
	succeed(t, err)
	defer func() { succeed(t, snap.Close()) }()
	var all []T
	for b, err := range snap.Range(0, snap.End()) {
		succeed(t, err)
		if all, err = stream.Records(all, b); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// The new field takes the place of padding, so the width cannot tell the versions apart.
func TestOldProgramAfterSameWidthChange(t *testing.T) {
	s, dir := createFills(t, stream.Options{})
	dirty := func() []byte { return bytes.Repeat([]byte{1}, 24) }
	first, _, err := s.AppendOnce(stream.ProducerID{1}, 1, dirty())
	succeed(t, err)
	_, err = s.Alter(addField("fee", schema.U32, 7))
	succeed(t, err)
	_, _, err = s.Append(dirty())
	succeed(t, err)
	succeed(t, s.Close())

	s, err = stream.Open(dir, stream.OpenOptions{})
	succeed(t, err)
	if _, _, err := s.Append(dirty()); !errors.Is(err, stream.ErrSchemaChanged) {
		t.Fatalf("raw append without a version: %v", err)
	}
	old, err := stream.Bind[fillV1](s)
	succeed(t, err)
	retry := []fillV1{{TS: 0x0101010101010101, Qty: 0x01010101}}
	if again, _, err := old.AppendOnce(stream.ProducerID{1}, 1, retry); err != nil || again != first {
		t.Fatalf("retry across the change: %d, %v", again, err)
	}
	batch := []fillV1{{Qty: 3}}
	if _, _, err = old.Append(batch); err != nil || batch[0].Seq != 2 {
		t.Fatalf("%+v, %v", batch, err)
	}
	current, err := stream.Bind[fillV2](s)
	succeed(t, err)
	_, _, err = current.Append([]fillV2{{Qty: 4, Fee: 9}})
	succeed(t, err)
	succeed(t, s.Close())

	got, err := readAs[fillV2](t, dir)
	if err != nil || len(got) != 4 || got[0].Fee != 7 || got[1].Fee != 7 || got[2].Fee != 7 || got[3].Fee != 9 {
		t.Fatalf("%+v, %v", got, err)
	}
	if got, err := readAs[fillV1](t, dir); err != nil || got[3] != (fillV1{Seq: 3, Qty: 4}) {
		t.Fatalf("%+v, %v", got, err)
	}
}

// After a field is retired and another of its kind is added, two versions have the same layout.
func TestBindChoosesByFieldNames(t *testing.T) {
	type withTax struct {
		Seq uint64
		TS  int64
		Qty int32
		Tax uint32
	}
	type unclear struct {
		Seq uint64
		TS  int64
		Qty int32
		X   uint32
	}
	s, dir := createFills(t, stream.Options{})
	_, err := s.Alter(addField("fee", schema.U32, 1))
	succeed(t, err)
	replace := addField("tax", schema.U32, 2)
	replace.Schema.Retire = []string{"fee"}
	_, err = s.Alter(replace)
	succeed(t, err)
	fees, err := stream.Bind[fillV2](s)
	succeed(t, err)
	_, _, err = fees.Append([]fillV2{{Fee: 50}})
	succeed(t, err)
	if got, err := readAs[withTax](t, dir); err != nil || got[0].Tax != 2 {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err := readAs[fillV2](t, dir); err != nil || got[0].Fee != 50 {
		t.Errorf("%+v, %v", got, err)
	}
	if _, err := stream.Bind[unclear](s); !errors.Is(err, stream.ErrSchemaMismatch) {
		t.Errorf("a struct that fits both versions: %v", err)
	}
}

func TestAppendsAndTailsDuringSchemaChanges(t *testing.T) {
	const writers, each = 3, 300
	s, dir := createFills(t, stream.Options{Capacity: 16, Durability: stream.Os})
	fills, err := stream.Bind[fillV1](s)
	succeed(t, err)
	r, err := stream.OpenReader(dir)
	succeed(t, err)
	defer func() { succeed(t, r.Close()) }()
	var wg sync.WaitGroup
	defer wg.Wait()
	for range writers {
		wg.Go(func() {
			for range each / 5 {
				if _, _, err := fills.Append([]fillV1{{Qty: 1}, {Qty: 2}, {Qty: 3}, {Qty: 4}, {Qty: 5}}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Go(func() {
		for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
			if _, err := s.Alter(addField(name, schema.I64, -1)); err != nil {
				t.Error(err)
			}
		}
	})
	var got []fillV1
	for b, err := range r.Tail(t.Context(), 0) {
		succeed(t, err)
		got, err = stream.Records(got, b)
		if succeed(t, err); len(got) >= writers*each {
			break
		}
	}
	for i, f := range got {
		if f != (fillV1{Seq: uint64(i), Qty: int32(1 + i%5)}) {
			t.Fatalf("record %d: %+v", i, f)
		}
	}
}

// A power loss during Alter leaves the old or the new schema. With the new one, no record is lost.
func TestSchemaChangeCrashImages(t *testing.T) {
	for _, durability := range []stream.Durability{stream.Commit, stream.Sealed, stream.Os} {
		rng := rand.New(rand.NewPCG(uint64(durability), 1))
		d, first := sim.New(), parseSchema(t, "a:i8", "b:u16")
		m := schematest.New(first)
		s, err := streamtest.Create(d.FS(), "/s", stream.Options{Schema: first, Capacity: 8, Durability: durability})
		succeed(t, err)
		for range 3 {
			for range 3 {
				_, _, err = s.Append(m.RandomRows(rng, m.Views[0], 7, true))
				succeed(t, err)
			}
			images := imagesDuring(d, rng, func() { _, err = s.Alter(stream.Change{Schema: new(m.RandomChange(rng))}) })
			succeed(t, err)
			for i := len(images) - 1; i >= 0; i -= longtest.Pick(13, 4, 1) { // there are three kinds of image
				checkCrashImage(t, images[i], m, durability == stream.Commit, i == len(images)-1)
			}
		}
		succeed(t, s.Close())
	}
}

// imagesDuring returns crash images from before each operation of f, and last the emptiest one after it.
func imagesDuring(d *sim.Disk, from *rand.Rand, f func()) []*sim.Disk {
	var mu sync.Mutex
	var images []*sim.Disk
	rng := rand.New(rand.NewPCG(from.Uint64(), 0))
	d.SetHook(func(sim.Op) error {
		mu.Lock()
		defer mu.Unlock()
		images = append(images, d.Kill(), d.CutRandom(rng, 0), d.CutRandom(rng, 0.5))
		return nil
	})
	f()
	d.SetHook(nil)
	mu.Lock()
	defer mu.Unlock()
	return append(images[:len(images):len(images)], d.CutRandom(rng, 0))
}

func checkCrashImage(t *testing.T, image *sim.Disk, m *schematest.Model, durable, done bool) {
	t.Helper()
	s, err := streamtest.Open(image.FS(), "/s", stream.OpenOptions{})
	if err != nil {
		t.Fatalf("%v\n%v", err, image)
	}
	defer func() { succeed(t, s.Close()) }()
	versions := s.Info().Versions().Len()
	changed := versions == len(m.Views)
	if !changed && (done || versions != len(m.Views)-1) {
		t.Fatalf("%d versions, want %d", versions, len(m.Views))
	}
	snap, err := s.Snapshot()
	succeed(t, err)
	defer func() { succeed(t, snap.Close()) }()
	if (changed || durable) && (int(snap.End()) != m.Len() || len(snap.Dropped()) > 0) {
		t.Fatalf("%d of %d records, without %v", snap.End(), m.Len(), snap.Dropped())
	}
	for b, err := range snap.Range(0, snap.End()) {
		if !errors.Is(err, stream.ErrDropped) {
			succeed(t, err)
			rows, err := b.Rows(nil)
			expectRows(t, m, m.Views[versions-1], int(b.First()), int(b.End()), rows, err)
		}
	}
}

// A copy can have a stream.json that is newer than its records.
func TestRestoreLowersVersionStart(t *testing.T) {
	s, dir := createFills(t, stream.Options{})
	_, _, err := s.Append(make([]byte, 2*24))
	succeed(t, err)
	restored := dir + "-copy"
	_, err = restoring.Copy(context.Background(), dir, restored)
	succeed(t, err)
	_, _, err = s.Append(make([]byte, 5*24))
	succeed(t, err)
	_, err = s.Alter(addField("fee", schema.U32, 7))
	succeed(t, err)
	settings, err := os.ReadFile(filepath.Join(dir, "stream.json"))
	succeed(t, err)
	succeed(t, os.WriteFile(filepath.Join(restored, "stream.json"), settings, 0o600))

	copied, err := stream.Open(restored, stream.OpenOptions{})
	succeed(t, err)
	succeed(t, copied.Close())
	if info, err := stream.ReadInfo(restored); err != nil || info.History.Newest().From != 2 {
		t.Fatalf("%+v, %v", info, err)
	}
}
