package keytable

import (
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/base/budget"
)

// 5,000 of a million pairs are in use, around 0 so that half of the keys are negative.
func TestRepeatedSparseKeysGetADirectIndex(t *testing.T) {
	for name, c := range map[string]struct {
		table    *Table
		isDirect bool
	}{
		"an ample budget": {New(2, nil, budget.New(nil, 1<<30)), true},
		"a small budget":  {New(2, nil, budget.New(nil, 1<<20)), false},
		"a shard":         {NewShard(2, nil, budget.New(nil, 1<<30)), false},
	} {
		r := rand.New(rand.NewPCG(1, 2))
		pairs := make([][2]uint64, 5000)
		for i := range pairs {
			pairs[i] = [2]uint64{r.Uint64N(2000) - 1000, r.Uint64N(500) - 250}
		}
		want := map[[2]uint64]uint32{}
		keys, ids := [][]uint64{make([]uint64, Batch), make([]uint64, Batch)}, make([]uint32, Batch)
		for range 300 {
			for i := range ids {
				pair := pairs[r.IntN(len(pairs))]
				keys[0][i], keys[1][i] = pair[0], pair[1]
			}
			if err := c.table.Insert(keys, ids); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			for i, id := range ids {
				pair := [2]uint64{keys[0][i], keys[1][i]}
				if earlier, isKnown := want[pair]; (isKnown && earlier != id) || [2]uint64(c.table.Key(id)) != pair {
					t.Fatalf("%s: %v has the id %d, and had %d", name, pair, id, earlier)
				}
				want[pair] = id
			}
		}
		if c.table.IsDirect() != c.isDirect || c.table.Len() != len(want) {
			t.Errorf("%s: %d keys of %d; direct: %v", name, c.table.Len(), len(want), c.table.IsDirect())
		}
	}
}
