package server

import (
	"fmt"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const (
	groupRequests = 64      // appends that are answered together at most
	groupBytes    = 4 << 20 // about as many bytes of them
	appendsBytes  = 8 << 20 // of appends that a connection may have on their way to the engine
	aloneBytes    = 8 << 10 // after a larger append, the next one may be arriving though none of it is buffered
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
// broken the protocol, or errRelieved; all else is answered. The body is freed in any case.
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
	case r.m.Number > 0 && o.producer == (stream.ProducerID{}):
		r.err = fmt.Errorf("%w: a batch number without a producer", stream.ErrOption)
	}
	if r.m.TimeoutMillis > 0 {
		r.came = time.Now()
	}
	previous := c.previous
	c.previous = o
	if o.quick && o.waiting.Load() == 0 { // nobody else appends for this handle now
		o.one[0] = r
		o.process(o.one[:])
		return nil // read flushes when it has nothing left to do
	}
	// Appends that come together share a sync in the queue, and those of different handles sync in parallel.
	c.pace.Note(previous == o && size <= aloneBytes && o.waiting.Load() == 0 && !c.in.Has(1))
	if c.pace.Steady() {
		return o.appendAlone(r)
	}
	o.waiting.Add(1)
	o.begun.Do(func() { o.running.Go(o.run) })
	o.queue <- r // has room for all that may be unanswered
	return nil
}

// appendAlone appends and answers in the goroutine that reads, although that waits for a disk or a quorum. If it
// takes long, the relay has another goroutine read, which queues the handle's next appends behind this one.
func (o *opened) appendAlone(r *request) error {
	c := o.conn
	c.out.Flush() // earlier answers must not wait for this sync
	o.running.Add(1)
	o.waiting.Add(1)
	o.appending.Lock()
	c.relay.Leave()
	o.one[0] = r
	o.process(o.one[:])
	o.appending.Unlock()
	o.waiting.Add(-1)
	o.running.Done()
	c.out.Flush()
	if !c.relay.Take() {
		return errRelieved
	}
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
		o.appending.Lock()
		for size := len(group[0].body.bytes); len(o.queue) > 0 && len(group) < groupRequests && size < groupBytes; {
			r := <-o.queue
			size += len(r.body.bytes)
			group = append(group, r)
		}
		o.process(group)
		o.appending.Unlock()
		o.waiting.Add(-int64(len(group)))
		o.conn.out.Flush()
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

// appendGroup appends the batches in order and sets an answer for each. It returns when they are as durable as
// the stream promises: one sync covers them all.
func (o *opened) appendGroup(group []*request, answers []wire.Message) {
	o.turn.Add(1)
	defer o.turn.Add(1)
	var end stream.Seq
	var used host.Writer
	for done := 0; done < len(group); {
		w := o.appendChain(group[done:])
		for _, b := range o.batches {
			r := group[done]
			o.letGo(r)
			if b.Err != nil {
				o.broken = chain{r.m.Chain, true}
				answers[done] = wire.NewError(b.Err)
			} else {
				used, end = w, max(end, b.Appended.End)
				answers[done] = &wire.Appended{First: uint64(b.Appended.First), Count: r.m.Count,
					Repeated: b.Appended.Repeated}
			}
			done++
		}
		clear(o.batches)
	}
	if used == nil {
		return
	}
	durable, failed := used.Acknowledge(end)
	for i := range group {
		if a, ok := answers[i].(*wire.Appended); ok {
			a.Durable = uint64(durable)
			if failed != nil && a.First+uint64(a.Count) > a.Durable {
				answers[i] = wire.NewError(fmt.Errorf("%w: %w", wire.ErrFateUnknown, failed))
				o.broken = chain{group[i].m.Chain, true}
			}
		}
	}
}

// appendChain hands the first requests to the writer, which it returns. It leaves the outcomes of at least one
// in o.batches.
func (o *opened) appendChain(rest []*request) (w host.Writer) {
	err := o.refusal(rest[0])
	if err == nil {
		o.broken.broken = false
		err = o.with(o.conn.ctx, func(h *Handle) error {
			w = h.writer
			return o.submit(h, rest)
		})
	}
	if err != nil {
		o.batches = append(o.batches[:0], host.Batch{Err: err})
	}
	return w
}

// submit is appendChain with the stream. An error is the outcome of the first request, and no other was taken.
func (o *opened) submit(h *Handle, rest []*request) error {
	if err := h.Writable(); err != nil {
		return err
	}
	var session host.Session
	// A cluster fences a connection's appends without a number, too.
	if o.seat != nil && (rest[0].m.Number > 0 || h.replicated()) {
		if err := o.seat.begin(o); err != nil {
			return err
		}
		defer o.seat.appending.Unlock()
		session = o.seat.session
	} else if rest[0].m.Number > 0 {
		leave, err := h.registry.producers.visit(producerKey{o.name, o.id, o.producer})
		if err != nil {
			return err
		}
		defer leave()
	}
	o.batches = o.batches[:0]
	for i, r := range rest[:o.chainLength(rest, h.writer.ChainMax())] {
		// The last of the group waits for the disk itself, because it is then woken soonest.
		with := stream.AppendOptions{Number: r.m.Number, Async: i < len(rest)-1}
		if r.m.Number > 0 {
			with.Producer = o.producer
		}
		if r.m.Want != wire.AnySeq {
			with.At = (*stream.Seq)(&r.m.Want)
		}
		o.batches = append(o.batches, host.Batch{Rows: r.m.Rows, Count: r.m.Count, Options: with})
	}
	if err := o.appendBatches(h, session); err != nil {
		return err
	}
	if len(o.batches) == 1 {
		return o.batches[0].Err // so that a stream that was closed is opened again
	}
	return nil
}

// chainLength returns how many of the first requests can be appended at once. An append without a number
// goes alone, since it would be carried out though one before it failed.
func (o *opened) chainLength(rest []*request, most int) int {
	first, n := rest[0], 1
	for ; first.m.Number > 0 && n < min(most, len(rest)); n++ {
		if r := rest[n]; r.m.Number == 0 || r.m.Chain != first.m.Chain || o.refusal(r) != nil {
			break
		}
	}
	return n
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
