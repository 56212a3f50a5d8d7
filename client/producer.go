package client

import (
	"crypto/rand"
	"slices"

	"example.com/ledger/stream"
)

// renewalsMax is after how many failed tries in a row a Stream no longer replaces its producer ID.
const renewalsMax = 32

// certain reports whether none of the queued batches may have been appended by an earlier attempt.
// mu must be held.
func (a *appends) certain() bool {
	return !slices.ContainsFunc(a.queue, func(p *Pending) bool { return p.unknown })
}

// untouched reports whether no batch of the producer can have been appended.
func (a *appends) untouched() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.base <= 1 && a.sent == 0 && a.certain()
}

// renewProducer replaces a random producer ID that the server has forgotten. That is safe only while
// no queued batch may have been appended under the old one.
func (s *Stream) renewProducer() {
	a := &s.appends
	a.mu.Lock()
	wanted := a.renew
	a.mu.Unlock()
	if !wanted {
		return
	}
	s.opening <- struct{}{}
	defer func() { <-s.opening }()
	a.mu.Lock()
	renew := a.sent == 0 && a.certain()
	if a.renew = a.sent > 0; renew {
		var id stream.ProducerID
		_, _ = rand.Read(id[:]) // never fails
		s.producer, a.base = id, 1
	}
	a.mu.Unlock()
	if renew { // the handle has the old ID, and reads may be using it
		s.client.mu.Lock()
		l := s.client.link
		s.client.mu.Unlock()
		l.fail(errLost)
	}
}
