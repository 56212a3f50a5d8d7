// Package evolved creates and checks streams with several schema versions, for tests.
package evolved

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Must ends the test if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Schema returns the schema with fields such as "px:i32:2".
func Schema(t testing.TB, fields ...string) *schema.Schema {
	t.Helper()
	all := make([]schema.Field, len(fields))
	for i, text := range fields {
		var err error
		all[i], err = schema.ParseField(text)
		Must(t, err)
	}
	s, err := schema.New(0, all...)
	Must(t, err)
	return s
}

// Create writes a closed stream with four random versions. Each has 25 records, in segments of up to 10 and
// in a random layout. The last five records are in a journal.
func Create(t testing.TB, dir string, seed uint64) *schematest.Model {
	t.Helper()
	rng := rand.New(rand.NewPCG(seed, 1))
	m := schematest.New(Schema(t, "a:i8", "b:u16:2", "c:i32"))
	s, err := stream.Create(dir, stream.Options{Schema: m.Newest().Schema, Capacity: 10})
	Must(t, err)
	for version := range 4 {
		if version > 0 {
			_, err = s.Alter(stream.Change{Schema: new(m.RandomChange(rng)), Layout: new(segment.Layout(rng.IntN(3)))})
			Must(t, err)
		}
		for range 5 {
			v := m.Views[rng.IntN(len(m.Views))]
			view, err := s.WithSchema(v.Schema)
			Must(t, err)
			_, _, err = view.Append(m.RandomRows(rng, v, 5, false))
			Must(t, err)
		}
	}
	Must(t, s.Close())
	return m
}

// Check compares the stream in dir with the newest version of the model, and returns the number of dropped records.
func Check(t testing.TB, dir string, m *schematest.Model) (dropped int) {
	t.Helper()
	r, err := stream.OpenReader(dir)
	Must(t, err)
	defer func() { Must(t, r.Close()) }()
	snap, err := r.Snapshot()
	Must(t, err)
	defer func() { Must(t, snap.Close()) }()
	if int(snap.End()) != m.Len() || !snap.Schema().Equal(m.Newest().Schema) {
		t.Fatalf("%d records of %v, want %d of %v", snap.End(), snap.Schema(), m.Len(), m.Newest().Schema)
	}
	for b, err := range snap.Range(0, snap.End()) {
		if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
			dropped += int(gap.To - gap.From)
			continue
		}
		Must(t, err)
		got, err := b.Rows(nil)
		Must(t, err)
		if want, _ := m.Rows(m.Newest(), int(b.First()), int(b.End())); !bytes.Equal(got, want) {
			t.Fatalf("records [%d, %d):\n got %x\nwant %x", b.First(), b.End(), got, want)
		}
	}
	return dropped
}
