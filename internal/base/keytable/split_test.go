package keytable

import (
	"errors"
	"maps"
	"math/rand/v2"
	"testing"
)

func TestSplitterSendsEachKeyToOneShare(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for shares := 1; shares <= SharesMax; shares++ {
		sums := make([]map[uint64]uint64, shares)
		for i := range sums {
			sums[i] = map[uint64]uint64{}
		}
		s := NewSplitter(shares, 1, func(share int, columns [][]uint64) error {
			for i, key := range columns[0] {
				sums[share][key] += columns[1][i]
			}
			return nil
		})
		want, got := map[uint64]uint64{}, map[uint64]uint64{}
		keys, values := make([]uint64, 3*Batch), make([]uint64, 3*Batch)
		for range 120 {
			n := r.IntN(len(keys))
			for i := range n {
				keys[i], values[i] = r.Uint64N(500), r.Uint64()
				want[keys[i]] += values[i]
			}
			if err := s.Add([][]uint64{keys[:n], values[:n]}); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		for _, own := range sums {
			maps.Copy(got, own)
			if len(own) < len(want)/shares/2 {
				t.Errorf("one of %d shares has %d of %d keys", shares, len(own), len(want))
			}
		}
		if !maps.Equal(got, want) {
			t.Errorf("%d shares: wrong sums", shares)
		}
	}
}

func TestSplitterReportsErrors(t *testing.T) {
	full := errors.New("full")
	for n, early := range map[int]error{1: nil, (parcelsPerShare + 1) * parcelKeys: full} {
		s := NewSplitter(2, 1, func(int, [][]uint64) error { return full })
		if err := s.Add([][]uint64{make([]uint64, n)}); !errors.Is(err, early) {
			t.Errorf("adding %d keys: %v", n, err)
		}
		if err := s.Close(); !errors.Is(err, full) {
			t.Errorf("closing after %d keys: %v", n, err)
		}
	}
}
