package keytable

import (
	"errors"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/base/budget"
)

func TestCountsAgainstAMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, keys := range []uint64{1, 9, 700, 60_000} {
		mem := budget.New(nil, 1<<30)
		counts, want := NewCounts(2, mem), map[[2]uint64]int64{}
		for range 150 {
			n, delta := r.IntN(1000), 1-2*r.Int64N(2)
			batch := [][]uint64{make([]uint64, n+1), make([]uint64, n+1)}
			for i := range n {
				key := [2]uint64{r.Uint64N(keys), r.Uint64N(2) << 63}
				batch[0][i], batch[1][i] = key[0], key[1]
				want[key] += delta
			}
			if err := counts.Add(batch, n, delta); err != nil {
				t.Fatal(err)
			}
		}
		table, err := counts.Table()
		if err != nil {
			t.Fatal(err)
		}
		left := 0
		for key, count := range want {
			var id [1]uint32
			table.Lookup([][]uint64{key[:1], key[1:]}, id[:])
			if count == 0 && id[0] == Absent {
				continue
			}
			if count == 0 || id[0] == Absent || int64(table.Value(id[0])[0]) != count {
				t.Fatalf("%d keys: %v has the id %d, and should have the count %d", keys, key, id[0], count)
			}
			left++
		}
		if table.Len() != left {
			t.Errorf("%d keys: %d are left, want %d", keys, table.Len(), left)
		}
		table.Free()
		if mem.Used() != 0 {
			t.Errorf("%d keys: %d bytes stay reserved", keys, mem.Used())
		}
	}
}

func TestCountsNeedMemoryOnlyForKeysThatStay(t *testing.T) {
	counts, batch := NewCounts(1, budget.New(nil, 64<<10)), [][]uint64{make([]uint64, 300)}
	add := func(round int, delta int64) error {
		for i := range batch[0] {
			batch[0][i] = uint64(300*round + i)
		}
		return counts.Add(batch, 300, delta)
	}
	for round := range 1000 {
		if err := errors.Join(add(round, 1), add(round, -1)); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	for round := 0; round < 1000 && err == nil; round++ {
		err = add(round, 1)
	}
	if !errors.Is(err, budget.ErrExceeded) {
		t.Errorf("keys that stay: %v", err)
	}
}

// Keys with one hash fill many lines, and more of them pass the first line than it can count.
func TestCountsOfCollidingKeys(t *testing.T) {
	const n = 400
	for _, hash := range []uint64{0, tagMask} {
		counts, keys := NewCounts(1, budget.New(nil, 1<<20)), [][]uint64{make([]uint64, n)}
		if err := counts.reserve(n); err != nil {
			t.Fatal(err)
		}
		for i := range n {
			keys[0][i] = uint64(i)
			counts.add(hash, keys, i, 1)
		}
		for done, i := range rand.New(rand.NewPCG(3, 4)).Perm(n) {
			counts.add(hash, keys, i, ^uint64(0))
			if counts.n != n-done-1 {
				t.Fatalf("hash %x: %d keys are left after %d removals", hash, counts.n, done+1)
			}
		}
	}
}
