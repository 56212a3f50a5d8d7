package query

import (
	"errors"
	"fmt"
	"testing"
)

func TestLargestReadsAllSnapshots(t *testing.T) {
	q := From(smallKeyed.snapshot(t, []keyedRecord{{1, 0, 5}, {2, 0, -1}}),
		smallKeyed.snapshot(t, []keyedRecord{{1, 0, 2}, {2, 0, 9}}))
	if got := fmt.Sprint(orPanic(q.Largest(t.Context(), 2, "n"))); got != "[{1 9} {0 5}]" {
		t.Errorf("got %s", got)
	}
	if _, err := q.MaxMemory(8).Largest(t.Context(), 2, "n"); !errors.Is(err, ErrMemory) {
		t.Errorf("got %v, want ErrMemory", err)
	}
}
