package client

import "example.com/ledger/wire"

// abandonedMax is how many unused handles a connection keeps open at the server.
const abandonedMax = 512

// release ends the stream's appends and frees its handle.
func (s *Stream) release() {
	s.cancel()
	s.abandon(ErrClosed)
	s.opening <- struct{}{}
	defer func() { <-s.opening }()
	switch l, handle := s.takeHandle(); {
	case handle == 0:
	case l.welcome.Calls:
		l.out.Put(0, &wire.Release{Handle: handle})
		l.out.Kick()
	default:
		l.abandonHandle()
	}
}

// takeHandle removes the stream from the current link, and returns its handle there or 0. The caller
// holds s.opening.
func (s *Stream) takeHandle() (*link, uint32) {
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
func (s *Stream) ended() bool {
	s.appends.mu.Lock()
	defer s.appends.mu.Unlock()
	return s.appends.fail != nil
}
