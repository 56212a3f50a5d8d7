package client

import (
	"errors"
	"testing"

	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func at(s *store.Stream, next stream.Seq) stream.Position {
	return stream.Position{Stream: s.ID(), Seq: next}
}

func wantPosition(t *testing.T, c store.Consumer, want stream.Seq) {
	t.Helper()
	if got, _, err := c.Position(t.Context()); err != nil || got.Seq != want {
		t.Fatalf("the position is %d, %v; want %d", got.Seq, err, want)
	}
}

func TestConsumer(t *testing.T) {
	h := newHost(t, newRoot(t, stream.Os, "a"), server.Options{})
	ctx, s := t.Context(), open(t, h.dial(Options{}), "a")
	must(s.Append(ctx, rows(s.Schema(), 0, 5)))
	c := must(s.Consumer(ctx, "desk"))
	wantError(t, c.Commit(ctx, at(s, 3)), nil)
	wantError(t, c.Commit(ctx, at(s, 2)), stream.ErrRange)
	wantError(t, errors.Join(c.Reset(ctx, 1), c.Hold(ctx, 9)), nil)
	wantPosition(t, must(s.Consumer(ctx, "desk")), 1)
	wantError(t, c.Remove(ctx), nil)
	wantPosition(t, c, 0)
}

// TestConsumerRemoved: a program learns that somebody has removed its consumer, or set its position,
// also over another connection; then it goes on from there.
func TestConsumerRemoved(t *testing.T) {
	h := newHost(t, newRoot(t, stream.Os, "a"), server.Options{})
	ctx, dialed := t.Context(), h.dial(Options{})
	s := open(t, dialed, "a")
	mine := must(s.Consumer(ctx, "desk"))
	other := must(open(t, h.dial(Options{}), "a").Consumer(ctx, "desk"))
	wantError(t, mine.Commit(ctx, at(s, 3)), nil)
	wantError(t, other.Remove(ctx), nil)
	for range 2 {
		wantError(t, mine.Commit(ctx, at(s, 4)), stream.ErrConsumerRemoved)
		must(dialed.live(ctx)).fail(errLost)
	}
	wantPosition(t, mine, 0)
	wantError(t, mine.Commit(ctx, at(s, 4)), nil) // it knows that it begins again
	wantError(t, other.Reset(ctx, 2), nil)
	wantError(t, mine.Commit(ctx, at(s, 5)), stream.ErrConsumerMoved)
	wantPosition(t, mine, 2)
	wantError(t, errors.Join(mine.Commit(ctx, at(s, 5)), other.Commit(ctx, at(s, 6))), nil)
}
