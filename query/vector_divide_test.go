package query

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/testkit/longtest"
)

// The dividends are at or next to a point where the rounding changes, with operands of every length.
func TestRoundedQuotients(t *testing.T) {
	r := rand.New(rand.NewPCG(4, 4))
	number := func(length int) *big.Int {
		x := exact.Int{r.Uint64(), r.Uint64(), r.Uint64() >> 1}.Big()
		return x.Rsh(x, uint(191-length))
	}
	for range longtest.Short(300, 1500) {
		divisorBits := r.IntN(62)
		quotientBits := r.IntN(62 - divisorBits)
		var x, y vector
		var want []uint64
		for range 70 {
			d := number(divisorBits)
			d.Add(d, one)
			n := new(big.Int).Mul(number(quotientBits), d)
			n.Add(n, new(big.Int).Rsh(d, 1)).Add(n, big.NewInt(pickOne(r, -1, 0, 1, r.Int64N(1<<20))))
			n.Mul(n, big.NewInt(pickOne[int64](r, -1, 1)))
			x.narrow, y.narrow = append(x.narrow, uint64(n.Int64())), append(y.narrow, d.Uint64())
			want = append(want, uint64(ratOf(roundHalfEven(new(big.Rat).SetFrac(n, d), 0)).Num().Int64()))
		}
		x.measure()
		y.measure()
		got := new(register).divide(x, y)
		for i, q := range got.narrow {
			if q != want[i] || got.at(i).Approximate() > got.max {
				t.Fatalf("%d / %d: got %d within %v, want %d",
					int64(x.narrow[i]), y.narrow[i], int64(q), got.max, int64(want[i]))
			}
		}
	}
}

func TestRemaindersOfAConstant(t *testing.T) {
	r := rand.New(rand.NewPCG(4, 5))
	for range 2000 {
		d := max(1, pickOne(r, r.Int64(), math.MaxInt64, 1<<62)>>r.IntN(63))
		multiple := r.Int64() / d * d
		values := []int64{0, d, -d, multiple, multiple - 1, -multiple, r.Int64(), math.MaxInt64, math.MinInt64}
		x := vector{narrow: make([]uint64, len(values)), max: 1 << 63}
		copy(signed64(x.narrow), values)
		for i, got := range new(register).remainder(x, uint64(d)).narrow {
			if int64(got) != values[i]%d {
				t.Fatalf("%d %% %d: got %d", values[i], d, int64(got))
			}
		}
	}
}
