package query

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestNth(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 5))
	for range 2000 {
		values, different := make([]uint64, 1+r.IntN(300)), pickOne[uint64](r, 1, 3, 1000)
		for i := range values {
			values[i] = pickOne(r, r.Uint64N(different), ^r.Uint64N(different))
		}
		if r.IntN(4) == 0 {
			slices.Sort(values)
		}
		want, k := slices.Sorted(slices.Values(values)), r.IntN(len(values))
		got := nth(values, k)
		slices.Sort(values[:k])
		slices.Sort(values[k+1:])
		if got != want[k] || !slices.Equal(values, want) {
			t.Fatalf("value %d of %v: got %d, and left %v", k, want, got, values)
		}
	}
}

// Each group has a distribution of its own. Some mislead the sample, which takes the first records of each stride.
func TestQuantilesWithASample(t *testing.T) {
	const n, stride = guessedValuesMin + 5000, 16 * sampleRun
	r := rand.New(rand.NewPCG(6, 6))
	bySample := func(i, sampled, other int64) int64 {
		if i%stride < sampleRun {
			return sampled
		}
		return other
	}
	distributions := []func(i int64) int64{
		func(int64) int64 { return int64(r.ExpFloat64()*1e7) - 1e6 },
		func(int64) int64 { return pickOne[int64](r, 100, 100, 200, r.Int64N(1<<30)) },
		func(i int64) int64 { return 7 * i },
		func(int64) int64 { return 5 },
		func(i int64) int64 { return bySample(i, 0, 1<<29) + r.Int64N(1<<20) },
		func(i int64) int64 { return bySample(i, 1<<29, 0) + r.Int64N(1<<20) },
		func(i int64) int64 { return bySample(i, r.Int64N(1<<30), 1<<29+r.Int64N(1<<20)) },
		func(i int64) int64 { return i%2<<30 + r.Int64N(3) },
	}
	records, groups := make([][]int64, n), make([][]int64, len(distributions)+1)
	for i := range int64(n) {
		group := r.IntN(len(distributions))
		value := distributions[group](i)
		if i%100_000 == 99 { // a group that the sample lacks
			group = len(distributions)
		}
		records[i], groups[group] = []int64{i, 0, value, int64(group)}, append(groups[group], value)
	}
	v := numbered(t, fillLike, 1<<16, records...)
	levels := []int64{0, 500, 999, 1000, 10}
	var aggs []Agg
	for _, level := range levels {
		aggs = append(aggs, Quantile("qty", float64(level)/1000))
	}
	for _, memory := range []int64{1 << 30, 256 << 10} {
		result, err := From(v).By("sym").MaxMemory(memory).Run(t.Context(), aggs...)
		if err != nil {
			t.Fatal(err)
		}
		for group, values := range groups {
			slices.Sort(values)
			for k, level := range levels {
				at := level * int64(len(values)-1)
				lower, upper := values[at/1000], values[(at+999)/1000]
				want := big.NewRat(1000*lower+(upper-lower)*(at%1000), 1000)
				if got := result.At(group, 1+k); got.Rat().Cmp(want) != 0 {
					t.Errorf("group %d, level %d‰, %d bytes: got %v, want %v", group, level, memory, got, want)
				}
			}
		}
	}
}
