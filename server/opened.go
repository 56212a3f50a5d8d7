package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// handlesMax is how many streams a connection may have open.
const handlesMax = 1024

// An opened is a stream that a connection has a handle on. Appends go through its
// queue to one goroutine, in order.
type opened struct {
	conn *conn
	name string
	id   [16]byte // of the stream that the client was told of
	seat *seat    // of the producer that numbers appends; nil if nobody does

	schema *schema.Schema // the version in which it appends and reads; nil only while it is being opened

	producer stream.ProducerID // that numbers appends; without a seat, they are those of a guest
	unseated error             // why the handle named a producer and got no seat

	arrivals *arrivals // of the stream
	consumer consumerLock
	numbers  numberFields
	guarded  atomic.Pointer[host.Guarded] // nil unless the client has sent Unique

	checked bool // moved has looked at the directory for this handle; guarded by mu

	bounded bool // its reads lack nothing that was acknowledged longer ago than stale
	stale   time.Duration

	mu     sync.Mutex
	use    *Handle
	closed bool

	// Appends that wait for no disk are carried out by the goroutine that reads the
	// socket, which saves the way through the queue; but not while others are in it.
	quick   bool
	waiting atomic.Int64 // appends that were given to the queue or to appendAlone and aren't answered
	queue   chan *request
	begun   sync.Once      // the queue's goroutine
	running sync.WaitGroup // the same, and appendAlone
	turn    atomic.Uint64  // grows when the writer gets appends, and when it has answered them

	appending sync.Mutex // keeps the queue's goroutine behind appendAlone

	// Of the one goroutine that appends at the time.
	broken     chain
	remembered int // the latest host.Batch.Remembered of the present group
	one        [1]*request
}

// handle returns the stream. After a failure of the disk the registry closes it, and
// opens it again here: old is a handle that is known to be closed, or nil.
func (o *opened) handle(ctx context.Context, old *Handle) (*Handle, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return nil, wire.ErrNoHandle
	}
	if o.use != nil && o.use != old && !o.use.gone() && !o.moved() {
		return o.use, nil
	}
	if o.use != nil {
		o.use.Release()
		o.use = nil
	}
	h, err := o.conn.server.registry.acquireIn(ctx, o.name, o.id, o.schema)
	if err != nil {
		return nil, err
	}
	if err := o.conn.checkCodes(o.name); err != nil {
		h.Release()
		return nil, err
	}
	o.use = h
	return h, nil
}

// with calls f with the stream, and again with the one that has taken its place if
// it had been closed.
func (o *opened) with(ctx context.Context, f func(*Handle) error) error {
	h, err := o.handle(ctx, nil)
	if err == nil {
		err = f(h)
	}
	if errors.Is(err, stream.ErrClosed) && ctx.Err() == nil {
		if h, err = o.handle(ctx, h); err == nil {
			err = f(h)
		}
	}
	return err
}

func (o *opened) close() {
	o.consumer.release()
	o.running.Wait()
	for len(o.queue) > 0 { // appends that were still queued when the connection ended
		r := <-o.queue
		r.body.release()
		r.arrival.Done()
	}
	if o.seat != nil {
		o.seat.leave(o)
	}
	defer func() { // once the handle is closed, it takes no other
		if p := o.guarded.Swap(nil); p != nil {
			p.Leave()
		}
	}()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed = true; o.use != nil {
		o.use.Release()
		o.use = nil
	}
}

