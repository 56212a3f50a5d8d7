package replica

import (
	"context"
	"errors"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// olderPeer has the manifest of release 7.
type olderPeer struct{ Source }

func (p olderPeer) Manifest(ctx context.Context, name string) (Manifest, error) {
	m, err := p.Source.Manifest(ctx, name)
	m.KeyFile = nil
	return m, err
}

func TestFetchBringsSavedKeys(t *testing.T) {
	p, s, _ := rotBench(t, 1, segment.Columns)
	want := s.Stream("orders")
	want.Windows = []savedkeys.Window{{Fields: "price", Span: 5}}
	if err := errors.Join(p.store.DeclareKeys(want), p.store.Drop(1, state.Dropped{To: 8}, time.Now())); err != nil {
		t.Fatal(err)
	}
	for _, from := range []Source{p, olderPeer{p}} {
		node := New(disk.OS(), t.TempDir(), stream.OpenOptions{})
		place := savedkeys.Place{FS: disk.OS(), Dir: node.Dir("orders"), Stream: want.StreamID()}
		expect := func(version int, failure error) {
			t.Helper()
			f, err := place.Read()
			if err := errors.Join(failure, err); err != nil {
				t.Fatal(err)
			}
			runs := f.Runs()
			if f.Version != version || len(runs) != 1 || runs[0].Count != 8 || place.Has(runs[0]) != (version == 2) {
				t.Errorf("from %T: version %d with %+v", from, f.Version, runs)
			}
		}
		expect(2, errors.Join(node.Fetch(t.Context(), from, want), node.Open(want)))
		expect(1, node.CloseForRollback())
		expect(2, errors.Join(node.Open(want), node.Close()))
	}
}
