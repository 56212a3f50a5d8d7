package replica

import (
	"errors"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func TestFetchBringsSavedKeys(t *testing.T) {
	p, s, _ := rotBench(t, 1, segment.Columns)
	want := s.Stream("orders")
	want.Windows = []savedkeys.Window{{Fields: "price", Span: 5}}
	node := New(disk.OS(), t.TempDir(), stream.OpenOptions{})
	defer node.Close()
	err := errors.Join(p.store.DeclareKeys(want), p.store.Drop(1, state.Dropped{To: 8}, time.Now()),
		node.Fetch(t.Context(), p, want), node.Open(want))
	if err != nil {
		t.Fatal(err)
	}
	f, err := savedkeys.Read(disk.OS(), node.Dir("orders"), want.StreamID())
	if err != nil || len(f.Rule("price").Keys) != 8 {
		t.Errorf("got %+v, %v", f, err)
	}
}
