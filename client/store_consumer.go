package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wireconsumer"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Consumer implements store.Log.
func (p *part) Consumer(name string) store.Consumer {
	c := &consumerSender{part: p}
	return wireconsumer.New(p.id, name, c.send, c.unlock)
}

// A consumerSender sends the requests of one store.Consumer. A lock belongs to a handle, so after
// protocol.ActionLock the requests stay on that handle, and fail once its link is gone.
type consumerSender struct {
	part *part
	own  *wireStream // the handle for the lock; nil if none was asked for
	link *link       // nil unless the name is locked

	confirmed time.Time // when the lock was last asked for and given
}

// confirmationLife is how long a lock on a standalone server needs no new confirmation. It ends only with the
// connection, so only a program that was frozen can have lost it and still find records to read.
const confirmationLife = time.Second

func (c *consumerSender) send(ctx context.Context, m *protocol.Commit) (now protocol.End, err error) {
	if err := metafile.CheckName(m.Name); err != nil {
		return now, fmt.Errorf("%w: %w", stream.ErrConsumerName, err)
	}
	shared, err := c.part.handle(ctx)
	if err != nil {
		return now, err
	}
	err = c.part.d.attempt(ctx, func(l *link) error {
		switch {
		case c.link != nil && c.link != l:
			return fmt.Errorf("%w: the lock on %s ended with its connection", stream.ErrConsumerBusy, m.Name)
		case m.Action == protocol.ActionLock:
			return c.lock(ctx, l, m)
		case c.own != nil:
			return c.own.sendCommit(ctx, l, m, &now)
		}
		return shared.sendCommit(ctx, l, m, &now)
	})
	return now, err
}

func (c *consumerSender) lock(ctx context.Context, l *link, m *protocol.Commit) (err error) {
	p := c.part
	asked := time.Now()
	if c.link == l && asked.Sub(c.confirmed) < confirmationLife && p.d.client.ClusterID() == "" {
		return nil
	}
	if c.own == nil {
		c.own, err = p.d.client.open(ctx, p.name, streamOptions{ID: p.id}, false)
	}
	if err == nil {
		err = c.own.sendCommit(ctx, l, m, &protocol.End{})
	}
	if errors.Is(err, wire.ErrOverloaded) {
		return finalError{err} // waiting for the connection's limit would look like standing by
	}
	if err == nil {
		c.link, c.confirmed = l, asked
	}
	return err
}

// unlock releases the handle. That also frees a name whose request was cancelled before the response.
func (c *consumerSender) unlock() {
	if c.own != nil {
		c.own.release()
	}
	c.own, c.link = nil, nil
}

func (s *wireStream) sendCommit(ctx context.Context, l *link, m *protocol.Commit, now *protocol.End) (err error) {
	if m.Handle, err = s.handle(ctx, l); err != nil {
		return err
	}
	m.HasHorizon = true
	return l.call(ctx, m, now)
}
