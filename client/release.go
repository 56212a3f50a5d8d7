package client

import (
	"example.com/ledger/internal/remote/protocol"
)

// abandonedMax is how many unused handles a connection keeps open at the server.
const abandonedMax = 512

// release ends the stream's appends and frees its handle.
func (s *wireStream) release() {
	s.cancel()
	s.abandon(ErrClosed)
	s.opening <- struct{}{}
	defer func() { <-s.opening }()
	if l, handle := s.takeHandle(); handle != 0 {
		l.release(handle)
	}
}

func (l *link) release(handle uint32) {
	l.out.Put(0, &protocol.Release{Handle: handle})
	l.out.Kick()
}

// releaseUnclaimed waits for the response to a cancelled Open. If that succeeded, its handle would keep its producer's
// name, and count toward the connection's limit, until the link ends.
func (l *link) releaseUnclaimed(r reply) {
	var opened protocol.Opened
	if a := <-r; a.err == nil && protocol.Decode(a.h, a.body, &opened) == nil {
		l.release(opened.Handle)
	}
}

// takeHandle removes the stream from the current link, and returns its handle there or 0. The caller
// holds s.opening.
func (s *wireStream) takeHandle() (*link, uint32) {
	s.client.mu.Lock()
	l := s.client.link
	s.client.mu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	handle := l.handles[s]
	delete(l.handles, s)
	delete(l.writers, s)
	return l, handle
}

// abandonHandle counts a handle that stays open at the server until the link ends.
func (l *link) abandonHandle() {
	if l.abandoned.Add(1) >= abandonedMax {
		l.fail(errLost) // running requests continue on the next connection
	}
}

// ended reports whether all further appends would fail.
func (s *wireStream) ended() bool {
	s.appends.mu.Lock()
	defer s.appends.mu.Unlock()
	return s.appends.fail != nil
}
