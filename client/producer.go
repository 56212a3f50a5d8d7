package client

import (
	"crypto/rand"
	"errors"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
)

// How often a wireStream renews its producer for one batch. A cluster below format level 5 ignores that a
// producer is new, so only another random ID can help there.
const (
	renewalsMax     = 32
	declarationsMax = 2
)

var errWentBack = disk.Sentinel("ledger: the stream went back, as after a restore, and has lost acknowledged "+
	"batches; open the producer again, and send what the stream lacks", stream.ErrRewound)

// lostBatches reports whether a refusal shows that the stream lacks batches that it has acknowledged. mu must be held.
func (a *producerState) lostBatches(err error) bool {
	refusal, ok := errors.AsType[*stream.ProducerError](err)
	// A stream that has lost all of them does not know the producer. In the same lineage, it has only forgotten it.
	lostAll := errors.Is(err, stream.ErrProducerUnknown) && a.lineage != a.acknowledgedIn
	return ok && (lostAll || errors.Is(err, stream.ErrProducerGap)) && refusal.Newest+1 < a.base
}

// certain reports whether none of the queued batches may have been appended by an earlier attempt.
// mu must be held.
func (a *producerState) certain() bool {
	return !slices.ContainsFunc(a.queue, func(p *batch) bool { return p.unknown })
}

// untouched reports whether no batch of the producer can have been appended.
func (a *appends) untouched() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.base <= 1 && a.sent == 0 && a.certain()
}

// chooseProducer gives the wireStream a random producer ID.
func (s *wireStream) chooseProducer() {
	_, _ = rand.Read(s.producer[:]) // never fails
	s.instance = producer.Anonymous(producer.ID(s.producer))
}

// renewable reports whether renewProducer can help if the stream lacks the producer or its last batches.
func (a *producerState) renewable(k producerKind) bool {
	replaceable := k.random && a.renewals < renewalsMax
	declarable := k.declared && a.base == 1 && a.renewals < declarationsMax
	return a.certain() && (replaceable || declarable)
}

// renewProducer replaces a random producer ID that the server does not know, or declares a named one new.
// That is safe only while no queued batch may have been appended. A named producer is not declared
// earlier, because such an Open does not register the instance for a later takeover.
func (s *wireStream) renewProducer() {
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
		a.detach()
		if s.fresh = true; s.random {
			s.chooseProducer()
			a.base = 1
		}
	}
	a.mu.Unlock()
	if !renew {
		return
	}
	// A Learn may be using the handle. Breaking the link would put other streams' appends in doubt.
	if l, handle := s.takeHandle(); handle != 0 {
		l.abandonHandle()
	}
}
