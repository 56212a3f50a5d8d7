package replica

import (
	"errors"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func TestFetchBringsSavedKeys(t *testing.T) {
	p, s, _ := rotBench(t, 1, segment.Columns)
	want := s.Stream("orders")
	want.Windows = []savedkeys.Window{{Fields: "price", Span: 5}}
	if err := errors.Join(p.store.DeclareKeys(want), p.store.Drop(1, state.Dropped{To: 8}, time.Now())); err != nil {
		t.Fatal(err)
	}
	node := New(disk.OS(), t.TempDir(), stream.OpenOptions{})
	if err := errors.Join(node.Fetch(t.Context(), p, want), node.Open(want), node.Close()); err != nil {
		t.Fatal(err)
	}
	place := savedkeys.Place{FS: disk.OS(), Dir: node.Dir("orders"), Stream: want.StreamID()}
	f, err := place.Read()
	if err != nil {
		t.Fatal(err)
	}
	if runs := f.Runs(); len(runs) != 1 || runs[0].Count != 8 || !place.Has(runs[0]) {
		t.Errorf("the node has the runs %+v", runs)
	}
}
