package ledger_test

import (
	"errors"
	"testing"

	"example.com/ledger"
	"example.com/ledger/internal/base/lease"
	"example.com/ledger/partition"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func TestStaleEntry(t *testing.T) {
	if !lease.Strict {
		t.Skip("tier: the race detector and make test-invariants run it")
	}
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	sch := shapes.FillSchema()
	s, err := partition.Create(t.TempDir(), partition.Options{Partitions: 1, Key: "sym",
		Schema: sch, Capacity: 8})
	ok(err)
	_, err = s.Append(make([]byte, 3*sch.Width()))
	ok(err)
	var kept [][]byte
	keep := func(record []byte, err error) {
		ok(err)
		_, err = stream.RecordOf[shapes.Fill](sch, record)
		ok(err)
		kept = append(kept, record)
	}
	for e, err := range s.Tail(t.Context(), partition.TailOptions{}) {
		if keep(e.Record, err); len(kept) == 3 {
			break
		}
	}
	snap, err := s.Partition(0).Snapshot()
	ok(err)
	for e, err := range ledger.Tape(snap) {
		keep(e.Record, err)
	}
	for _, i := range []int{0, 1, 3, 4} {
		if _, err := stream.RecordOf[shapes.Fill](sch, kept[i]); !errors.Is(err, stream.ErrStale) {
			t.Errorf("entry %d: got %v, want ErrStale", i, err)
		}
	}
	ok(errors.Join(snap.Close(), s.Close()))
}
