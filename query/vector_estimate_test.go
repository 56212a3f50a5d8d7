package query

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/schema"
)

var threeFactors = mustSchema(schema.New(schema.Nanosecond, schema.Field{Name: "a", Kind: schema.I64},
	schema.Field{Name: "b", Kind: schema.I64}, schema.Field{Name: "c", Kind: schema.I64}))

// Many quotients are at or next to a half, where only the exact factors decide. The size of the operands changes
// from segment to segment.
func TestQuotientsOfWideProducts(t *testing.T) {
	const null, segment = 7, 50
	r := rand.New(rand.NewPCG(5, 9))
	var records [][]int64
	for range 60 {
		length, extra := pickOne(r, 4, 40, 58, 58), pickOne(r, 4, 20, 50)
		for range segment {
			half := r.Int64N(1 << length)
			a := pickOne(r, half, half-1, half+1, -half, null)
			b := (r.Int64N(1<<extra) | 1) * pickOne[int64](r, -1, 1)
			records = append(records, []int64{0, a, b, pickOne(r, 2*half, -2*half, 2*half, half/3, 0)})
		}
	}
	records[1234] = []int64{0, 1 << 62, 1 << 62, 3} // its quotient is wide
	v := numbered(t, threeFactors, segment, records...)
	for text, parts := range map[string]func(a, b, c *big.Int) (n, d *big.Int){
		"a * b / c":             func(a, b, c *big.Int) (n, d *big.Int) { return a.Mul(a, b), c },
		"-(a * 3) / (c * b)":    func(a, b, c *big.Int) (n, d *big.Int) { return a.Mul(a, big.NewInt(-3)), c.Mul(c, b) },
		"(a * b + 1) / abs(-c)": func(a, b, c *big.Int) (n, d *big.Int) { return a.Mul(a, b).Add(a, one), c.Abs(c) },
	} {
		got := orPanic(runText(From(v).By("seq").Null("a", null), "max(round("+text+", 0))", "", ""))
		for i, x := range records {
			n, d := parts(big.NewInt(x[1]), big.NewInt(x[2]), big.NewInt(x[3]))
			want := ""
			if x[1] != null && d.Sign() != 0 {
				want = ratOf(roundHalfEven(new(big.Rat).SetFrac(n, d), 0)).Num().String()
			}
			if value := got.At(i, 1).String(); value != want {
				t.Fatalf("%s of %v: got %q, want %q", text, x[1:], value, want)
			}
		}
	}
}

// closeProducts returns records whose products a × b differ by less than floating point can tell.
func closeProducts() [][]int64 {
	r := rand.New(rand.NewPCG(6, 9))
	records := make([][]int64, 3000)
	for i := range records {
		records[i] = []int64{0, 1<<60 + r.Int64N(2000), 1<<59 + r.Int64N(2000), int64(min(len(records)-i, 9))}
	}
	return records
}

func TestComparisonsOfWideProducts(t *testing.T) {
	records := closeProducts()
	v := numbered(t, threeFactors, 100, records...)
	productOf := func(x []int64) *big.Int {
		n := big.NewInt(x[1])
		return n.Mul(n, big.NewInt(x[2])).Mul(n, big.NewInt(x[3]))
	}
	for _, at := range []int{2000, 2995} {
		x, counts := records[at], map[int]int{}
		for _, other := range records {
			if other[3] != 2 {
				counts[productOf(other).Cmp(productOf(x))]++
			}
		}
		k := fmt.Sprintf("%d * %d * %d", x[1], x[2], x[3])
		for where, want := range map[string]int{
			"< " + k: counts[-1], "== " + k: counts[0], ">= " + k: counts[0] + counts[1], "is null": 1,
		} {
			got := resultText(runText(From(v).Null("c", 2), "count()", "a * b * c "+where, ""))
			if got != fmt.Sprint(want) {
				t.Errorf("%s: %s records, want %d", where, got, want)
			}
		}
	}
}

func TestRankingOfWideProducts(t *testing.T) {
	v := numbered(t, threeFactors, 100, closeProducts()...)
	for _, selected := range []string{"max(a * b)", "max(-a * b)", "sum(-a * b * c)", "max(a * b - c)"} {
		q := From(v).By("seq").Top(5, 0).Null("c", 2)
		want, _ := rankedRows(t, q, rankNever, selected, "", "")
		got, ranked := rankedRows(t, q, rankAlways, selected, "", "")
		wantLines(t, selected, got, want)
		if !ranked {
			t.Errorf("%s: no ranking", selected)
		}
	}
}

// Most records have the largest value, and the lowest keys come last.
func TestRankingOfTies(t *testing.T) {
	var records [][]int64
	for i := range int64(2000) {
		records = append(records, []int64{i, min(i%5, 1), (1000 - i) / 4, -i})
	}
	q := From(numbered(t, threeFactors, 100, records...)).By("b", "c").Top(9, 0)
	want, _ := rankedRows(t, q, rankNever, "max(a)", "", "")
	got, ranked := rankedRows(t, q, rankAlways, "max(a)", "", "")
	if !ranked || !slices.Equal(got, want) {
		t.Errorf("ranked: %v, got %v, want %v", ranked, got, want)
	}
}
