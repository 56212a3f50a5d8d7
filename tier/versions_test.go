package tier

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// An evolving is a tiered stream with its model. Its Tier was opened before any schema change.
type evolving struct {
	*archive
	rng     *rand.Rand
	model   *schematest.Model
	batches uint64
}

func newEvolving(t *testing.T, seed uint64) *evolving {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "a", Kind: schema.U8},
		schema.Field{Name: "b", Kind: schema.I16})
	noError(t, err)
	dir := filepath.Join(t.TempDir(), "fills")
	created, err := stream.Create(dir, stream.Options{Schema: s, Capacity: 8, Durability: stream.Os,
		Layout: segment.Layout(seed % 3)})
	noError(t, err)
	noError(t, created.Close())
	e := &evolving{archive: &archive{t: t, b: new(storetest.Memory)}, rng: rand.New(rand.NewPCG(seed, 1)),
		model: schematest.New(s)}
	e.tr = openTier(t, dir, e.b, Options{entriesMax: 4, Sync: func() error { return e.s.Sync() }})
	e.s, err = stream.Open(dir, attach(t, e.tr))
	noError(t, err)
	t.Cleanup(func() { noError(t, e.s.Close()) })
	_, err = e.s.Alter(stream.Change{Tier: new(`{"url": "file:///unused"}`)})
	noError(t, err)
	e.write()
	noError(t, e.upload(e.tr, 0))
	return e
}

func (e *evolving) write() {
	v := e.model.Views[e.rng.IntN(len(e.model.Views))]
	s, err := e.s.WithSchema(v.Schema)
	noError(e.t, err)
	e.batches++
	_, _, err = s.AppendOnce(stream.ProducerID{1}, e.batches, e.model.RandomRows(e.rng, v, 1+e.rng.IntN(12), false))
	noError(e.t, err)
}

func (e *evolving) change() {
	_, err := e.s.Alter(stream.Change{Schema: new(e.model.RandomChange(e.rng))})
	noError(e.t, err)
}

// wantRecords compares the records below end with the model, in the snapshot's newest version.
func (e *evolving) wantRecords(r *stream.Reader, end stream.Seq) {
	e.t.Helper()
	snap, err := r.Snapshot()
	noError(e.t, err)
	var got []byte
	for b, err := range snap.Range(0, snap.End()) {
		noError(e.t, err)
		got, err = b.Rows(got)
		noError(e.t, err)
	}
	if want, _ := e.model.Rows(e.model.Views[snap.Versions().Len()-1], 0, int(end)); !bytes.Equal(got, want) {
		e.t.Fatalf("%d records differ from the model's %d", snap.End(), end)
	}
	noError(e.t, snap.Close())
}

func (e *evolving) wantRestored(end stream.Seq) (dest string) {
	e.t.Helper()
	dest = filepath.Join(e.t.TempDir(), "restored")
	_, err := Restore(e.t.Context(), e.b, e.tr.id(), dest, e.options())
	noError(e.t, err)
	r, err := stream.OpenReader(dest)
	noError(e.t, err)
	e.wantRecords(r, end)
	noError(e.t, r.Close())
	return dest
}

func TestSchemaChangesAgainstModel(t *testing.T) {
	for seed := range longtest.Short[uint64](1, 6) {
		e := newEvolving(t, seed)
		for range 20 {
			switch e.rng.IntN(6) {
			case 0:
				e.change()
			case 1:
				_, err := e.tr.Upload(t.Context())
				noError(t, err)
			case 2:
				_, err := e.s.Retain(retention.Policy{KeepRecords: 1}, false)
				noError(t, err)
			default:
				e.write()
			}
		}
		e.change() // the tail has several versions
		e.write()
		e.change()
		e.write()
		end, err := e.tr.ShipTail(t.Context())
		if noError(t, err); int(end) != e.model.Len() {
			t.Fatalf("the tail ends at %d of %d", end, e.model.Len())
		}
		e.wantProducer(e.wantRestored(end))
		_, err = e.fresh().Upload(t.Context()) // it compares the tail first
		noError(t, err, e.upload(e.tr, 0))
		_, err = e.s.Retain(retention.Policy{KeepRecords: 1}, false)
		noError(t, err)
		r, _ := newReader(t, e.tr, 0)
		e.wantRecords(r, end)
		if report := e.verify(); len(report.Problems)+len(report.Warnings) > 0 {
			t.Errorf("seed %d: %+v", seed, report)
		}
		e.wantRestored(end)
	}
}

