package client

import (
	"errors"
	"testing"

	"example.com/ledger/internal/disk/volumetest"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

func TestVolumeRollback(t *testing.T) {
	root := newRoot(t, stream.Commit, "a")
	h := newHost(t, root, server.Options{})
	add := func(first, n int) {
		t.Helper()
		s := open(t, h.dial(Options{}), "a")
		if _, _, err := s.Append(t.Context(), rows(s.Schema(), first, n)); err != nil {
			t.Fatal(err)
		}
	}
	add(0, 5)
	h.stop(t.Context())
	rollBack := volumetest.Snapshot(t, root)
	h.start()
	add(5, 3)
	s := open(t, h.dial(Options{}), "a")
	var at stream.Position
	for b, err := range s.Range(t.Context(), 0, 8) {
		if err != nil {
			t.Fatal(err)
		}
		at = b.Next()
	}
	h.stop(t.Context())
	rollBack()
	h.start()
	add(90, 4)
	for _, err := range s.Resume(t.Context(), at) {
		if rewound, ok := errors.AsType[*stream.RewoundError](err); !ok || rewound.From != 8 || rewound.To != 5 {
			t.Fatalf("the first pair has %v, want a rewind from 8 to 5", err)
		}
		break
	}
}
