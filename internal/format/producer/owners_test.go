package producer

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"reflect"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

func numberedID(n int) (id ID) {
	binary.BigEndian.PutUint64(id[:], uint64(n))
	return id
}

// The model has no sessions: a takeover fences every other instance that was ever admitted.
func TestOwnersAgainstModel(t *testing.T) {
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 0))
		o, admitted, fenced := new(Owners), map[run]bool{}, map[run]bool{}
		for step := range 300 {
			x := run{ID{byte(r.IntN(3))}, Instance{byte(r.IntN(2 + step/10))}}
			s := Session{x.instance, uint64(r.IntN(2)), uint64(r.IntN(2))}
			var err error
			op := r.IntN(6)
			switch op {
			case 0, 1:
				err = o.Claim(x.id, s, op == 1)
			case 2:
				err = o.Use(x.id, s)
			case 3:
				o.Release(x.id, s.Node, s.Token)
			case 4:
				o.ReleaseAll(func(old Session) bool { return old.Node == s.Node })
			case 5:
				saved := o.Save()
				if o, err = saved.Load(); err != nil || !reflect.DeepEqual(o.Save(), saved) {
					t.Fatalf("seed %d, step %d: the table changed when it was reloaded: %v", seed, step, err)
				}
			}
			if op > 2 {
				continue
			}
			if errors.Is(err, ErrFenced) != fenced[x] || o.Fenced(x.id, x.instance) != fenced[x] {
				t.Fatalf("seed %d, step %d: got %v, and the model says fenced: %v", seed, step, err, fenced[x])
			}
			for other := range admitted {
				fenced[other] = fenced[other] || err == nil && op == 1 && other.id == x.id && other != x
			}
			admitted[x] = true
		}
	}
}

func TestOwnersAreBounded(t *testing.T) {
	longtest.Sequential(t)
	var o Owners
	for n := range FencedMax + 10 {
		if err := o.Claim(ID{}, Session{Instance: Instance(numberedID(n))}, true); err != nil {
			t.Fatal(err)
		}
	}
	if got := o.Save().FencedCount(); got != FencedMax || o.Fenced(ID{}, Instance(numberedID(8))) ||
		!o.Fenced(ID{}, Instance(numberedID(9))) {
		t.Errorf("%d instances are fenced, want the newest %d", got, FencedMax)
	}
}

func TestHeldProducersAreKept(t *testing.T) {
	var table Table
	held := 1
	table.Protect(func(id ID) bool { return binary.BigEndian.Uint64(id[:]) < uint64(held) })
	next := 0
	add := func(count int) {
		for range count {
			table.Add(Entry{numberedID(next), Batch{Number: 1, First: uint64(next), Count: 1}})
			next++
		}
	}
	known := func(n int) bool { return table.by[numberedID(n)] != nil }
	add(ProducersMax)
	table.Touch(numberedID(1), ProducersMax)
	add(1)
	if !known(0) || !known(1) || known(2) || len(table.by) != ProducersMax {
		t.Fatalf("held %v, touched %v, oldest %v, of %d", known(0), known(1), known(2), len(table.by))
	}
	held = 1 << 20
	if add(20); len(table.by) != ProducersMax+20 {
		t.Fatalf("%d producers while all are held", len(table.by))
	}
	held = 0
	if add(30); len(table.by) != ProducersMax {
		t.Errorf("%d producers after they were released", len(table.by))
	}
}

func FuzzSavedOwners(f *testing.F) {
	f.Add(make([]byte, sessionSize), make([]byte, runSize), []byte{1})
	f.Fuzz(func(t *testing.T, sessions, former, fenced []byte) {
		o, err := SavedOwners{sessions, former, fenced}.Load()
		if err == nil && o.Save().FencedCount() != len(fenced)/runSize {
			t.Error("fenced instances were lost")
		}
	})
}

func TestAnonymousInstancesDisplaceNobody(t *testing.T) {
	var o Owners
	visit := func(id ID, instance Instance) {
		if err := o.Use(id, Session{Instance: instance}); err != nil || !o.Release(id, 0, 0) {
			t.Fatalf("%x: %v, or it was not released", id, err)
		}
	}
	gateway, anonymous := ID{1}, ID{2}
	visit(gateway, Instance{9})
	for i := range formerMax + 1 {
		id := ID{3, byte(i), byte(i >> 8)}
		visit(id, Anonymous(id))
	}
	if err := o.Use(anonymous, Session{Instance: Anonymous(anonymous)}); err != nil {
		t.Fatal(err)
	}
	for id, old := range map[ID]Instance{gateway: {9}, anonymous: Anonymous(anonymous)} {
		if err := o.Claim(id, Session{Instance: Instance{8}}, true); err != nil || !o.Fenced(id, old) {
			t.Errorf("%x: %v, or the takeover did not fence the old instance", id, err)
		}
	}
}