// wantProducer requires that a restored stream knows the newest batch.
func (e *evolving) wantProducer(dir string) {
	v := e.model.Views[0].Schema
	s, err := stream.Open(dir, stream.OpenOptions{Schema: v})
	noError(e.t, err)
	if _, _, err = s.AppendOnce(stream.ProducerID{1}, e.batches, make([]byte, v.Width())); !errors.As(err,
		new(*stream.ProducerError)) {
		e.t.Errorf("other records under the newest number: %v", err)
	}
	noError(e.t, s.Close())
}

func TestOlderReleaseRefusesAlteredRoot(t *testing.T) {
	e := newEvolving(t, 0)
	readByOlder := func() error {
		b, err := e.tr.store.whole(t.Context(), rootKey(e.tr.seen().Number), rootMax)
		noError(t, err)
		return metafile.DecodeSidecarUpTo(rootVersionIndexed, "", b, new(manifest))
	}
	noError(t, readByOlder())
	e.change()
	noError(t, e.upload(e.tr, 0))
	if err := readByOlder(); !errors.Is(err, ErrVersion) {
		t.Errorf("got %v, want ErrVersion", err)
	}
}

func TestHealAcrossSchemaChange(t *testing.T) {
	e := newEvolving(t, 1)
	older := e.wantRestored(stream.Seq(e.model.Len()))
	e.change()
	from := uint64(e.model.Len())
	e.write()
	noError(t, e.upload(e.tr, 0))
	end := stream.Seq(e.model.Len())
	if _, err := openTier(t, older, e.b, Options{}).Heal(t.Context(), false); !errors.Is(err, ErrForked) {
		t.Errorf("a copy without the version: got %v, want ErrForked", err)
	}
	dir := e.wantRestored(end)
	noError(t, os.Remove(segmentPath(dir, 0)), os.Truncate(segmentPath(dir, from), 70))
	report, err := openTier(t, dir, e.b, Options{}).Heal(t.Context(), false)
	if noError(t, err); len(report.Healed) != 2 {
		t.Errorf("healed %v, want two segments", report.Healed)
	}
	r, err := stream.OpenReader(dir)
	noError(t, err)
	e.wantRecords(r, end)
	noError(t, r.Close())
}

// The bucket may have a version that starts after its last record. A copy that takes over lowers its start.
func TestRestoreOfVersionBeyondTheEnd(t *testing.T) {
	e := newEvolving(t, 2)
	uploaded := stream.Seq(e.model.Len())
	e.write()
	e.change()
	noError(t, e.tr.withSource(func(s *source) error {
		s.durable = uint64(uploaded)
		return e.tr.upload(t.Context(), s, new(UploadReport))
	}))
	dir := e.wantRestored(uploaded)
	s, err := stream.Open(dir, stream.OpenOptions{Schema: e.model.Newest().Schema})
	noError(t, err)
	_, _, err = s.Append(make([]byte, s.Schema().Width()))
	noError(t, err, s.Close())
	successor := openTier(t, dir, e.b, Options{})
	noError(t, successor.Adopt(t.Context()))
	_, err = successor.ShipTail(t.Context())
	noError(t, err)
	report, err := Restore(t.Context(), e.b, e.tr.id(), filepath.Join(t.TempDir(), "again"), Options{})
	if noError(t, err); report.End != uploaded+1 {
		t.Errorf("restored up to %d, want %d", report.End, uploaded+1)
	}
}

func TestTailOfUnknownVersionIsCorrupt(t *testing.T) {
	e := newEvolving(t, 0)
	h := e.s.Info().Versions()
	renamed, err := h.With(schema.Change{Rename: []schema.Rename{{From: "a", To: "c"}}}, 0)
	noError(t, err)
	s, id := renamed.Newest().Stored, e.tr.info.ID
	r := &restore{store: e.tr.store, tail: []tailRows{{0, 1, make([]byte, s.Width()), s.Tag(id)}}}
	_, err = r.tailByVersion(renamed, id)
	noError(t, err)
	if _, err := r.tailByVersion(h, id); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v, want ErrCorrupt", err)
	}
}
