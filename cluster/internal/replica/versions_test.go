package replica

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// An evolution is a log with schema changes and appends in all versions, and a node that has applied it.
type evolution struct {
	*testing.T
	rng   *rand.Rand
	model *schematest.Model
	log   []command.Command
	whole peer
}

func newEvolution(t *testing.T, seed uint64) *evolution {
	first, err := schema.New(schema.Nanosecond, schema.Field{Name: "a", Kind: schema.U8},
		schema.Field{Name: "b", Kind: schema.I16})
	must(t, err)
	e := &evolution{T: t, rng: rand.New(rand.NewPCG(seed, 1)), model: schematest.New(first)}
	add := func(kind command.Kind, body any) {
		b, err := json.Marshal(body)
		must(t, err)
		e.log = append(e.log, command.Command{Kind: kind, Stream: 1, Body: b})
	}
	add(command.Create, state.Definition{Name: "orders", ID: fmt.Sprintf("%032x", 1), Schema: first, Capacity: 8,
		Layout: []string{"columns", "rows", "packed"}[seed%3]})
	for _, step := range "aacaccaaca" {
		if step == 'c' {
			add(command.AlterSchema, state.NewSchema{Change: e.model.RandomChange(e.rng)})
			continue
		}
		v := e.rng.IntN(len(e.model.Views))
		e.log = append(e.log, command.Command{Kind: command.Append, Stream: 1, Version: command.Version{Index: uint8(v)},
			Body: e.model.RandomRows(e.rng, e.model.Views[v], 1+e.rng.IntN(9), false)})
	}
	e.log = append(e.log, command.Command{Kind: command.Seal, Stream: 1})
	e.whole = e.node(sim.New(), len(e.log))
	return e
}

// state returns the state after some entries, by way of a checkpoint.
func (e *evolution) state(entries int) *state.State {
	s := &state.State{Level: state.LevelChanges}
	for _, c := range e.log[:entries] {
		must(e.T, s.Do(c).Err)
	}
	b, err := s.Encode()
	must(e.T, err)
	s, err = state.Decode("checkpoint", b)
	must(e.T, err)
	return s
}

func on(d *sim.Disk) peer { return peer{d.FS(), New(d.FS(), "/", stream.OpenOptions{})} }

func (e *evolution) node(d *sim.Disk, entries int) peer {
	p := on(d)
	p.apply(e.T, e.state(0), e.log[:entries])
	must(e.T, p.store.Sync())
	return p
}

// finish starts a node from a checkpoint, applies the rest of the log, and compares its files and records.
func (e *evolution) finish(p peer, checkpoint int, what string) {
	e.Helper()
	s := e.state(checkpoint)
	if err := p.store.Open(s.Stream("orders")); err != nil {
		e.Fatalf("%s: %v", what, err)
	}
	p.apply(e.T, s, e.log[checkpoint:])
	got, err := p.Manifest(e.Context(), "")
	want, wantErr := e.whole.Manifest(e.Context(), "")
	must(e.T, err, wantErr)
	a, err := json.Marshal(got.Schemas)
	b, wantErr := json.Marshal(want.Schemas)
	if must(e.T, err, wantErr); !reflect.DeepEqual(got.Files, want.Files) || !bytes.Equal(a, b) {
		e.Fatalf("%s: other files or versions than a node that applied the whole log", what)
	}
	snap, err := p.store.Stream(1).Snapshot()
	must(e.T, err)
	var rows []byte
	for b, err := range snap.Range(0, snap.End()) {
		must(e.T, err)
		rows, err = b.Rows(rows)
		must(e.T, err)
	}
	if want, _ := e.model.Rows(e.model.Newest(), 0, e.model.Len()); !bytes.Equal(rows, want) {
		e.Fatalf("%s: other records than the model", what)
	}
	must(e.T, snap.Close(), p.store.Close())
}

