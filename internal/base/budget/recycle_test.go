package budget

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/base/parallel"
)

func besideAppends(t *testing.T) {
	parallel.Synced.Note(parallel.Now() + time.Hour) // so that the append stays recent however slow the test is
	t.Cleanup(func() { parallel.Synced.IsWithin(parallel.Now()+2*time.Hour, 0) })
}

func mustMake[T any](t *testing.T, n int) []T {
	t.Helper()
	s, err := Make[T](New(nil, 1<<30), n)
	if err != nil || len(s) != n || cap(s) != n {
		t.Fatalf("%d of %d items, want %d: %v", len(s), cap(s), n, err)
	}
	return s
}

func TestRecycledMemoryIsClearedAndHasOneOwner(t *testing.T) {
	besideAppends(t)
	const n = 1 << 17
	used := slices.Repeat([]uint64{7}, n)
	if !Recycle(used) {
		t.Fatal("the slice was not accepted")
	}
	isUsed := func(first *byte) bool { return first == &raw(used)[0] }
	if isUsed(&raw(mustMake[*int](t, n))[0]) {
		t.Error("pointers got memory that the collector does not scan")
	}
	if isUsed(&raw(mustMake[uint64](t, n+1))[0]) || isUsed(&raw(mustMake[uint64](t, n/2))[0]) {
		t.Error("a slice of another size got the memory")
	}
	again := mustMake[uint32](t, 2*n-1)
	if !isUsed(&raw(again)[0]) || slices.Max(again) != 0 {
		t.Errorf("reused: %v; the largest item is %d", isUsed(&raw(again)[0]), slices.Max(again))
	}
	if isUsed(&raw(mustMake[uint64](t, n))[0]) {
		t.Error("two slices got the same memory")
	}
}

func TestSparesDoNotKeepMemory(t *testing.T) {
	if Recycle(make([]uint64, 1<<17)) {
		t.Error("a slice was kept without appends")
	}
	besideAppends(t)
	if Recycle(make([]uint64, recycledMax)) {
		t.Error("a very large slice was kept")
	}
	for range 2 * sparesMax {
		Recycle(make([]uint64, 1<<16))
	}
	runtime.GC()
	if len(spares.list) != sparesMax || takeSpare(8<<16) != nil {
		t.Errorf("of %d spares, some outlived a collection", len(spares.list))
	}
}
