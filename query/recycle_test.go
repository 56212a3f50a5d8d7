package query

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/base/parallel"
)

// Beside synced appends, queries get the memory that other queries have filled.
func TestQueriesThatShareRecycledMemory(t *testing.T) {
	const groupCount, perGroup = 128, 4097
	r := rand.New(rand.NewPCG(7, 7))
	records, groups := make([][]int64, groupCount*perGroup), make([][]int64, groupCount)
	for i := range records {
		group, value := i%groupCount, r.Int64N(1<<16)
		records[i] = []int64{int64(i), 0, value, int64(group)}
		groups[group] = append(groups[group], value)
	}
	v := numbered(t, fillLike, 1<<16, records...)
	var want [groupCount][2]int64
	for group, values := range groups {
		slices.Sort(values)
		want[group][0] = values[perGroup/2]
		want[group][1] = int64(len(slices.Compact(values)))
	}
	parallel.Synced.Note(parallel.Now() + time.Hour) // so that the append stays recent however slow the test is
	defer parallel.Synced.IsWithin(parallel.Now()+2*time.Hour, 0)

	var callers sync.WaitGroup
	for workers := 1; workers <= 3; workers++ {
		callers.Go(func() {
			for range 3 {
				result, err := From(v).By("sym").Workers(workers).Run(t.Context(), Quantile("qty", 0.5), Distinct("qty"))
				if err != nil {
					t.Error(err)
					return
				}
				for group := range want {
					for k, value := range want[group] {
						if got := result.At(group, 1+k); got.Rat().Cmp(big.NewRat(value, 1)) != 0 {
							t.Errorf("%d workers, group %d, aggregate %d: got %v, want %d", workers, group, k, got, value)
						}
					}
				}
			}
		})
	}
	callers.Wait()
}
