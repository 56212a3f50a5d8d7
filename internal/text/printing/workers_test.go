package printing

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/text/listing"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
)

func TestRecordsDoNotDependOnWorkers(t *testing.T) {
	const records = checkedTogether + 77
	s := shapes.FillSchema()
	rows := make([]byte, records*s.Width())
	if _, err := rand.NewChaCha8([32]byte{1}).Read(rows); err != nil {
		t.Fatal(err)
	}
	var at []uint32
	var partitions []int
	for i := range records / 2 {
		at, partitions = append(at, uint32(2*i)), append(partitions, i%7)
	}
	for _, format := range []listing.Format{listing.CSV, listing.JSON} {
		list := func(workers int) []byte {
			p, err := NewRecords(s, RecordOptions{Partitioned: true, Workers: workers})
			if err != nil {
				t.Fatal(err)
			}
			var out bytes.Buffer
			w := listing.New(&out, format, p.Head())
			if err := p.Print(segment.FromRecords(s, rows), at, partitions, w); err != nil {
				t.Fatal(err)
			}
			return out.Bytes()
		}
		want := list(1)
		if lines := bytes.Count(want, []byte("\n")); lines < len(at) {
			t.Fatalf("%v: %d lines for %d records", format, lines, len(at))
		}
		for _, workers := range []int{2, 16} {
			if !bytes.Equal(list(workers), want) {
				t.Errorf("%v: %d workers print other text than one", format, workers)
			}
		}
	}
}
