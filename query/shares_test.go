package query

import "testing"

func TestSharesAreChargedToTheBudget(t *testing.T) {
	const keys, words, size = 1 << 20, 3, 1 << 30
	q, shared := &Query{workers: 4, share: shareMin}, SharedBudget(size)
	if n := q.reserveShares(keys, words, NewBudget(shared, size)); n != 4 || shared.Used() != words<<20 {
		t.Errorf("%d shares have reserved %d bytes", n, shared.Used())
	}
	if n := q.reserveShares(keys, words, NewBudget(shared, 64<<20)); n != 1 {
		t.Errorf("%d shares in a small budget", n)
	}
	orPanic(0, shared.Reserve(size-shared.Used()))
	if n := q.reserveShares(keys, words, NewBudget(shared, size)); n != 1 {
		t.Errorf("%d shares while other queries hold the budget", n)
	}
}
