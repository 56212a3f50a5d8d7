package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// TestSealInCheckpoint: a node that has all records of a checkpoint, but never applied the entry
// that ended the segment there, ends it when it opens the stream. Its files would have other
// records than all other nodes' from then on.
func TestSealInCheckpoint(t *testing.T) {
	d := sim.New()
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "price", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(state.Definition{Name: "orders", ID: fmt.Sprintf("%032x", 1), Schema: sch, Capacity: 8, Layout: "columns"})
	if err != nil {
		t.Fatal(err)
	}
	var s state.State
	recs := make([]byte, 3*sch.Width())
	store := New(d.FS(), "/", stream.OpenOptions{})
	if err := store.Create(s.Do(command.Command{Kind: command.Create, Body: b}).Stream); err != nil {
		t.Fatal(err)
	}
	o := s.Do(command.Command{Kind: command.Append, Stream: 1, Body: recs})
	if err := store.Append(1, o.First, recs); err != nil {
		t.Fatal(err)
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	s.Do(command.Command{Kind: command.Seal, Stream: 1}) // by others
	for range 2 {
		store = New(d.FS(), "/", stream.OpenOptions{})
		if err := store.Open(s.Stream("orders")); err != nil {
			t.Fatal(err)
		}
		m, err := ManifestOf(d.FS(), store.Stream(1))
		if err != nil || len(m.Files) != 1 || m.End != 3 {
			t.Errorf("sealed files %+v, %v, want one of 3 records", m, err)
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestCreateDamaged: a stream that is younger than the node's checkpoint is damaged when the log comes again.
// The log has all of it.
func TestCreateDamaged(t *testing.T) {
	d := sim.New()
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "price", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(state.Definition{Name: "orders", ID: fmt.Sprintf("%032x", 1), Schema: sch, Capacity: 8, Layout: "columns"})
	if err != nil {
		t.Fatal(err)
	}
	recs := make([]byte, 8*sch.Width())
	for range 2 {
		var s state.State
		store := New(d.FS(), "/", stream.OpenOptions{})
		if err := store.Create(s.Do(command.Command{Kind: command.Create, Body: b}).Stream); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			o := s.Do(command.Command{Kind: command.Append, Stream: 1, Body: recs})
			if err := store.Append(1, o.First, recs); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(store.Seal(1, 16), store.Close(), d.FS().Remove("/orders/00000000000000000000.seg")); err != nil {
			t.Fatal(err)
		}
	}
}
