package query

import (
	"math/big"
	"math/rand/v2"
	"testing"
)

// The dividends are at or next to a point where the rounding changes, with operands of every length.
func TestRoundedQuotients(t *testing.T) {
	r := rand.New(rand.NewPCG(4, 4))
	number := func(length int) *big.Int {
		x := int192{r.Uint64(), r.Uint64(), r.Uint64() >> 1}.big()
		return x.Rsh(x, uint(191-length))
	}
	asVector := func(values []int192) (v vector) {
		for _, x := range values {
			low, fits := x.int64()
			if !fits {
				v = vector{wide: values}
				break
			}
			v.narrow = append(v.narrow, uint64(low))
		}
		v.measure()
		return v
	}
	for range 1500 {
		quotientBits, divisorBits, least := r.IntN(70), r.IntN(70), r.Int64N(2)
		var dividends, divisors []int192
		for range 70 {
			d := number(divisorBits)
			d.Add(d, big.NewInt(least))
			n := new(big.Int).Mul(number(quotientBits), d)
			n.Add(n, new(big.Int).Rsh(d, 1)).Add(n, big.NewInt(pickOne(r, -1, 0, 1, r.Int64N(1<<20))))
			n.Mul(n, big.NewInt(pickOne[int64](r, -1, 1)))
			dividends, divisors = append(dividends, int192Big(n)), append(divisors, int192Big(d))
		}
		got := new(register).divide(asVector(dividends), asVector(divisors))
		for i, d := range divisors {
			if null := got.null != nil && got.null[i]; null != (d.sign() == 0) {
				t.Fatalf("a divisor of %v: null is %v", d.big(), null)
			}
			if d.sign() == 0 {
				continue
			}
			want := ratOf(roundHalfEven(new(big.Rat).SetFrac(dividends[i].big(), d.big()), 0)).Num()
			if got.at(i).big().Cmp(want) != 0 || got.at(i).approximate() > got.max {
				t.Fatalf("%v / %v: got %v within %v, want %v", dividends[i].big(), d.big(), got.at(i).big(), got.max, want)
			}
		}
	}
}
