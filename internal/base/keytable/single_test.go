package keytable

import (
	"errors"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/base/budget"
)

func TestSingleAgreesWithAMap(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 49))
	table, model := NewSingle(3, []uint64{7}, budget.New(nil, 1<<30)), map[[3]uint64]uint64{}
	for range 100_000 {
		key := [3]uint64{rng.Uint64N(40), rng.Uint64N(40), rng.Uint64N(40)}
		count, known := model[key]
		if value, found := table.Find(key[:]); found != known || found && value[0] != 7+count {
			t.Fatalf("Find(%v) = %v, %t; want %d, %t", key, value, found, 7+count, known)
		}
		value, found, err := table.Insert(key[:])
		if err != nil || found != known || value[0] != 7+count {
			t.Fatalf("Insert(%v) = %v, %t, %v; want %d, %t", key, value, found, err, 7+count, known)
		}
		value[0]++
		model[key]++
	}
}

func TestSingleKeepsToItsBudget(t *testing.T) {
	table := NewSingle(1, nil, budget.New(nil, 1<<12))
	var err error
	for key := uint64(0); key < 1<<12 && err == nil; key++ {
		_, _, err = table.Insert([]uint64{key})
	}
	if !errors.Is(err, budget.ErrExceeded) {
		t.Error(err)
	}
}
