package client

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/wire"
)

// loneMin is how many requests in a row must have been alone before callers read. With concurrent callers, passing
// the right to read back and forth costs more than it saves.
const loneMin = 8

// resumable reports whether reading can continue after a deadline has passed. A connection of Options.Dial may
// ignore deadlines, or close at one.
func resumable(c net.Conn) bool {
	switch c := c.(type) {
	case *net.TCPConn, *net.UnixConn:
		return true
	case *tls.Conn:
		return resumable(c.NetConn())
	}
	return false
}

// read is the link's own reader. It takes the server's frames until the link breaks, except while callers do.
func (l *link) read() {
	defer func() { l.client.log.Info("connection ended", "address", l.at.address, "err", context.Cause(l.ctx)) }()
	callersRead := resumable(l.c)
	for began := time.Now(); l.readFrame(); {
		if !callersRead || l.in.Has(1) {
			continue
		}
		// After a slow response or a pause, the next caller would only hand the reading back.
		if time.Since(began) < framing.Patience && l.leaveIfIdle() {
			select {
			case <-l.resume:
			case <-l.ctx.Done():
				return
			}
		}
		began = time.Now()
	}
}

// readFrame takes one frame. It reports false if the link has broken.
func (l *link) readFrame() bool {
	h, body, err := l.in.Frame(wire.BodyMax)
	if err == nil {
		err = l.take(h, body)
	}
	if err != nil {
		l.fail(err)
	}
	return err == nil
}

// leaveIfIdle gives up the right to read, unless a request is unanswered or requests have overlapped lately. It
// holds mu, so that whoever sends the next request finds the right free.
func (l *link) leaveIfIdle() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiting) > 0 || l.lone < loneMin {
		return false
	}
	l.relay.Leave()
	return true
}

// readResponse reads a frame in the caller's goroutine if no other is reading. On an otherwise idle link that is
// the response to the caller's request, so no goroutine has to be woken for it. All else is left to the link's own
// reader: further frames, and one that is large or late. The caller therefore notices the end of its context after
// framing.Patience at the latest.
func (l *link) readResponse(ctx context.Context, request uint64) {
	l.mu.Lock()
	reads := l.waiting[request] != nil && ctx.Err() == nil && l.relay.Take()
	l.mu.Unlock()
	if !reads {
		return
	}
	arrived, err := l.in.Await(framing.Patience)
	if err != nil {
		l.fail(err)
		return
	}
	if arrived && !l.readFrame() {
		return
	}
	if l.in.Has(1) || !l.leaveIfIdle() {
		l.resume <- struct{}{}
	}
}

// readResponse lets the caller that waits for the append read its response.
func (p *Pending) readResponse(ctx context.Context) {
	if p.lone != nil {
		p.lone.readResponse(ctx, p.loneRequest)
	}
}
