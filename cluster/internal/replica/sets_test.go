package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// TestSetPowerCuts cuts power at every operation of a set's creation and removal. A layout never
// lists a missing partition, and repeating the step completes it.
func TestSetPowerCuts(t *testing.T) {
	longtest.SlowSequential(t)
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	body, err := json.Marshal(state.NewSet{Partitions: 2, Key: "n",
		Name: "fills", ID: fmt.Sprintf("%032x", 1), Schema: sch, Capacity: 8, Layout: "columns"})
	if err != nil {
		t.Fatal(err)
	}
	s := state.State{Level: state.LevelSets}
	members := s.Do(command.Command{Kind: command.CreateSet, Body: body}).Created
	step := func(d *sim.Disk, create bool) error {
		store := New(d.FS(), "/", stream.OpenOptions{})
		if create {
			return errors.Join(store.Create(members[0]), store.Create(members[1]), store.WriteLayouts(&s),
				store.Close())
		}
		return errors.Join(store.Remove(members[0]), store.Remove(members[1]))
	}
	present := func(d *sim.Disk) [3]bool {
		store := New(d.FS(), "/", stream.OpenOptions{})
		_, err := store.ReadSet("fills")
		first, _ := store.Holds(members[0])
		second, _ := store.Holds(members[1])
		return [3]bool{err == nil, first, second}
	}
	d := sim.New()
	for _, create := range []bool{true, false} {
		for i, image := range cutsDuring(t, d, func() error { return step(d, create) }) {
			if got := present(image); got[0] && got != [3]bool{true, true, true} {
				t.Fatalf("create %v, cut %d: layout and partitions present: %v", create, i, got)
			}
			if err := step(image, create); err != nil || present(image) != [3]bool{create, create, create} {
				t.Fatalf("create %v, cut %d: after a retry: %v, %v", create, i, present(image), err)
			}
		}
	}
}

// cutsDuring returns what a power cut may leave at each operation of f.
func cutsDuring(t *testing.T, d *sim.Disk, f func() error) []*sim.Disk {
	var mu sync.Mutex
	var images []*sim.Disk
	rng := rand.New(rand.NewPCG(1, 2))
	d.SetHook(func(sim.Op) error {
		mu.Lock()
		defer mu.Unlock()
		images = append(images, d.CutRandom(rng, 0.5))
		return nil
	})
	defer d.SetHook(nil)
	if err := f(); err != nil {
		t.Fatal(err)
	}
	mu.Lock() // a background goroutine may still be in the hook
	defer mu.Unlock()
	return slices.Clone(images)
}
