package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/wire"
)

// request takes a frame that isn't an append. It returns an error where the client
// has broken the protocol; all else is answered, by a goroutine of the request.
// That goroutine owns the body until the request has been carried out.
func (c *conn) request(h protocol.Header, body *buffer) error {
	m := emptyRequest(h.Type)
	if m == nil {
		defer body.release()
		return c.control(h, body.bytes)
	}
	err := protocol.Decode(h, body.bytes, m)
	if err == nil {
		err = c.begin(h)
	}
	if err != nil {
		body.release()
		return err
	}
	c.previous = nil // requests between appends must not wait for their syncs
	ctx, r := c.newReading(h.Request)
	c.work.Go(func() {
		release := sync.OnceFunc(body.release)
		answer, err := c.carryOut(ctx, h.Request, r, m, release)
		release()
		if err != nil {
			if errors.Is(err, context.Canceled) {
				err = cmp.Or(context.Cause(ctx), err) // why, rather than that
			}
			c.noteFailure(err)
			answer = protocol.NewError(err)
		}
		c.mu.Lock()
		delete(c.reads, h.Request)
		c.mu.Unlock()
		r.cancel(nil)
		c.answer(h.Request, answer)
		c.out.Flush()
	})
	return nil
}

// emptyRequest returns the message to decode a request into, or nil for a frame that is no request.
func emptyRequest(t protocol.Type) protocol.Message {
	switch t {
	case protocol.TypeCall:
		return &protocol.Call{}
	case protocol.TypeOpen:
		return &protocol.Open{}
	case protocol.TypeCommit:
		return &protocol.Commit{}
	case protocol.TypeStats:
		return &protocol.Stats{}
	case protocol.TypeManage:
		return &protocol.Manage{}
	case protocol.TypeSpan:
		return &protocol.Span{}
	case protocol.TypeLearn:
		return &protocol.Learn{}
	case protocol.TypeUnique:
		return &protocol.Unique{}
	}
	return nil
}

// control handles keep-alive and flow control frames. It keeps no reference to the body.
func (c *conn) control(h protocol.Header, body []byte) error {
	switch h.Type {
	case protocol.TypePing:
		c.out.Put(0, protocol.Bare(protocol.TypePong))
		c.out.Kick()
	case protocol.TypePong:
	case protocol.TypeGrant:
		var g protocol.Grant
		if err := protocol.Decode(h, body, &g); err != nil {
			return err
		}
		if r := c.reading(h.Request); r != nil {
			r.grant(g.Bytes)
		}
	case protocol.TypeRelease:
		var m protocol.Release
		if err := protocol.Decode(h, body, &m); err != nil {
			return err
		}
		c.release(m.Handle)
	case protocol.TypeNumbers:
		var m protocol.Numbers
		if err := protocol.Decode(h, body, &m); err != nil {
			return err
		}
		c.stateNumbers(&m)
	case protocol.TypeCancel: // the read answers, if it is still there
		if r := c.reading(h.Request); r != nil {
			r.cancel(errCanceled)
		}
	default:
		if h.Type < protocol.OptionalTypes {
			return fmt.Errorf("%w: a client doesn't send %v", wire.ErrProtocol, h.Type)
		}
	}
	return nil
}

func (c *conn) reading(id uint64) *reading {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.reads[id]
}

// carryOut does what a request asks for and returns the last answer to it.
func (c *conn) carryOut(ctx context.Context, id uint64, r *reading, m protocol.Message,
	release func()) (protocol.Message, error) {
	if c.isDraining() {
		return nil, wire.ErrShutdown
	}
	switch m := m.(type) {
	case *protocol.Call:
		return c.call(ctx, id, r, m, release)
	case *protocol.Open:
		answer, err := c.open(ctx, m)
		return answer, c.server.registry.mode.readFailure(err)
	case *protocol.Commit:
		return c.consumer(ctx, m)
	case *protocol.Stats:
		return c.stats(m)
	case *protocol.Manage:
		return c.manage(ctx, m)
	case *protocol.Span:
		return c.span(ctx, m)
	case *protocol.Learn:
		return c.learn(ctx, m)
	case *protocol.Unique:
		return c.unique(ctx, m)
	}
	return nil, wire.ErrProtocol
}

// consumer answers a Commit.
func (c *conn) consumer(ctx context.Context, m *protocol.Commit) (protocol.Message, error) {
	o, err := c.find(m.Handle, RoleRead)
	if err != nil {
		return nil, err
	}
	now := &protocol.End{}
	err = o.with(ctx, func(h *Handle) (err error) {
		*now, err = o.consumer.do(ctx, h, c.who, m)
		return err
	})
	if err != nil {
		return nil, err
	}
	return now, nil
}
