package server

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Consumer does something with a consumer of the stream for a principal, and returns where
// the consumer and the stream are then; m's handle doesn't count. Who may only read has the
// consumers whose names begin with his own and a point. Errors: ErrAccess, ErrReadOnly, those of
// package stream.
func (h *Handle) Consumer(ctx context.Context, who *Principal, m *protocol.Commit) (now protocol.End, err error) {
	if err := h.mayUseConsumer(who, m); err != nil {
		return now, err
	}
	return h.consumer(ctx, m, 0)
}

func (h *Handle) mayUseConsumer(who *Principal, m *protocol.Commit) error {
	own := who.may(RoleRead, h.Name()) && who.ownsConsumer(m.Name)
	if !who.may(RoleAdmin, h.Name()) && (!own || m.Action == protocol.ActionHold) {
		return fmt.Errorf("%w: %s on consumer %s of %s", ErrAccess, who.Name(), m.Name, h.Name())
	}
	if m.Action != protocol.ActionPosition && h.registry.ReadOnly() {
		return ErrReadOnly
	}
	return nil
}

// consumer is Consumer after the check of roles. term is that of the caller's lock on the name, or 0.
func (h *Handle) consumer(ctx context.Context, m *protocol.Commit, term uint64) (now protocol.End, err error) {
	heard := uint64(protocol.AnyMoves)
	if m.HasMoves && m.Action != protocol.ActionPosition { // which is as it is now
		heard = m.Moves
	}
	p, moves, err := h.registry.mode.consumer(ctx, h, m, heard, term)
	at := h.Cursors()
	now.Next, now.Lineage, now.Moves, now.HasMoves = uint64(p.Seq), p.Lineage, moves, m.HasMoves
	if m.HasHorizon {
		now.HasHorizon, now.Horizon = true, uint64(p.Horizon)
	}
	now.Published, now.Durable = uint64(at.Published), uint64(at.Durable)
	return now, err
}

func (standalone) consumer(_ context.Context, h *Handle, m *protocol.Commit,
	heard, _ uint64) (p stream.Position, moves uint64, err error) {
	if err := h.registry.checkIdentity(h.entry); err != nil {
		return p, 0, err
	}
	c, err := stream.ReopenConsumer(h.Dir(), m.Name, heard)
	if err != nil {
		return p, 0, err
	}
	switch m.Action {
	case protocol.ActionPosition:
	case protocol.ActionCommit:
		err = c.CommitAt(stream.Position{Seq: stream.Seq(m.Value), Horizon: stream.Seq(m.Horizon)})
	case protocol.ActionReset:
		err = c.Reset(stream.Seq(m.Value))
	case protocol.ActionHold:
		err = c.Hold(m.Value)
	case protocol.ActionRemove:
		err = c.Remove()
	default:
		err = unknownAction(m.Action)
	}
	return c.Position(), c.Moves(), err
}

func (n clustered) consumer(ctx context.Context, h *Handle, m *protocol.Commit,
	heard, term uint64) (p stream.Position, moves uint64, err error) {
	c := n.pinned(h).Consumer(m.Name, heard, term)
	if m.Action == protocol.ActionPosition {
		err = n.throughLeader(ctx, func(ctx context.Context) (err error) {
			p, err = c.Position(ctx)
			return err
		})
		if errors.Is(err, context.DeadlineExceeded) {
			err = unconfirmedError{"the position of the consumer " + m.Name}
		}
		return p, c.Moves(), fromCluster(err)
	}
	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()
	switch m.Action {
	case protocol.ActionCommit:
		err = c.CommitWithHorizon(ctx, stream.Seq(m.Value), stream.Seq(m.Horizon))
	case protocol.ActionReset:
		err = c.Reset(ctx, stream.Seq(m.Value))
	case protocol.ActionHold:
		err = c.Hold(ctx, m.Value)
	case protocol.ActionRemove:
		err = c.Remove(ctx)
	default:
		err = unknownAction(m.Action)
	}
	moves = c.Moves() // before somebody else's next change
	if err == nil {
		p, err = c.Position(ctx)
	}
	if errors.Is(err, context.DeadlineExceeded) { // the change may have been made before the quorum was lost
		return p, moves, fmt.Errorf("%w: no quorum responded in time", wire.ErrFateUnknown)
	}
	return p, moves, fromCluster(err)
}

func unknownAction(a protocol.Action) error {
	return fmt.Errorf("%w: action %d", errors.ErrUnsupported, a)
}