// open answers an Open.
func (c *conn) open(ctx context.Context, m *protocol.Open) (protocol.Message, error) {
	needs := RoleRead | RoleAppend
	if m.Takeover {
		needs = RoleAppend
	}
	if err := c.who.Check(needs, m.Name); err != nil {
		return nil, err
	}
	o := &opened{conn: c, name: m.Name, id: m.Stream, bounded: m.Bounded, stale: m.Stale,
		queue: make(chan *request, c.server.o.Limits.Pending)}
	o.consumer.count = &c.names
	h, err := o.handle(ctx, nil)
	if err != nil {
		return nil, err
	}
	o.id, o.arrivals = h.entry.id, &c.server.registry.family(m.Name).arrivals
	var tag *uint32
	if m.Tagged {
		tag = &m.Tag
	}
	if err = o.selectVersion(h, tag); err == nil {
		err = o.fresh(ctx)
	}
	if err != nil {
		o.close()
		return nil, err
	}
	answer, err := describe(h, m.History)
	o.producer = m.Producer
	if err == nil && m.Producer != (stream.ProducerID{}) && !m.Shared {
		answer.Newest, err = o.takeSeat(ctx, h, m)
	}
	if err != nil {
		o.close()
		return nil, err
	}
	o.quick = answer.Durability == stream.Sealed || answer.Durability == stream.Os
	answer.ReadOnly = answer.ReadOnly || !o.mayAppend()
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.handles) >= handlesMax+int(c.names.Load()) || c.ctx.Err() != nil {
		o.close()
		return nil, fmt.Errorf("%w: %d handles on one connection", wire.ErrOverloaded, handlesMax)
	}
	for c.issued++; c.issued == 0 || c.handles[c.issued] != nil; { // the counter may wrap
		c.issued++
	}
	c.handles[c.issued], answer.Handle = o, c.issued
	return answer, nil
}

// takeSeat gives the handle a producer's seat, and returns the producer's newest number.
// Its batch is then as durable as if it had been answered: the producer goes on after it.
//
// Clients name a producer even if they only read. Without the append role they get no seat, and
// nothing about the producer changes.
func (o *opened) takeSeat(ctx context.Context, h *Handle, m *protocol.Open) (newest uint64, err error) {
	switch {
	case !o.mayAppend():
		o.unseated = fmt.Errorf("%w: %s was opened without the append role: open it again", ErrAccess, o.name)
		if m.Fresh || h.writer == nil {
			return 0, nil
		}
		batch, err := h.writer.NewestBatch(ctx, m.Producer)
		return batch.Newest, err
	case h.writer == nil:
		o.unseated = ErrReadOnly
		return 0, nil
	}
	if o.seat, err = o.conn.server.registry.producers.take(ctx, o, h, m); err != nil {
		return 0, err
	}
	return o.seat.session.Newest(ctx)
}

// fresh waits until the node has what the reads of a handle may not lack.
func (o *opened) fresh(ctx context.Context) error {
	if !o.bounded {
		return nil
	}
	return o.with(ctx, func(h *Handle) error { return h.fresh(ctx, o.stale) })
}

// describe returns what a client learns of a stream.
func describe(h *Handle, withHistory bool) (*protocol.Opened, error) {
	n, err := h.Snapshot()
	if err != nil {
		return nil, err
	}
	defer n.Close()
	info, now := h.Settings(), h.Cursors()
	text, err := json.Marshal(h.Schema())
	var history []byte
	if err == nil && withHistory && info.History != nil {
		history, err = json.Marshal(info.History)
	}
	if err != nil {
		return nil, err
	}
	width := h.Schema().Width()
	return &protocol.Opened{
		Durability: info.Durability, ReadOnly: h.writable() != nil, ID: info.ID,
		Lineage: n.Position(0).Lineage, First: uint64(n.First()), Published: uint64(n.End()),
		Durable:  uint64(now.Durable),
		BatchMax: uint32(min(2*info.Capacity, (protocol.BodyMax-protocol.AppendFields)/width)),
		Width:    uint32(width), Schema: text, History: history,
	}, nil
}

func (o *opened) mayAppend() bool { return o.conn.who.may(RoleAppend, o.name) }

// find is lookup for a request that needs one of the given roles.
func (c *conn) find(handle uint32, needs Role) (*opened, error) {
	o, err := c.lookup(handle)
	if err != nil {
		return nil, err
	}
	return o, c.who.Check(needs, o.name)
}

// lookup returns the stream that a request names by its handle.
func (c *conn) lookup(handle uint32) (*opened, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.handles[handle] == nil {
		return nil, fmt.Errorf("%w: %d", wire.ErrNoHandle, handle)
	}
	return c.handles[handle], nil
}

// release closes a handle after its queued appends. Only the goroutine that queues them calls it.
func (c *conn) release(handle uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	o := c.handles[handle]
	if o == nil {
		return
	}
	delete(c.handles, handle)
	close(o.queue)
	c.work.Go(o.close)
}
