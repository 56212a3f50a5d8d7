package client

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A producerState has the rules of docs/spec/wire.md, "A producer's states". It has no I/O, lock or clock. The
// batches without an outcome are divided thus:
//
//	answered, to be sent again | with the server | waiting
//	0                        kept               sent      len(queue)
//
// These always hold:
//
//   - Unless the chain is broken, kept is 0, and the batches have the numbers from base on.
//   - The server stores nothing of a chain after its first failure. So nothing is sent until all of a broken chain is
//     answered, and what is left of it then begins the next.
//   - A number goes to another batch only if no attempt can have stored a batch under it. That is why the server
//     does not renumber the batches behind a refused one: after a lost response, the client would reuse those numbers.
//
// Package store has a second queue, which orders the outcomes of all partitions. Only this one has rules for retries.
type producerState struct {
	queue  []*batch
	sent   int
	kept   int
	chain  uint32
	broken bool // one of the chain has failed

	base uint64 // the producer's number of the first that may not be appended
	next uint64 // of the next one to be sent
	// stored is a sole producer's newest number when it last opened a handle. Another instance may have sent those
	// batches, and a cluster appends a batch even if the one before it is refused. So later ones wait for them.
	stored uint64
	// lineage is the stream's when a handle was last opened. It differs from acknowledgedIn if the stream has had a
	// power loss or a restore since the last acknowledgement.
	lineage, acknowledgedIn uint64

	// What follows a refused batch is sent in vain, so refusals narrow the window, and outcomes widen it again.
	narrowed int // the window when the chain began; 0 if none has broken
	settled  int // batches since then

	tries    int // how often in a row the server could not take the first one
	renewals int // for the first batch of the queue

	// These tell wireStream.run what to do.
	pause bool  // wait before the batches are sent again
	moved error // the link's node doesn't lead: go to another one
	renew bool  // the server does not know the producer: call renewProducer
	fail  error // final
}

// A producerKind has the facts about a wireStream on which the rules depend.
type producerKind struct {
	ordered, random, declared bool // as in wireStream
	otherNodes                bool // the client has more than one address
}

// acknowledge notes that the oldest batches with the server are stored.
func (a *producerState) acknowledge(batches int) {
	a.base += uint64(batches)
	a.settled += batches
	a.tries, a.renewals = 0, 0
}

// refuse takes the server's error for the oldest batch that is with it. It returns the batch's outcome, or nil if the
// batch is kept to be sent again.
func (a *producerState) refuse(err error, k producerKind) error {
	aborted := errors.Is(err, wire.ErrAborted)
	if aborted && !a.broken { // nothing of the chain had failed: the server wants another handle
		a.pause = true
	}
	a.broken = true
	p := a.queue[a.kept]
	p.unknown = p.unknown || errors.Is(err, ErrFateUnknown)
	response, _ := errors.AsType[*protocol.Error](err)
	retryable := response != nil && response.Retry
	wentBack := a.lostBatches(err)
	lacksProducer := errors.Is(err, stream.ErrProducerUnknown)
	if wentBack {
		err = fmt.Errorf("%w: %w", errWentBack, err)
		lacksProducer = !k.ordered // an ordered producer must not continue after the loss under another ID
	}
	switch repeats := p.keyRefusal(err); {
	case repeats != nil: // the server has looked the number up, so no attempt is stored, and the next batch takes it
		p.unknown = false
		a.settled++
		return repeats
	case aborted:
	case errors.Is(err, wire.ErrNotLeader) && k.otherNodes:
		a.pause, a.moved = true, err
	case errors.Is(err, wire.ErrShutdown), errors.Is(err, stream.ErrClosed):
		a.pause = true
	case errors.Is(err, ErrFateUnknown), p.unknown && retryable: // only another attempt can settle the doubt
		a.pause = true
	case lacksProducer && a.renewable(k):
		a.pause, a.renew = true, true
		a.renewals++
	case errors.Is(err, stream.ErrProducerWindow): // its response was lost, and later batches have displaced it
		p.unknown = false
		a.acknowledge(1)
		return err
	default:
		a.giveUp(p, err, k)
		return err
	}
	a.kept++
	return nil
}

// giveUp is refuse for a batch that no further attempt can store.
func (a *producerState) giveUp(p *batch, err error, k producerKind) {
	a.renewals = 0
	if refusedAfterLookup(err) {
		p.unknown = p.unknown && p.shifted
	} else if p.unknown || errors.Is(err, wire.ErrFenced) { // if its number may be used, nothing can follow it
		a.fail = err
	}
	if errors.Is(err, stream.ErrProducer) { // the number is in use, so the next one was valid
		for _, next := range a.queue[a.kept+1:] {
			next.shifted = next.given
		}
	}
	if k.ordered {
		a.fail = err
	}
}

// mend begins the next chain if all of a broken one is answered, and reports whether it did. window is the present one.
func (a *producerState) mend(window int) bool {
	if !a.broken || a.kept < a.sent {
		return false
	}
	if !a.pause {
		a.narrowed, a.settled = max(1, window/2, 2*a.settled), 0
	}
	a.broken, a.sent, a.kept, a.next = false, 0, 0, a.base
	a.chain++
	return true
}

// disconnect makes all batches wait again. Those that were unanswered may have been appended.
func (a *producerState) disconnect() {
	for _, p := range a.queue[a.kept:a.sent] {
		p.unknown = true
	}
	a.sent, a.kept, a.broken = 0, 0, false
}
