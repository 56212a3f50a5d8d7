package query

import (
	"runtime"
	"testing"

	"example.com/ledger/internal/base/parallel"
)

func TestChosenWorkersAreObeyedBesideAppends(t *testing.T) {
	ctx, chosen := t.Context(), runtime.GOMAXPROCS(0)+1
	parallel.Synced.Note(parallel.Now())
	if q := new(Query).Workers(chosen); q.sparing(ctx) != ctx || q.workersNow() != chosen {
		t.Error("a chosen number of workers is limited")
	}
	if new(Query).sparing(ctx) == ctx {
		t.Error("the default number of workers is not limited")
	}
}
