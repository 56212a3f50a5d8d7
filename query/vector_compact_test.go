package query

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// The values lie on both sides of the limits at which a test needs wider values than its fields have.
func TestComparisonsOfFieldsOfOneSize(t *testing.T) {
	const n = 1100
	r := rand.New(rand.NewPCG(7, 8))
	for _, kind := range []schema.Kind{schema.I8, schema.U8, schema.I16, schema.U16, schema.I32, schema.U32} {
		s, err := schema.New(schema.Nanosecond, schema.Field{Name: "x", Kind: kind}, schema.Field{Name: "y", Kind: kind})
		if err != nil {
			t.Fatal(err)
		}
		for _, spare := range []int{0, 1, 2, 3} {
			most := int64(1)<<(8*kind.Size()-spare-int(bit(kind.Signed()))) - 1
			recs, values := makeRows(s, 0, n, "small", "sorted", 1), make([][2]int64, n)
			for i, rec := range slices.Collect(slices.Chunk(recs, s.Width())) {
				for f := range 2 {
					if values[i][f] = pickOne(r, 0, 1, most, r.Int64N(most)); kind.Signed() && r.IntN(2) == 0 {
						values[i][f] = ^values[i][f]
					}
					putBits(s, rec, f, uint64(values[i][f]))
				}
			}
			layout := pickOne(r, segment.Columns, segment.Packed)
			v, done := snapshot(t, s, recs, stream.Options{Capacity: n, Layout: layout}, true)
			for text, holds := range map[string]func(x, y int64) bool{
				"x == y":                         func(x, y int64) bool { return x == y },
				"x < y":                          func(x, y int64) bool { return x < y },
				"x - y >= -1":                    func(x, y int64) bool { return x-y >= -1 },
				"x & 6 != 0":                     func(x, _ int64) bool { return x&6 != 0 },
				"x & -2 < 0":                     func(x, _ int64) bool { return x&-2 < 0 },
				"(x + y) & 65 == 64":             func(x, y int64) bool { return (x+y)&65 == 64 },
				"x | y > 1":                      func(x, y int64) bool { return x|y > 1 },
				fmt.Sprint("x + y > ", most):     func(x, y int64) bool { return x+y > most },
				fmt.Sprint("x & ", most, " > 0"): func(x, _ int64) bool { return x&most > 0 },
			} {
				want := int64(0)
				for _, p := range values {
					want += int64(bit(holds(p[0], p[1])))
				}
				p, err := ParseWhere(s, text)
				if err != nil {
					t.Fatal(err)
				}
				got, err := From(v).Where(p).Run(context.Background(), Count())
				if err != nil || got.At(0, 0).String() != fmt.Sprint(want) {
					t.Fatalf("%v up to %d: %s: %v, want %d records", kind, most, text, err, want)
				}
			}
			done()
		}
	}
}
