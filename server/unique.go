package server

import (
	"context"
	"fmt"

	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
)

// unique answers a Unique. It needs the read role too, because a refusal tells what is stored.
func (c *conn) unique(ctx context.Context, m *protocol.Unique) (protocol.Message, error) {
	o, err := c.find(m.Handle, RoleRead)
	if err == nil {
		err = c.who.Check(RoleAppend, o.name)
	}
	if err != nil {
		return nil, err
	}
	rule := unique.Rule{Fields: m.Fields, Window: m.Window, AllowGaps: m.AllowGaps}
	err = o.with(ctx, func(h *Handle) error {
		if err := h.writable(); err != nil {
			return err
		}
		p, err := h.entry.guards.Join(h.Settings(), o.schema, rule, stream.Seq(m.Known))
		if err == nil {
			p.Log = c.log.With("stream", o.name)
		}
		if err == nil && !o.keepGuarded(p) {
			p.Leave()
			err = fmt.Errorf("%w: Unique must come once, before the handle's first append", stream.ErrOption)
		}
		if err == nil {
			p.Announce(ctx, h.writer)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return m, nil
}

// keepGuarded reports whether the handle takes p, and will make it leave.
func (o *opened) keepGuarded(p *host.Guarded) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return !o.closed && o.turn.Load() == 0 && o.guarded.CompareAndSwap(nil, p)
}

// appendBatches hands a chain to the writer, and returns how many of its batches have an outcome.
func (o *opened) appendBatches(h *Handle, session host.Session, batches []host.Batch) (int, error) {
	h.registry.scans.idle.noteAppend()
	p := o.guarded.Load()
	if p == nil {
		h.writer.AppendChain(o.conn.ctx, session, batches)
		return len(batches), nil
	}
	if p.Guards != &h.entry.guards { // the stream was opened again after a failure, and may have gone back
		next, err := h.entry.guards.Join(h.Settings(), o.schema, p.Rule, 0)
		if err != nil {
			return 0, err
		}
		p.Leave()
		next.Log = p.Log
		p = next
		o.guarded.Store(p)
	}
	return p.AppendChain(o.conn.ctx, h.writer, session, batches), nil
}
