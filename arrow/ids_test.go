package arrow

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/segment"
)

func TestIDs(t *testing.T) {
	const n = 2*idBlock + 5
	s := schematest.WithIDs(t)
	rows, want := schematest.RandomIDs(s, 1, n)
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	c, err := NewConverter(s, Options{Raw: true, Allocator: mem, Nulls: map[string]int64{"sym": 'A'}})
	if err != nil || c.Schema().NumFields() != 6 {
		t.Fatal(c, err)
	}
	var backwards []uint32
	for i := n - 1; i >= 0; i -= 2 {
		backwards = append(backwards, uint32(i))
	}
	for _, at := range [][]uint32{nil, {}, backwards} {
		b, err := c.Copy(segment.FromRows(s, 0, rows), at)
		if err != nil {
			t.Fatal(err)
		}
		seqs := b.Column(0).(*array.Uint64).Uint64Values()
		for name, texts := range want {
			column := b.Schema().FieldIndices(name)[0]
			got := b.Column(column).(*array.String)
			for i, seq := range seqs {
				if got.Value(i) != texts[seq] || got.IsNull(i) != (texts[seq] == "") {
					t.Fatalf("%s of record %d is %q, want %q", name, seq, got.ValueStr(i), texts[seq])
				}
			}
			if !b.Schema().Field(column).Nullable {
				t.Errorf("%s is not nullable", name)
			}
		}
		b.Release()
	}
}
