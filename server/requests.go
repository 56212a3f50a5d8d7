package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// request takes a frame that isn't an append. It returns an error where the client
// has broken the protocol; all else is answered, by a goroutine of the request.
// That goroutine owns the body until the request has been carried out.
func (c *conn) request(h wire.Header, body *buffer) error {
	m := emptyRequest(h.Type)
	if m == nil {
		defer body.release()
		return c.control(h, body.bytes)
	}
	err := wire.Decode(h, body.bytes, m)
	if err == nil {
		err = c.begin(h)
	}
	if err != nil {
		body.release()
		return err
	}
	c.previous = nil // requests between appends must not wait for their syncs
	ctx, r := c.newReading(h.Request, h.Type == wire.TypeRead || h.Type == wire.TypeTail)
	c.work.Go(func() {
		release := sync.OnceFunc(body.release)
		answer, err := c.carryOut(ctx, h.Request, r, m, release)
		release()
		if err != nil {
			if errors.Is(err, context.Canceled) {
				err = cmp.Or(context.Cause(ctx), err) // why, rather than that
			}
			c.noteFailure(err)
			answer = wire.NewError(err)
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
func emptyRequest(t wire.Type) wire.Message {
	switch t {
	case wire.TypeCall:
		return &wire.Call{}
	case wire.TypeOpen:
		return &wire.Open{}
	case wire.TypeRead, wire.TypeTail:
		return &wire.Read{Follow: t == wire.TypeTail}
	case wire.TypeWait:
		return &wire.Wait{}
	case wire.TypeCommit:
		return &wire.Commit{}
	case wire.TypeStats:
		return &wire.Stats{}
	case wire.TypeManage:
		return &wire.Manage{}
	case wire.TypeSpan:
		return &wire.Span{}
	case wire.TypeLearn:
		return &wire.Learn{}
	case wire.TypeUnique:
		return &wire.Unique{}
	}
	return nil
}

// control handles keep-alive and flow control frames. It keeps no reference to the body.
func (c *conn) control(h wire.Header, body []byte) error {
	switch h.Type {
	case wire.TypePing:
		c.out.Put(0, wire.Bare(wire.TypePong))
		c.out.Kick()
	case wire.TypePong:
	case wire.TypeGrant:
		var g wire.Grant
		if err := wire.Decode(h, body, &g); err != nil {
			return err
		}
		if r := c.reading(h.Request); r != nil {
			r.grant(g.Bytes)
		}
	case wire.TypeRelease:
		var m wire.Release
		if err := wire.Decode(h, body, &m); err != nil {
			return err
		}
		c.release(m.Handle)
	case wire.TypeNumbers:
		var m wire.Numbers
		if err := wire.Decode(h, body, &m); err != nil {
			return err
		}
		c.stateNumbers(&m)
	case wire.TypeCancel: // the read answers, if it is still there
		if r := c.reading(h.Request); r != nil {
			r.cancel(errCanceled)
		}
	default:
		if h.Type < wire.OptionalTypes {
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
func (c *conn) carryOut(ctx context.Context, id uint64, r *reading, m wire.Message,
	release func()) (wire.Message, error) {
	if c.isDraining() {
		return nil, wire.ErrShutdown
	}
	switch m := m.(type) {
	case *wire.Call:
		return c.call(ctx, id, r, m, release)
	case *wire.Open:
		answer, err := c.open(ctx, m)
		return answer, c.server.registry.mode.readFailure(err)
	case *wire.Read:
		answer, err := c.sendRange(ctx, id, r, m)
		return answer, c.server.registry.mode.readFailure(err)
	case *wire.Wait:
		return c.await(ctx, m)
	case *wire.Commit:
		return c.consumer(ctx, m)
	case *wire.Stats:
		return c.stats(ctx, m)
	case *wire.Manage:
		return c.manage(ctx, m)
	case *wire.Span:
		return c.span(ctx, m)
	case *wire.Learn:
		return c.learn(ctx, m)
	case *wire.Unique:
		return c.unique(ctx, m)
	}
	return nil, wire.ErrProtocol
}

// waitMax bounds a Wait.
const waitMax = time.Minute

// await answers a Wait when the records are on disk.
func (c *conn) await(ctx context.Context, m *wire.Wait) (wire.Message, error) {
	o, err := c.find(m.Handle, RoleRead|RoleAppend)
	if err != nil {
		return nil, err
	}
	ctx, stop := c.who.While(ctx, RoleRead|RoleAppend, o.name)
	defer stop()
	timeout := time.Duration(m.TimeoutMillis) * time.Millisecond
	if timeout == 0 || timeout > waitMax {
		timeout = waitMax
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	now := &wire.End{Next: m.End}
	err = o.with(ctx, func(h *Handle) error {
		err := h.registry.checkIdentity(h.entry)
		if err != nil {
			return err
		}
		if err = h.Writable(); err == nil {
			err = h.writer.WaitDurable(ctx, stream.Seq(m.End))
		}
		at := h.Cursors()
		now.Published, now.Durable = uint64(at.Published), uint64(at.Durable)
		return err
	})
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err != nil {
		return nil, err
	}
	return now, nil
}

// consumer answers a Commit.
func (c *conn) consumer(ctx context.Context, m *wire.Commit) (wire.Message, error) {
	o, err := c.find(m.Handle, RoleRead)
	if err != nil {
		return nil, err
	}
	now := &wire.End{}
	err = o.with(ctx, func(h *Handle) (err error) {
		*now, err = o.consumer.do(ctx, h, c.who, m)
		if err == nil && m.Action != wire.ActionLock && o.consumer.holds(m.Name) {
			o.pace.noteCommit(h.entry.id, stream.Seq(now.Next))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return now, nil
}
