package client

import (
	"testing"

	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestVolumeRollback(t *testing.T) {
	root := newRoot(t, stream.Commit, "a")
	h := newHost(t, root, server.Options{})
	add := func(first, n int) {
		t.Helper()
		s := open(t, h.dial(Options{}), "a")
		if _, err := s.Append(t.Context(), rows(s.Schema(), first, n)); err != nil {
			t.Fatal(err)
		}
	}
	add(0, 5)
	h.stop(t.Context())
	rollBack := volumetest.Snapshot(t, root)
	h.start()
	add(5, 3)
	s := open(t, h.dial(Options{}), "a")
	_, at := scanAll(t, s, store.ScanRequest{})
	h.stop(t.Context())
	rollBack()
	h.start()
	add(90, 4)
	wantRewind(t, s, at)
}
