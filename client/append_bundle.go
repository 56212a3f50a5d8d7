package client

import (
	"example.com/ledger/internal/remote/protocol"
)

// An entry in the queue costs more than the records of a small batch do. So the batches of a store.Producer that wait
// for the same response share one entry, a bundle, if they are alike. On the wire, each keeps its number.
//
// A bundle can only be sent and stored as a whole. Before anything else happens to the queue, unbundle gives each batch
// its own entry, so the rules of producerState need not know of bundles.

// bundling is the state of a queue's bundles.
type bundling struct {
	joinable *batch // the last entry, while it may take more batches
	bundled  int    // the batches that have no entry of their own
}

// size returns the number of batches in an entry of the queue.
func (p *batch) size() int { return 1 + p.joined }

func batchesIn(entries []*batch) (n int) {
	for _, b := range entries {
		n += b.size()
	}
	return n
}

// join adds a batch to the last entry if it can, and returns its place there. mu must be held.
func (a *appends) join(next *submission) (place receipt, joined bool) {
	b := a.joinable
	if b == nil || b.count != next.count || b.guard != next.guard || next.want != protocol.AnySeq {
		return receipt{}, false
	}
	if len(b.rows)+len(next.rows) > smallBatchBytes {
		return receipt{}, false
	}
	b.rows = append(b.rows, next.rows...)
	b.joined++
	a.bundled++
	return receipt{b.pending, b.joined}, true
}

// mayLead reports whether later batches may join a new entry. They do not while refusals have narrowed the window,
// because each refusal would take them apart again. mu must be held.
func (a *appends) mayLead(b *batch) bool {
	if a.link == nil || a.broken || a.window() < windowLeast {
		return false
	}
	return b.weight == 0 && !b.given && b.combinable() && a.combines() && b.codesHold(a.link)
}

// unbundle gives each batch its own entry and promise. mu must be held.
func (a *appends) unbundle() {
	a.joinable = nil
	if a.bundled == 0 {
		return
	}
	for _, b := range a.queue[:a.sent] {
		a.sent += b.joined
	}
	queue := make([]*batch, 0, len(a.queue)+a.bundled)
	for _, b := range a.queue {
		queue = append(queue, b)
		if b.joined > 0 {
			queue = a.splitOff(queue, b)
		}
	}
	a.queue, a.queueMemory, a.bundled = queue, queue, 0
}

// splitOff moves the batches that have joined b to the end of queue.
func (a *appends) splitOff(queue []*batch, b *batch) []*batch {
	pendings := make([]promise, b.joined)
	b.pending.ownDetails().unbundled = pendings
	rows, length := b.rows, len(b.rows)/b.size()
	b.rows, b.joined = rows[:length], 0
	for i := range pendings {
		pendings[i].s, pendings[i].count = b.pending.s, b.count
		rows = rows[length:]
		own := a.newBatch(rows[:length], nil)
		copied := own.rows
		*own = *b
		own.rows, own.pending = copied, &pendings[i]
		own.number += uint64(1 + i)
		queue = append(queue, own)
	}
	return queue
}
