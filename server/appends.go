package server

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const (
	groupRequests = 256     // appends that are answered together at most
	groupBytes    = 4 << 20 // about as many bytes of them
	groupBatches  = 8192    // and about as many batches
	smallBytes    = 1 << 20 // the limit in place of groupBytes for small batches, which are copied together
	appendsBytes  = 8 << 20 // of appends that a connection may have on their way to the engine
	aloneBytes    = 8 << 10 // after a larger append, the next one may be arriving though none of it is buffered
	grantBytes    = protocol.CreditDefault / 4
)

// append takes an append from the socket. It returns an error where the client has
// broken the protocol, or errRelieved; all else is answered. The body is freed in any case.
func (c *conn) append(h protocol.Header, body *buffer) error {
	r := &request{id: h.Request, body: body}
	credit := protocol.CreditDefault + c.granted.Load() - c.taken
	size := len(body.bytes)
	c.taken += int64(size)
	err := r.decode(h)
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
		c.noteFailure(err)
		c.answer(h.Request, protocol.NewError(err))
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
	r.arrival = o.arrivals.add()
	c.appends.Store(true)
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
		c.out.Put(0, &protocol.Grant{Bytes: uint32(freed)})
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
		group = o.gather(group)
		o.process(group)
		o.appending.Unlock()
		o.waiting.Add(-int64(len(group)))
		o.conn.out.Flush()
	}
}

// gather adds to a group of one request what waits in the queue.
func (o *opened) gather(group []*request) []*request {
	size, batches := len(group[0].body.bytes), group[0].batchCount()
	for len(o.queue) > 0 && len(group) < groupRequests && size < groupBytes && batches < groupBatches {
		if batches > len(group) && size >= smallBytes {
			break
		}
		r := <-o.queue
		size += len(r.body.bytes)
		batches += r.batchCount()
		group = append(group, r)
	}
	return group
}

// batchLists hold the batches of a group, so that an idle handle keeps no memory for them.
var batchLists = sync.Pool{New: func() any { return new([]host.Batch) }}

// process appends a group and answers it. One goroutine at a time calls it.
func (o *opened) process(group []*request) {
	list := batchLists.Get().(*[]host.Batch)
	batches := (*list)[:0]
	for _, r := range group {
		batches = r.addBatches(batches, o.producer)
	}
	// The last waits for the disk itself, because it is then woken soonest.
	batches[len(batches)-1].Options.Async = false
	o.remembered = 0 // other producers may have begun since the last group
	durable := o.appendGroup(group, batches)
	for _, r := range group {
		r.arrival.Done()
		o.conn.noteFailure(firstFailure(batches[r.from:r.to]))
		o.conn.answer(r.id, r.answer(batches[r.from:r.to], durable, o.remembered))
	}
	clear(batches)
	*list = batches
	batchLists.Put(list)
}

// A chain is the value of appends that are refused because one before them failed.
type chain struct {
	value  uint32
	broken bool
}

// appendGroup appends the batches of the requests in order and gives each its outcome. It returns when they are as
// durable as the stream promises: one sync covers them all.
func (o *opened) appendGroup(group []*request, batches []host.Batch) (durable stream.Seq) {
	o.turn.Add(1)
	defer o.turn.Add(1)
	var end stream.Seq
	var used host.Writer
	for rest, done := group, 0; done < len(batches); {
		w, n := o.appendChain(rest, batches, done)
		for ; n > 0; n, done = n-1, done+1 {
			b := &batches[done]
			o.remembered = cmp.Or(b.Remembered, o.remembered)
			if b.Err != nil {
				o.broken = chain{rest[0].m.Chain, true}
			} else {
				used, end = w, max(end, b.Appended.End)
			}
		}
		for len(rest) > 0 && rest[0].to <= done {
			o.letGo(rest[0])
			rest = rest[1:]
		}
	}
	if used == nil {
		return 0
	}
	durable, failed := used.Acknowledge(end)
	if failed != nil {
		o.doubt(group, batches, durable, failed)
	}
	return durable
}

// doubt takes back the success of the batches that a failed sync has not covered.
func (o *opened) doubt(group []*request, batches []host.Batch, durable stream.Seq, failed error) {
	unknown := fmt.Errorf("%w: %w", wire.ErrFateUnknown, failed)
	for _, r := range group {
		for i := r.from; i < r.to; i++ {
			if b := &batches[i]; b.Err == nil && b.Appended.End > durable {
				b.Err = unknown
				o.broken = chain{r.m.Chain, true}
			}
		}
	}
}

// appendChain hands the batches from done on to the writer, which it returns. The first belongs to rest[0]. It also
// returns how many have their outcomes, at least one.
func (o *opened) appendChain(rest []*request, batches []host.Batch, done int) (w host.Writer, n int) {
	if err := o.refusal(rest[0]); err != nil {
		for i := done; i < rest[0].to; i++ {
			batches[i].Err = err
		}
		return nil, rest[0].to - done
	}
	o.broken.broken = false
	next := batches[done:o.chainEnd(rest)]
	err := o.with(o.conn.ctx, func(h *Handle) (err error) {
		w = h.writer
		n, err = o.submit(h, next)
		return err
	})
	if err != nil {
		next[0].Err, n = err, 1
	}
	return w, n
}

// submit is appendChain with the stream. An error is the outcome of the first batch, and no other was taken.
func (o *opened) submit(h *Handle, batches []host.Batch) (int, error) {
	if err := h.writable(); err != nil {
		return 0, err
	}
	var session host.Session
	numbered := batches[0].Options.Number > 0
	// A cluster fences a connection's appends without a number, too.
	if o.seat != nil && (numbered || h.replicated()) {
		if err := o.seat.begin(o); err != nil {
			return 0, err
		}
		defer o.seat.appending.Unlock()
		session = o.seat.session
	} else if numbered {
		leave, err := h.registry.producers.visit(producerKey{o.name, o.id, o.producer})
		if err != nil {
			return 0, err
		}
		defer leave()
	}
	n, err := o.appendUnlessMisread(h, session, batches)
	if err != nil {
		return 0, err
	}
	return n, takeBackIfClosed(batches[:n])
}

// takeBackIfClosed returns the error of batches that a closed stream has not touched, and removes their outcomes.
// They are appended when the stream has been opened again.
func takeBackIfClosed(batches []host.Batch) error {
	err := batches[0].Err
	tried := func(b host.Batch) bool { return !errors.Is(b.Err, wire.ErrAborted) }
	if !errors.Is(err, stream.ErrClosed) || slices.ContainsFunc(batches[1:], tried) {
		return nil
	}
	for i := range batches {
		batches[i].Err = nil
	}
	return err
}

// chainEnd returns the end of the batches that can be appended at once with those of the first request. An append
// without a number goes alone, since it would be carried out though one before it failed.
func (o *opened) chainEnd(rest []*request) int {
	first, n := rest[0], 1
	for ; first.m.Number > 0 && n < len(rest); n++ {
		if r := rest[n]; r.m.Number == 0 || r.m.Chain != first.m.Chain || o.refusal(r) != nil {
			break
		}
	}
	return rest[n-1].to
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
