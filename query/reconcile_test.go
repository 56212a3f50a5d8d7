package query

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var reconcileByKey = ReconcileOptions{Keys: []FieldPair{{Left: "key"}}}

// modelDifferences returns pairs of sequence numbers, with −1 for no record.
func modelDifferences(left, right []keyedRecord) (pairs [][2]int) {
	free := map[int64][]int{}
	for j, r := range right {
		free[r.key] = append(free[r.key], j)
	}
	for i, l := range left {
		if at := slices.IndexFunc(free[l.key], func(j int) bool { return right[j].n == 10*l.n }); at >= 0 {
			free[l.key] = slices.Delete(free[l.key], at, at+1)
		} else {
			pairs = append(pairs, [2]int{i, -1})
		}
	}
	for n, p := range pairs {
		if key := left[p[0]].key; len(free[key]) > 0 {
			pairs[n][1], free[key] = free[key][0], free[key][1:]
		}
	}
	for j, r := range right {
		if slices.Contains(free[r.key], j) {
			pairs = append(pairs, [2]int{-1, j})
		}
	}
	return pairs
}

func TestReconcileMatchesModel(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 3))
	var left, right []keyedRecord
	for range 20_000 {
		r := keyedRecord{0, random.Int64N(9000), random.Int64N(5) - 2}
		if random.IntN(200) > 0 {
			left = append(left, r)
		}
		if r.n *= 10; random.IntN(100) == 0 {
			r.n = random.Int64N(11)
		}
		if random.IntN(200) > 0 {
			right = append(right, r)
		}
	}
	v := largeKeyed.snapshot(t, left)
	for round, workers := range []int{1, 3, 1, 3} {
		own := From(v).Workers(workers)
		own.share = 1
		shuffled := round >= 2
		if shuffled {
			random.Shuffle(len(right), func(i, j int) { right[i], right[j] = right[j], right[i] })
		}
		other := From(keyedStream{capacity: 7000, kind: schema.I32, scale: 1}.snapshot(t, right))
		r, want := orPanic(Reconcile(t.Context(), own, other, reconcileByKey)), modelDifferences(left, right)
		if paired := r.Equal + r.Differing; r.Len() != len(want) ||
			int(paired+r.Missing) != len(left) || int(paired+r.Extra) != len(right) {
			t.Fatalf("got %d differences and %d pairs, want %d differences", r.Len(), paired, len(want))
		}
		for i, pair := range want {
			d, got := r.At(i), [2]int{-1, -1}
			for side, record := range []*ComparedRecord{d.Left, d.Right} {
				if record != nil {
					got[side] = int(record.Seq)
				}
			}
			if got != pair || slices.Equal(d.Fields, []int{1}) != (min(pair[0], pair[1]) >= 0) {
				t.Fatalf("difference %d: got %v in fields %v, want %v", i, got, d.Fields, pair)
			}
		}
		_, err := Reconcile(t.Context(), From(v).MaxMemory(900<<10), other, reconcileByKey)
		if errors.Is(err, ErrMemory) != shuffled {
			t.Errorf("shuffled %v, in a small budget: %v", shuffled, err)
		}
	}
}

func TestReconcileComparesExactValues(t *testing.T) {
	var fields []comparedField
	for _, scale := range []uint8{0, 1, 18} {
		for _, kind := range []schema.Kind{schema.I64, schema.U64} {
			fields = append(fields, comparedField{Kind: kind, Scale: scale})
		}
	}
	values := []uint64{0, 1, 10, 11, 1e18, 1e19, math.MaxInt64, 1 << 63, math.MaxUint64, math.MaxUint64 - 9}
	for pair := range len(fields) * len(fields) {
		left, right := fields[pair/len(fields)], fields[pair%len(fields)]
		convert := orPanic(newFieldConverter(left, right, nil))
		for _, b := range values {
			word, ok := b, true
			if convert != nil {
				word, ok = convert(b)
			}
			for _, a := range values {
				x, y := fieldValue(a, left.Kind, left.Scale), fieldValue(b, right.Kind, right.Scale)
				if got := ok && word == a; got != (x.Rat().Cmp(y.Rat()) == 0) {
					t.Errorf("%v == %v is %v", x, y, got)
				}
			}
		}
	}
}

func TestReconcileComparesStringsByName(t *testing.T) {
	left, right := dictionary.New([16]byte{}), dictionary.New([16]byte{})
	for _, texts := range [][2]string{{"A", "B"}, {"B", "A"}, {"C", "D"}, {"77", "E"}} {
		orPanic(left.Assign("key", texts[0]))
		orPanic(right.Assign("key", texts[1]))
	}
	o := reconcileByKey
	o.Left, o.Right = left, right
	r := orPanic(Reconcile(t.Context(),
		From(largeKeyed.snapshot(t, []keyedRecord{{0, 1, 1}, {0, 2, 2}, {0, 3, 3}, {0, 4, 4}, {0, 0, 5}})),
		From(largeKeyed.snapshot(t, []keyedRecord{{0, 2, 1}, {0, 1, 2}, {0, 3, 3}, {0, 77, 4}, {0, 0, 5}})), o))
	if r.Equal != 4 || r.Missing != 1 || r.Extra != 1 || r.At(0).Left.Seq != 2 {
		t.Errorf("got %+v, want only C missing and D extra", r)
	}
}

func TestReconcileNeedsEveryRecord(t *testing.T) {
	whole := smallKeyed.snapshot(t, []keyedRecord{{1, 1, 0}})
	cut := smallKeyed.snapshot(t, []keyedRecord{{-1, 1, 0}, {-1, 2, 0}, {1, 3, 0}})
	for _, v := range [][2]*stream.Snapshot{{whole, cut}, {cut, whole}} {
		if _, err := Reconcile(t.Context(), From(v[0]), From(v[1]), reconcileByKey); !errors.Is(err, ErrIncomplete) {
			t.Errorf("got %v, want ErrIncomplete", err)
		}
	}
	reported := 0
	partial := From(cut).OnMissing(func(*stream.DroppedError) { reported++ })
	if r := orPanic(Reconcile(t.Context(), From(whole), partial, reconcileByKey)); r.Len() != 2 || reported != 1 {
		t.Errorf("got %d differences and %d reports, want 2 and 1", r.Len(), reported)
	}
}
