package server

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// recordsBytes is how many bytes of records go in one frame, but at least one
// record. No snapshot is held while they are sent, so a client that reads slowly
// costs this much memory, and no disk.
const recordsBytes = 512 << 10

// A reading is a request under way that isn't an append: most are a Read or a Tail.
type reading struct {
	cancel  context.CancelCauseFunc
	records bool // it ends when the server drains; guarded by conn.mu

	mu     sync.Mutex
	credit int64         // bytes that may be sent
	more   chan struct{} // signalled by a grant
}

func (r *reading) grant(n uint32) {
	r.mu.Lock()
	r.credit = min(r.credit+int64(n), math.MaxInt32)
	r.mu.Unlock()
	select {
	case r.more <- struct{}{}:
	default:
	}
}

// await returns when there is credit, or the context's cause.
func (r *reading) await(ctx context.Context) error {
	for {
		if !r.exhausted() {
			return context.Cause(ctx)
		}
		select {
		case <-r.more:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (r *reading) exhausted() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.credit <= 0
}

func (r *reading) spend(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.credit -= int64(n)
}

// newReading makes a request known to Grant and Cancel.
func (c *conn) newReading(id uint64, records bool) (context.Context, *reading) {
	ctx, cancel := context.WithCancelCause(c.ctx)
	r := &reading{cancel: cancel, records: records, credit: protocol.CreditDefault, more: make(chan struct{}, 1)}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reads[id] = r
	if c.draining && records {
		cancel(wire.ErrShutdown)
	}
	return c.endingOnStall(ctx, r), r
}

// cancelOnDrain marks a request that a shutdown does not wait for.
func (c *conn) cancelOnDrain(r *reading) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.records = true; c.draining {
		r.cancel(wire.ErrShutdown)
	}
}

// errCanceled ends a read that the client has cancelled.
var errCanceled = fmt.Errorf("ledger: the read was cancelled: %w", context.Canceled)

// sendRange sends the records that a Read or Tail asks for, and returns its last answer.
func (c *conn) sendRange(ctx context.Context, id uint64, r *reading, m *protocol.Read) (protocol.Message, error) {
	o, err := c.find(m.Handle, RoleRead)
	if err != nil {
		return nil, err
	}
	ctx, stop := c.who.While(ctx, RoleRead, o.name)
	defer stop()
	if m.From > m.To {
		return nil, fmt.Errorf("%w: from %d to %d", stream.ErrRange, m.From, m.To)
	}
	if err := o.fresh(ctx); err != nil {
		return nil, err
	}
	if _, err := c.settle(ctx, o.name, o.bounded && o.stale == 0); err != nil {
		return nil, err
	}
	if !m.Follow || !o.bounded {
		return c.sendFrames(ctx, o, id, r, m)
	}
	return nil, c.server.registry.mode.whileFresh(ctx, &o.stale, func(ctx context.Context) error {
		_, err := c.sendFrames(ctx, o, id, r, m) // a tail ends only with an error
		return err
	})
}

// sendFrames is sendRange for a request that has been checked.
func (c *conn) sendFrames(ctx context.Context, o *opened, id uint64, r *reading, m *protocol.Read) (protocol.Message, error) {
	next := stream.Seq(m.From)
	for {
		if err := r.await(ctx); err != nil {
			return nil, err
		}
		var now protocol.End
		before := next
		err := o.with(ctx, func(h *Handle) (err error) {
			next, now, err = c.sendRecords(ctx, h, id, r, next, m)
			return err
		})
		m.Lineage = now.Lineage
		switch {
		case err != nil:
			return nil, err
		case !m.Follow && (next >= stream.Seq(m.To) || uint64(next) >= now.Published):
			now.Next = uint64(next)
			return &now, nil
		case m.Follow && next == before:
			if err := o.with(ctx, func(h *Handle) error { return h.Await(ctx, next) }); err != nil {
				return nil, err
			}
		}
	}
}

// sendRecords sends one frame with the records from next on, if there are any
// that were asked for, and returns where the next one begins. Only one read of a connection
// has memory for a frame at a time.
func (c *conn) sendRecords(ctx context.Context, h *Handle, id uint64, r *reading, next stream.Seq,
	asked *protocol.Read) (stream.Seq, protocol.End, error) {
	h = h.during(ctx)
	width := h.Schema().Width()
	// Sized before the snapshot is taken, so that none is held while the budget is exhausted.
	available := max(next, min(stream.Seq(asked.To), h.Cursors().Published)) - next
	atMost := max(1, int(min(available, stream.Seq(recordsBytes/width))))
	if err := fetchAhead(h, next, next+min(available, stream.Seq(atMost))); err != nil {
		return next, protocol.End{}, err
	}
	select {
	case c.records <- struct{}{}:
		defer func() { <-c.records }()
	case <-ctx.Done():
		return next, protocol.End{}, context.Cause(ctx)
	}
	const fields = protocol.HeaderSize + protocol.RecordsFields
	memory, err := acquireBuffer(ctx, c.server.frames, fields+atMost*width)
	if err != nil {
		return next, protocol.End{}, err
	}
	defer memory.release()
	session := asked.Session
	frame, m, err := gather(memory.bytes[:fields], h, next, asked, atMost)
	now := protocol.End{Published: m.Published, Durable: m.Durable, Lineage: m.Lineage}
	if err != nil || m.Count == 0 {
		return next, now, err
	}
	if err := context.Cause(ctx); err != nil { // the role may have ended before the snapshot was taken
		return next, now, err
	}
	if asked.HasSession && asked.Session != session {
		c.out.Send(protocol.Append(nil, id, &protocol.Session{ID: asked.Session}))
	}
	m.PutFields(frame[protocol.HeaderSize:])
	protocol.Seal(frame, protocol.TypeRecords, id)
	r.spend(len(frame))
	c.out.Send(frame)
	return next + stream.Seq(m.Count), now, nil
}

// gather copies the records from next on, but at most so many, after the room for a
// frame's fields. The engine checks them on the way. Records that are gone are an error
// once they are next; so is a lineage under which numbers below next were given again.
// If there are records, their session replaces that of the request.
func gather(frame []byte, h *Handle, next stream.Seq, asked *protocol.Read, atMost int) (_ []byte,
	m protocol.Records, err error) {
	n, err := h.Snapshot()
	if err != nil {
		return nil, m, err
	}
	defer n.Close()
	here := n.Position(next)
	m = protocol.Records{First: uint64(next), Published: uint64(n.End()),
		Durable: uint64(h.Cursors().Durable), Lineage: here.Lineage}
	if asked.Lineage != protocol.AnyLineage {
		here.Lineage, here.Session = asked.Lineage, asked.Session
		if err := n.Check(here); err != nil {
			return nil, m, err
		}
	}
	to := min(stream.Seq(asked.To), n.End())
	if next >= to {
		return nil, m, nil
	}
	if err := compactedFrom(n, next); err != nil {
		return nil, m, err
	}
	to = min(to, next+stream.Seq(atMost))
	asked.Session = n.Position(to).Session
	for b, err := range n.Range(next, to) {
		if err == nil {
			frame, err = b.Rows(frame)
		}
		if err != nil {
			if m.Count > 0 && errors.Is(err, stream.ErrDropped) {
				break
			}
			return frame, m, err
		}
		m.Count += uint32(b.Len())
	}
	return frame, m, nil
}

// compactedFrom returns the rest of the compacted range if next is in it. A Records frame holds consecutive
// records, so it cannot carry those of a base file.
func compactedFrom(snap *stream.Snapshot, next stream.Seq) error {
	if r, ok := snap.Compacted(); ok && r.From <= next && next < r.To {
		return &r
	}
	return nil
}
