package client

import "example.com/ledger/wire"

// abandonedMax is how many unused handles a connection keeps at a server without wire.Release.
const abandonedMax = 512

// release ends the stream's appends and frees its handle.
func (s *Stream) release() {
	s.cancel()
	s.abandon(ErrClosed)
	s.dropHandle()
}

// dropHandle frees the stream's handle on the current link.
func (s *Stream) dropHandle() {
	s.opening <- struct{}{}
	defer func() { <-s.opening }()
	s.client.mu.Lock()
	l := s.client.link
	s.client.mu.Unlock()
	l.mu.Lock()
	handle := l.handles[s]
	delete(l.handles, s)
	delete(l.writers, s)
	l.mu.Unlock()
	switch {
	case handle == 0:
	case l.welcome.Calls:
		l.out.Put(0, &wire.Release{Handle: handle})
		l.out.Kick()
	case l.abandoned.Add(1) >= abandonedMax:
		l.fail(errLost) // running requests continue on the next connection
	}
}

// ended reports whether all further appends would fail.
func (s *Stream) ended() bool {
	s.appends.mu.Lock()
	defer s.appends.mu.Unlock()
	return s.appends.fail != nil
}
