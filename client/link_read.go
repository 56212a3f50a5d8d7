package client

import (
	"context"
	"crypto/tls"
	"net"

	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/internal/remote/protocol"
)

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
	for l.readFrame() {
		if !callersRead || !l.leaveIfIdle() {
			continue
		}
		select {
		case <-l.resume:
		case <-l.ctx.Done():
			return
		}
	}
}

// readFrame takes one frame. It reports false if the link has broken.
func (l *link) readFrame() bool {
	h, body, err := l.in.Frame(protocol.BodyMax)
	if err == nil {
		err = l.take(h, body)
	}
	if err != nil {
		l.fail(err)
	}
	return err == nil
}

// leaveIfIdle gives up the right to read if there is nothing to read, and a single caller is about to continue. It
// holds mu, so that the next request finds the right free.
func (l *link) leaveIfIdle() bool {
	if l.in.Has(1) {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiting) > 0 || !l.pace.Steady() {
		return false
	}
	l.relay.Leave()
	return true
}

// readResponse reads a frame in the caller's goroutine if no other is reading. On an otherwise idle link that is
// the response to the caller's request, so no goroutine has to be woken for it. All else is left to the link's own
// reader: further frames, and one that is large or late. The caller therefore notices the end of its context within
// about framing.Patience.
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
	if !l.leaveIfIdle() {
		l.resume <- struct{}{}
	}
}
