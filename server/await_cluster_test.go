package server

import (
	"errors"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A joining node has the files of a stream before it knows the stream. Only a quorum may end a tail there.
func TestAwaitConfirmsThatAStreamIsGone(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	ctx := bounded(t)
	members := startMembers(t, ctx)
	r := members[0].registry
	s, err := stream.Create(r.dir("a"), stream.Options{Schema: shapes.FillSchema(), Capacity: 64})
	check(t, err)
	check(t, s.Close())
	h := acquire(t, r, "a")
	defer h.Release()
	if err := h.await(ctx, 0); !errors.Is(err, stream.ErrNotFound) {
		t.Errorf("with a quorum: %v", err)
	}
	members[1].stop(t)
	members[2].stop(t)
	r.leaderTimeout = time.Millisecond
	if err := h.await(ctx, 0); !errors.Is(err, wire.ErrStale) {
		t.Errorf("without a quorum: %v", err)
	}
}
