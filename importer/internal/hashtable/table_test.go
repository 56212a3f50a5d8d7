package hashtable

import (
	"maps"
	"math/rand/v2"
	"testing"
)

func TestTableAgreesWithAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 92))
	var table Table[int]
	want := map[uint64]int{}
	for i := range 20_000 {
		hash := 1 + random.Uint64N(3000)<<random.IntN(40) // many share their low bits, and so their place
		stored, known := want[hash]
		table.Prefetch(hash)
		if found := table.Find(hash); (found != nil) != known || known && *found != stored {
			t.Fatalf("step %d: Find(%d) = %v, want %d, %v", i, hash, found, stored, known)
		}
		value, there := table.Put(hash)
		if there != known || *value != stored {
			t.Fatalf("step %d: Put(%d) = %d, %v, want %d, %v", i, hash, *value, there, stored, known)
		}
		*value, want[hash] = i, i
	}
	got := map[uint64]int{}
	for hash, value := range table.All() {
		got[hash] = *value
	}
	if !maps.Equal(got, want) || table.Len() != len(want) {
		t.Errorf("All yields %d hashes and Len is %d, want %d", len(got), table.Len(), len(want))
	}
}

func TestHashZeroIsKept(t *testing.T) {
	var table Table[struct{}]
	table.Put(0)
	if table.Find(0) == nil {
		t.Error("the hash 0 was taken for a free entry")
	}
}