// images returns what a crash or a power loss can leave at each operation of f.
func (e *evolution) images(d *sim.Disk, f func()) (images []*sim.Disk) {
	made := make(chan *sim.Disk, 1<<14)
	d.SetHook(func(sim.Op) error {
		rng := rand.New(rand.NewPCG(uint64(d.Ops()), 2))
		made <- d.CutRandom(rng, float64(rng.IntN(3))/2)
		return nil
	})
	f()
	d.SetHook(nil)
	seen := map[uint64]bool{}
	for len(made) > 0 {
		if image := <-made; !seen[image.Sum()] {
			seen[image.Sum()], images = true, append(images, image)
		}
	}
	return images
}

func TestPowerLossDuringSchemaChange(t *testing.T) {
	longtest.Sequential(t)
	e := newEvolution(t, 1)
	for i, c := range e.log {
		if c.Kind != command.AlterSchema {
			continue
		}
		d, after := sim.New(), e.state(i+1).Stream("orders")
		p := e.node(d, i)
		for _, image := range e.images(d, func() { must(t, p.store.Seal(1, after.Next), p.store.Sync()) }) {
			e.finish(on(image), i, "before the checkpoint")
		}
		for _, image := range e.images(d, func() { must(t, p.store.Alter(after)) }) {
			e.finish(on(image), i+1, "after the checkpoint")
		}
		must(t, p.store.Close())
	}
}

// The other node may be past the checkpoint, and the node may restart from its old checkpoint or the new one.
func TestFetchAcrossSchemaChanges(t *testing.T) {
	for seed := range longtest.Short[uint64](8, 60) {
		e := newEvolution(t, seed)
		old := 1 + e.rng.IntN(len(e.log)-1)
		counts := old + 1 + e.rng.IntN(len(e.log)-old)
		has := counts + e.rng.IntN(len(e.log)-counts+1)
		p, other := e.node(sim.New(), old), e.node(sim.New(), has)
		if seed%4 == 0 {
			must(t, p.store.Close())
			p, old = on(sim.New()), counts
		}
		must(t, p.store.Close(), p.store.Fetch(t.Context(), other, e.state(counts).Stream("orders")))
		e.finish(p, []int{old, counts}[seed%2], fmt.Sprintf("seed %d: entries %d, %d, %d", seed, old, counts, has))
		must(t, other.store.Close(), e.whole.store.Close())
	}
}

// After an interrupted fetch the log must be able to continue from the old checkpoint. Files arrive in any
// order, so the interruption may leave a gap; the node then fetches again when it starts.
func TestPowerLossDuringFetchOfVersions(t *testing.T) {
	longtest.SlowSequential(t)
	e, d := newEvolution(t, 3), sim.New()
	p, want := e.node(d, 2), e.state(len(e.log)).Stream("orders")
	must(t, p.store.Close())
	images := e.images(d, func() { must(t, p.store.Fetch(t.Context(), e.whole, want)) })
	m, err := e.whole.Manifest(t.Context(), "")
	must(t, err)
	for _, f := range m.Files[:len(m.Files)-1] {
		gap := d.Kill()
		must(t, gap.FS().Remove("/orders/"+f.Name))
		images = append(images, gap)
	}
	for _, image := range images {
		restarted := on(image)
		must(t, restarted.store.Fetch(t.Context(), e.whole, e.state(2).Stream("orders")))
		e.finish(restarted, 2, "an interrupted fetch")
	}
}

// Records that were set aside come back in their own version, from the log or from another node.
func TestCutBeforeSchemaChange(t *testing.T) {
	e := newEvolution(t, 2)
	for from := 0; from < e.model.Len(); from += 3 {
		p, checkpoint := e.node(sim.New(), len(e.log)), 1
		must(t, p.store.Close(), p.store.Cut(&BadError{Name: "orders", From: uint64(from)}))
		if from%2 == 0 {
			checkpoint = len(e.log)
			must(t, p.store.Fetch(t.Context(), e.whole, e.state(checkpoint).Stream("orders")))
		}
		e.finish(p, checkpoint, fmt.Sprint("cut at ", from))
	}
}
