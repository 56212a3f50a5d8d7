package query

import "testing"

func TestOnePairAmongManyTrades(t *testing.T) {
	const trades = 5000
	for _, pairs := range []int{0, 1} {
		own := newTableOf("trade:text sym account side:code px qty")
		for n := 1; n <= trades; n++ {
			own.add(n, 1+n*7919%trades, 1, 1, n%2, 10, 5)
		}
		own.add(trades, 1, 1, 1, 0, 10, 5) // the ID and the side of the last trade
		own.add(trades, 1, 2, 2, 1, 10, 5) // another symbol
		for range pairs {
			own.add(trades, 1, 1, 2, 1, 10, 5)
		}
		q := From(own.snapshot(t)).oneBudget()
		if collisions := orPanic(q.newPairSearch(nil).findCollisions(t.Context())); len(collisions) != pairs {
			t.Errorf("with %d pairs, the collisions are %v", pairs, collisions)
		}
		once, found, err := q.OncePerTrade(t.Context())
		volume, _ := orPanic(orPanic(once, err).Run(t.Context(), Sum("qty"))).At(0, 0).Int64()
		if found != pairs || volume != 5*(trades+2) {
			t.Errorf("with %d pairs, %d are found, and the volume is %d", pairs, found, volume)
		}
	}
}
