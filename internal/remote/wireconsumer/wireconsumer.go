// Package wireconsumer implements store.Consumer with protocol.Commit requests, for servers and clients.
package wireconsumer

import (
	"context"
	"fmt"
	"sync/atomic"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A SendFunc carries out one request. It sets the handle, if there is one, and clears HasHorizon if the
// server does not know it.
type SendFunc func(ctx context.Context, m *protocol.Commit) (protocol.End, error)

type consumer struct {
	store.Extension
	stream [16]byte
	name   string
	send   SendFunc
	unlock func()
	moves  atomic.Uint64 // from the last response
}

// New returns a consumer of the stream with the given ID. unlock ends what protocol.ActionLock began.
func New(id [16]byte, name string, send SendFunc, unlock func()) store.Consumer {
	c := &consumer{stream: id, name: name, send: send, unlock: unlock}
	c.moves.Store(protocol.AnyMoves)
	return c
}

func (c *consumer) do(ctx context.Context, m protocol.Commit) (protocol.End, error) {
	m.Name, m.HasMoves, m.Moves, m.HasHorizon = c.name, true, c.moves.Load(), true
	now, err := c.send(ctx, &m)
	if err == nil {
		c.moves.Store(now.Moves)
	}
	return now, err
}

// Position implements store.Consumer.
func (c *consumer) Position(ctx context.Context) (stream.Position, bool, error) {
	now, err := c.do(ctx, protocol.Commit{Action: protocol.ActionPosition})
	p := stream.Position{Stream: c.stream, Lineage: now.Lineage, Seq: stream.Seq(now.Next),
		Horizon: stream.Seq(now.Horizon)}
	return p, err == nil && now.Moves != protocol.AnyMoves, err
}

// Commit implements store.Consumer.
func (c *consumer) Commit(ctx context.Context, next stream.Position) error {
	if next.Stream != c.stream {
		return fmt.Errorf("%w: the position belongs to stream %x", stream.ErrStreamChanged, next.Stream)
	}
	_, err := c.do(ctx, protocol.Commit{Action: protocol.ActionCommit, Value: uint64(next.Seq), Horizon: uint64(next.Horizon)})
	return err
}

// Reset implements store.Consumer.
func (c *consumer) Reset(ctx context.Context, next stream.Seq) error {
	_, err := c.do(ctx, protocol.Commit{Action: protocol.ActionReset, Value: uint64(next)})
	return err
}

// Hold implements store.Consumer.
func (c *consumer) Hold(ctx context.Context, records uint64) error {
	_, err := c.do(ctx, protocol.Commit{Action: protocol.ActionHold, Value: records})
	return err
}

// Remove implements store.Consumer.
func (c *consumer) Remove(ctx context.Context) error {
	_, exists, err := c.Position(ctx)
	if err == nil && !exists {
		err = fmt.Errorf("%w: no consumer %s", stream.ErrNotFound, c.name)
	}
	if err == nil {
		_, err = c.do(ctx, protocol.Commit{Action: protocol.ActionRemove})
	}
	return err
}

// Lock implements store.Consumer. It leaves the moves as they are, so that a commit still notices a reset.
func (c *consumer) Lock(ctx context.Context) error {
	_, err := c.send(ctx, &protocol.Commit{Action: protocol.ActionLock, Name: c.name, HasMoves: true})
	return err
}

// Moves returns how often the position had been set at the last call, or protocol.AnyMoves if that is unknown.
func (c *consumer) Moves() uint64 { return c.moves.Load() }

// Unlock implements store.Consumer.
func (c *consumer) Unlock() { c.unlock() }
