package kernel

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// naiveCandle is what a key's sums and prices must be, with math/big.
type naiveCandle struct {
	n, q, open, high, low, close int64
	pq                           big.Int
}

// checkDirect runs all kernels over the same records, a few keys of which repeat often.
func checkDirect(t *testing.T, r *rand.Rand, n int) {
	t.Helper()
	keys := make([]uint16, n)
	p, q := fillSigned(r, n), fillSigned(r, n)
	p64, q64 := make([]int64, n), make([]int64, n)
	spread := 1 + r.IntN(1<<r.IntN(17))
	for i := range keys {
		keys[i] = uint16(r.IntN(spread)) ^ uint16(r.IntN(2)*0xffff)
		p64[i], q64[i] = int64(p[i]), int64(q[i])
	}
	want := map[uint16]*naiveCandle{}
	for i, k := range keys {
		c := want[k]
		x, y := p64[i], q64[i]
		if c == nil {
			c = &naiveCandle{open: x, high: x, low: x}
			want[k] = c
		}
		c.n++
		c.q += y
		c.high, c.low, c.close = max(c.high, x), min(c.low, x), x
		c.pq.Add(&c.pq, new(big.Int).Mul(big.NewInt(x), big.NewInt(y)))
	}
	type cells = [TableSize]Pair
	type prices = [TableSize]Prices
	for name, f := range map[string]func(at *prices, tab *cells){
		"32":           func(_ *prices, tab *cells) { AddCells(tab, keys, p, q) },
		"64":           func(_ *prices, tab *cells) { AddCells(tab, keys, p64, q64) },
		"wide":         func(_ *prices, tab *cells) { AddCells128(tab, keys, p64, q64) },
		"candles 32":   func(at *prices, tab *cells) { AddCandles(at, tab, keys, p, q) },
		"candles 64":   func(at *prices, tab *cells) { AddCandles(at, tab, keys, p64, q64) },
		"candles wide": func(at *prices, tab *cells) { AddCandles128(at, tab, keys, p64, q64) },
	} {
		for _, simd := range []bool{true, false} {
			was := SetFast(simd)
			tab, at := new(cells), new(prices)
			for i := range at {
				at[i] = NoPrices
			}
			f(at, tab)
			SetFast(was)
			what := fmt.Sprintf("%s simd=%v of %d", name, simd, n)
			wide := strings.HasSuffix(name, "wide")
			for i := range tab {
				c, w := tab[i].Sum(), want[uint16(i)]
				if wide {
					c = tab[i][0]
				}
				compareCell(t, what, &c, w, wide)
				if x := at[i]; w != nil && at[i] != NoPrices &&
					(x.Open != w.open || x.High != w.high || x.Low != w.low || x.Close != w.close) {
					t.Fatalf("%s: key %d: %+v, want %+v", what, i, x, w)
				}
				if (at[i] != NoPrices) != (w != nil && strings.HasPrefix(name, "candles")) {
					t.Fatalf("%s: key %d has %+v", what, i, at[i])
				}
			}
		}
	}
}

func compareCell(t *testing.T, what string, c *Cell, w *naiveCandle, wide bool) {
	if w == nil {
		if *c != (Cell{}) {
			t.Fatalf("%s: an empty key has %+v", what, c)
		}
		return
	}
	got, want := big.NewInt(int64(c.Lo)), &w.pq
	if wide {
		got.SetUint64(c.Lo).Add(got, new(big.Int).Lsh(big.NewInt(int64(c.Hi)), 64))
	} else { // wraps
		want = big.NewInt(int64(new(big.Int).And(want, new(big.Int).SetUint64(^uint64(0))).Uint64()))
	}
	if c.N != w.n || c.Q != w.q || got.Cmp(want) != 0 {
		t.Fatalf("%s: %+v (%v), want %+v (%v)", what, c, got, w, want)
	}
}

func fillSigned(r *rand.Rand, n int) []int32 {
	out := make([]int32, n)
	for i, x := range fill[uint32](r, n, 0) {
		out[i] = int32(x)
	}
	return out
}

func TestDirect(t *testing.T) {
	longtest.Sequential(t)
	r := rand.New(rand.NewPCG(5, 5))
	for _, n := range []int{0, 1, 3, 4, 70, longtest.Short(500, 5000)} {
		checkDirect(t, r, n)
	}
}

func FuzzDirect(f *testing.F) {
	f.Add(uint64(1), 7)
	f.Add(uint64(2), 1000)
	f.Fuzz(func(t *testing.T, seed uint64, n int) {
		if n < 0 || n > 3000 {
			t.Skip("outside of what the target explores")
		}
		checkDirect(t, rand.New(rand.NewPCG(seed, 9)), n)
	})
}

func BenchmarkDirect(b *testing.B) {
	const n = 16384
	r := rand.New(rand.NewPCG(5, 5))
	keys := make([]uint16, n)
	for i := range keys {
		keys[i] = uint16(r.IntN(8) * r.IntN(8)) // uneven, as instruments are
	}
	p, q := fillSigned(r, n), fillSigned(r, n)
	for _, simd := range []bool{true, false} {
		cells, prices := new([TableSize]Pair), new([TableSize]Prices)
		for i := range prices {
			prices[i] = NoPrices
		}
		b.Run(fmt.Sprintf("op=cells/simd=%v", simd), func(b *testing.B) {
			defer SetFast(SetFast(simd))
			b.SetBytes(10 * n)
			for b.Loop() {
				AddCells(cells, keys, p, q)
			}
		})
		b.Run(fmt.Sprintf("op=candles/simd=%v", simd), func(b *testing.B) {
			defer SetFast(SetFast(simd))
			b.SetBytes(10 * n)
			for b.Loop() {
				AddCandles(prices, cells, keys, p, q)
			}
		})
	}
}
