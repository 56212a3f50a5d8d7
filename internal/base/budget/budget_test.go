package budget

import (
	"runtime"
	"testing"
)

func TestMoveLargeSlice(t *testing.T) {
	const n = hugePage + 7 // two whole pieces and a short one
	b := New(nil, 64<<20)
	all, err := Make[uint32](b, n+2)
	if err != nil {
		t.Fatal(err)
	}
	for i := range all {
		all[i] = uint32(i + 1)
	}
	moved, err := Move(b, all[1:n+1:n+1], 1) // shares its first and last page
	if err != nil || len(moved) != n || b.Used() != bytesFor[uint32](cap(moved)+2) {
		t.Fatalf("%d items, %d bytes in use: %v", len(moved), b.Used(), err)
	}
	for i, x := range moved {
		if x != uint32(i+2) {
			t.Fatalf("item %d is %d", i, x)
		}
	}
	if all[0] != 1 || all[n+1] != n+2 {
		t.Errorf("the neighbours became %d and %d", all[0], all[n+1])
	}
}

func TestOutermostBudgetCollectsGarbage(t *testing.T) {
	checkCollections(t, New(Shared(256<<20), 128<<20))
	checkCollections(t, New(nil, 256<<20).Step())
}

func checkCollections(t *testing.T, request *Budget) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range 5 { // the third and the fifth do not fit beside the released ones
		if err := request.Reserve(100 << 20); err != nil {
			t.Fatal(err)
		}
		request.Reset()
	}
	if runtime.ReadMemStats(&after); after.NumForcedGC-before.NumForcedGC != 2 {
		t.Errorf("%d collections, want 2", after.NumForcedGC-before.NumForcedGC)
	}
}
