package budget

import "testing"

func TestPagedListKeepsElements(t *testing.T) {
	var l PagedList[uint32]
	mem := New(nil, 1<<30)
	for i := range uint32(2*listPage + 1) {
		if err := l.Extend(mem, int(i)+1); err != nil {
			t.Fatal(err)
		}
		if *l.At(i) = i; *l.At(i / 2) != i/2 {
			t.Fatalf("element %d changed", i/2)
		}
	}
	if mem.Used() != 4*int64(l.size) {
		t.Errorf("%d bytes for %d elements", mem.Used(), l.size)
	}
}
