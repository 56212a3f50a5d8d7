package server

import (
	"context"
	"fmt"
	"time"

	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const (
	groupRequests = 64      // appends that are answered together at most
	groupBytes    = 4 << 20 // about as many bytes of them
	appendsBytes  = 8 << 20 // of appends that a connection may have on their way to the engine
	grantBytes    = wire.CreditDefault / 4
)

// A request is an append that waits for its turn.
type request struct {
	id   uint64
	body *buffer // of the frame: freed when the records are with the engine
	m    wire.AppendRecords
	came time.Time
	err  error // it is refused in its turn, so that answers are in order
}

// append takes an append from the socket. It returns an error where the client has
// broken the protocol; all else is answered. The body is freed in any case.
func (c *conn) append(h wire.Header, body *buffer) error {
	r := &request{id: h.Request, body: body}
	credit := wire.CreditDefault + c.granted.Load() - c.taken
	size := len(body.bytes)
	c.taken += int64(size)
	err := wire.Decode(h, body.bytes, &r.m)
	if err == nil {
		err = c.begin(h)
	}
	if err == nil && credit <= 0 {
		err = fmt.Errorf("%w: an append without credit", wire.ErrProtocol)
	}
	if err != nil {
		body.release()
		return err
	}
	o, err := c.lookup(r.m.Handle)
	if err != nil {
		body.release()
		c.restore(size)
		c.answer(h.Request, wire.NewError(err))
		c.out.Kick()
		return nil
	}
	switch {
	case c.isDraining():
		r.err = wire.ErrShutdown
	case r.m.Number > 0 && o.unseated != nil:
		r.err = o.unseated
	case r.m.Number > 0 && o.seat == nil:
		r.err = fmt.Errorf("%w: a batch number without a producer", stream.ErrOption)
	}
	if r.m.TimeoutMillis > 0 {
		r.came = time.Now()
	}
	if o.quick && o.waiting.Load() == 0 { // nobody else appends for this handle now
		o.one[0] = r
		o.process(o.one[:])
		return nil // read flushes when it has nothing left to do
	}
	o.waiting.Add(1)
	o.begun.Do(func() { o.running.Go(o.run) })
	o.queue <- r // has room for all that may be unanswered
	return nil
}

// restore gives the client credit for appends that take no memory any more.
func (c *conn) restore(n int) {
	if freed := c.freed.Add(int64(n)); freed >= grantBytes && c.freed.CompareAndSwap(freed, 0) {
		c.granted.Add(freed)
		c.out.Put(0, &wire.Grant{Bytes: uint32(freed)})
	}
}

// run appends what comes through the queue until the connection ends.
func (o *opened) run() {
	group := make([]*request, 0, groupRequests)
	for {
		select {
		case r, open := <-o.queue:
			if !open {
				return
			}
			group = append(group[:0], r)
		case <-o.conn.ctx.Done():
			return
		}
		for size := len(group[0].body.bytes); len(o.queue) > 0 && len(group) < groupRequests && size < groupBytes; {
			r := <-o.queue
			size += len(r.body.bytes)
			group = append(group, r)
		}
		o.process(group)
		o.conn.out.Flush()
		o.waiting.Add(-int64(len(group)))
	}
}

// process appends a group and answers it. One goroutine at a time calls it.
func (o *opened) process(group []*request) {
	var some [1]wire.Message
	answers := some[:]
	if len(group) > 1 {
		answers = make([]wire.Message, len(group))
	}
	o.appendGroup(group, answers)
	for i, r := range group {
		o.conn.answer(r.id, answers[i])
	}
}

// A chain is the value of appends that are refused because one before them failed.
type chain struct {
	value  uint32
	broken bool
}

// appendGroup appends the batches in order and sets an answer for each. On a Commit
// stream it returns when they are on disk: one sync covers them all.
func (o *opened) appendGroup(group []*request, answers []wire.Message) {
	if o.conn.server.registry.o.Node != nil {
		o.appendReplicated(group, answers)
		return
	}
	var end stream.Seq
	var used *stream.Stream
	for i, r := range group {
		w, first, repeated, err := o.appendOne(r, i == len(group)-1)
		o.letGo(r)
		if err != nil {
			o.broken = chain{r.m.Chain, true}
			answers[i] = wire.NewError(err)
			continue
		}
		used, end = w, max(end, first+stream.Seq(r.m.Count))
		answers[i] = &wire.Appended{First: uint64(first), Count: r.m.Count, Repeated: repeated}
	}
	if used == nil {
		return
	}
	var failed error
	if used.Info().Durability == stream.Commit {
		// The engine ends this wait: its sync returns, or the stream is poisoned.
		failed = used.WaitDurable(context.Background(), end)
	}
	durable := uint64(used.Cursors().Durable)
	for i := range group {
		if a, ok := answers[i].(*wire.Appended); ok {
			a.Durable = durable
			if failed != nil && a.First+uint64(a.Count) > durable {
				answers[i] = wire.NewError(fmt.Errorf("%w: %w", wire.ErrFateUnknown, failed))
				o.broken = chain{group[i].m.Chain, true}
			}
		}
	}
}

// appendOne hands a batch to the engine. With wait it may return later than it must,
// when the batch is as durable as the stream promises: who waits himself is woken
// soonest.
func (o *opened) appendOne(r *request, wait bool) (w *stream.Stream, first stream.Seq,
	repeated bool, err error) {
	if err := o.refusal(r); err != nil {
		return nil, 0, false, err
	}
	o.broken.broken = false
	err = o.with(o.conn.ctx, func(h *Handle) (err error) {
		if w, err = h.Writer(); err != nil {
			return err
		}
		if width := w.Schema().Width(); len(r.m.Rows) != int(r.m.Count)*width {
			return fmt.Errorf("%w: %d records in %d bytes, and a record has %d",
				stream.ErrBatchSize, r.m.Count, len(r.m.Rows), width)
		}
		first, repeated, err = o.submit(h, w, r, wait)
		return err
	})
	return w, first, repeated, err
}

// refusal returns why an append isn't even tried, or nil.
func (o *opened) refusal(r *request) error {
	if err := o.conn.who.Check(RoleAppend, o.name); err != nil {
		return err
	}
	switch {
	case r.err != nil:
		return r.err
	case o.broken.broken && o.broken.value == r.m.Chain:
		return wire.ErrAborted
	case !r.came.IsZero() && time.Since(r.came) > time.Duration(r.m.TimeoutMillis)*time.Millisecond:
		return fmt.Errorf("%w: it waited longer than its %d ms", stream.ErrBusy, r.m.TimeoutMillis)
	}
	return nil
}

// letGo gives back the memory of a request's body.
func (o *opened) letGo(r *request) {
	size := len(r.body.bytes)
	r.body.release()
	o.conn.restore(size)
	r.body, r.m.Rows = nil, nil
}

// submit appends the request's batch under its conditions. The engine answers a number
// that it knows before it compares anything else.
func (o *opened) submit(h *Handle, w *stream.Stream, r *request,
	wait bool) (first stream.Seq, repeated bool, err error) {
	with := stream.AppendOptions{Async: !wait}
	if r.m.Want != wire.AnySeq {
		with.At = (*stream.Seq)(&r.m.Want)
	}
	var before stream.Seq
	if r.m.Number > 0 {
		if err := o.seat.begin(o); err != nil {
			return 0, false, err
		}
		defer o.seat.appending.Unlock()
		with.Producer, with.Number = o.seat.key.id, r.m.Number
		if err := o.seat.local.prepare(w, &with); err != nil {
			return 0, false, err
		}
		before = w.Cursors().Appended
	}
	if err := h.checkRouting(w, r.m.Rows, with); err != nil {
		return 0, false, err
	}
	first, _, err = w.AppendWith(r.m.Rows, with)
	return first, first < before, err
}
