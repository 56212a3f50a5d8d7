package timemath

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"
	"time"
)

// nearest returns n*by + add as the nearest int64, by arithmetic that cannot overflow.
func nearest(n *big.Int, by, add int64) int64 {
	x := new(big.Int).Mul(n, big.NewInt(by))
	x.Add(x, big.NewInt(add))
	switch {
	case x.IsInt64():
		return x.Int64()
	case x.Sign() < 0:
		return math.MinInt64
	}
	return math.MaxInt64
}

// extreme returns numbers of every magnitude, and often one next to a limit.
func extreme(random *rand.Rand) int64 {
	if random.IntN(4) == 0 {
		return []int64{math.MinInt64, 0, math.MaxInt64}[random.IntN(3)] + random.Int64N(3) - 1
	}
	return int64(random.Uint64()) >> random.IntN(64)
}

func TestAgainstBigIntegers(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for range 20_000 {
		n, by, add := extreme(random), extreme(random)&math.MaxInt64, extreme(random)
		if got, want := MulAdd(n, by, add), nearest(big.NewInt(n), by, add); got != want {
			t.Fatalf("%d*%d + %d is %d, want %d", n, by, add, got, want)
		}

		per := []int64{1, 1e3, 1e6, 1e9}[random.IntN(4)]
		second, nanos, step := extreme(random)>>8, random.Int64N(1e9), 1e9/per
		at := time.Unix(second, nanos)
		if got, want := Floor(at, per), nearest(big.NewInt(second), per, nanos/step); got != want {
			t.Fatalf("floor of %v in 1/%d s is %d, want %d", at, per, got, want)
		}
		if got, want := Ceil(at, per), nearest(big.NewInt(second), per, (nanos+step-1)/step); got != want {
			t.Fatalf("ceiling of %v in 1/%d s is %d, want %d", at, per, got, want)
		}
		if got, want := Duration(n, per), nearest(big.NewInt(n), step, 0); int64(got) != want {
			t.Fatalf("%d ticks of 1/%d s last %d, want %d", n, per, got, want)
		}
		if per > 1 && Floor(Time(n, per), per) != n {
			t.Fatalf("tick %d of 1/%d s is at %v", n, per, Time(n, per))
		}

		days := int(extreme(random))
		then := new(big.Int).Mul(big.NewInt(int64(days)), big.NewInt(-secondsPerDay))
		then.Add(then, big.NewInt(second))
		if got, want := DaysBefore(at, days, per), nearest(then, per, 0); got != want {
			t.Fatalf("%d days before %v in 1/%d s is %d, want %d", days, at, per, got, want)
		}
	}
}
