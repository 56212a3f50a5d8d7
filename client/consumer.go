package client

import (
	"context"
	"sync"

	"example.com/ledger/internal/reading/follow"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
)

// A Consumer is a named reader's durable position in a stream, kept by the server. See
// stream.Consumer. Without the admin role its name begins with that of the credential's
// principal and a point. Its methods may be called from any number of goroutines. With several
// addresses they wait while the cluster has no leader. It does not lock the name; store.Stream.Consume does.
type Consumer struct {
	stream *Stream
	name   string

	mu    sync.Mutex
	moves uint64 // how often its position had been set, by the server's last answer
}

// Consumer returns the consumer of that name. It asks the server nothing yet.
//
// Deprecated: Use store.Typed.Consume, which holds the name, or store.Stream.Consumer.
func (s *Stream) Consumer(name string) *Consumer {
	return &Consumer{stream: s, name: name, moves: protocol.AnyMoves}
}

func (c *Consumer) do(ctx context.Context, a protocol.Action, value uint64) (stream.Position, error) {
	c.mu.Lock()
	moves := c.moves
	c.mu.Unlock()
	var now protocol.End
	if len(c.stream.client.endpoints) > 1 {
		ctx = follow.Patient(ctx)
	}
	via := &readHandle{of: c.stream}
	defer via.release()
	err := c.stream.client.retry(ctx, func(l *link) (bool, error) {
		handle, err := via.on(ctx, l)
		if err != nil {
			return false, err
		}
		m := &protocol.Commit{Handle: handle, Action: a, Value: value, Name: c.name}
		if l.welcome.Moves {
			m.HasMoves, m.Moves = true, moves
		}
		return false, l.call(ctx, m, &now)
	})
	if err != nil {
		return stream.Position{}, err
	}
	if now.HasMoves {
		c.mu.Lock()
		c.moves = now.Moves
		c.mu.Unlock()
	}
	return stream.Position{Stream: c.stream.opened.ID, Lineage: now.Lineage, Seq: stream.Seq(now.Next)}, nil
}

// Position returns where the consumer goes on: Stream.Resume takes it. Where somebody has set its
// position or removed it, it goes on from there.
func (c *Consumer) Position(ctx context.Context) (stream.Position, error) {
	return c.do(ctx, protocol.ActionPosition, 0)
}

// Commit says that all below next has been dealt with. When it returns nil that is on disk. It
// goes forward only: below the position the error is stream.ErrRange. It makes the consumer if
// there is none. Where somebody has removed the consumer, or set its position, since the server
// last answered for c, nothing is committed, and the error is stream.ErrConsumerRemoved or
// stream.ErrConsumerMoved: ask for its Position, and go on there.
func (c *Consumer) Commit(ctx context.Context, next stream.Seq) error {
	_, err := c.do(ctx, protocol.ActionCommit, uint64(next))
	return err
}

// Reset sets the position, back too. A consumer that was removed is there again.
func (c *Consumer) Reset(ctx context.Context, next stream.Seq) error {
	_, err := c.do(ctx, protocol.ActionReset, uint64(next))
	return err
}

// Hold asks retention to keep what the consumer has not committed, but at most so many
// of the newest records. 0 ends that.
func (c *Consumer) Hold(ctx context.Context, records uint64) error {
	_, err := c.do(ctx, protocol.ActionHold, records)
	return err
}

// Remove forgets the consumer.
func (c *Consumer) Remove(ctx context.Context) error {
	_, err := c.do(ctx, protocol.ActionRemove, 0)
	return err
}
