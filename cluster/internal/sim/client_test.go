package sim

import (
	"encoding/binary"
	"errors"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/state"
)

// A client appends numbered batches, one after the other, and reads. It sends a batch again
// until it knows what became of it, and asks any node.
type client struct {
	w       *world
	id      byte
	stream  uint32 // that it appends to: 1, or 2, which is quiet
	number  uint64 // of the batch that it is at
	size    uint64 // of it, in records
	at      uint64 // where it must begin, if it must
	must    bool
	began   int64  // when the batch was sent first, -1 if it wasn't yet
	node    uint64 // that it asks next
	call    *call
	acked   int
	version command.Version // of the batch: a retry keeps it
	width   uint64          // of its records
	grouped bool            // each record is a batch of its own, and all are one group
	alone   bool            // the group was refused as a duplicate, so its first batch is sent alone
	once    bool            // it asks when it is told to
}

// A call is one try of a client at one node.
type call struct {
	client  *client
	seq     int
	begun   int64
	atLeast uint64 // a read must see so many records
	over    bool
}

func sortCalls(calls []*call) {
	slices.SortFunc(calls, func(a, b *call) int { return a.seq - b.seq })
}

func (w *world) newClient(stream uint32) {
	c := &client{w: w, id: byte(len(w.clients) + 1), stream: stream, number: 1, size: 1, began: -1, node: 1}
	w.clients = append(w.clients, c)
	w.after(w.between(1, 500*millisecond), c.next)
}

// next begins another call.
func (c *client) next() {
	w := c.w
	w.events++
	c.call = &call{client: c, seq: w.events, begun: w.now}
	call := c.call
	n := w.node(c.node)
	if !n.up || n.frozen > w.now {
		c.again(call, w.between(millisecond, 100*millisecond))
		return
	}
	if w.chance(0.3) {
		c.read(n, call)
	} else {
		c.append(n, call)
	}
	if !call.over {
		w.after(w.between(100*millisecond, 3*second), call.unknown) // patience ends
	}
}

// append proposes the client's batch.
func (c *client) append(n *node, call *call) {
	if c.width == 0 {
		c.chooseVersion(n)
	}
	body := make([]byte, c.width*c.size)
	for i := range c.size {
		binary.LittleEndian.PutUint64(body[i*c.width+16:], uint64(c.id)<<56|c.number<<8|i)
	}
	x := command.Command{Kind: command.Append, Stream: c.stream, Producer: [16]byte{c.id}, Number: c.number, Sum: c.number, Body: body,
		At: c.at, HasAt: c.must, Version: c.version}
	if c.grouped {
		x.Sum, x.Group = 0, command.NewGroup(int(c.size))
		for i := range c.size {
			x.Group = x.Group.Add(1, c.number+i)
		}
	}
	if c.grouped && c.alone { // its first batch shows where all are
		x.Sum, x.Group, x.Body = c.number, nil, body[:c.width]
	}
	if c.began < 0 {
		c.began = c.w.now
	}
	proposals := []core.Proposal{{Data: c.w.entry(n, x)}}
	if c.w.chance(0.15) {
		proposals = append(proposals, c.w.aside(n)...)
	}
	out := n.step(core.Input{Proposals: proposals})
	if len(out.Proposed) == 0 { // the node died of it
		call.unknown()
		return
	}
	p := out.Proposed[0]
	if p.Err != nil {
		c.again(call, c.w.between(millisecond, 200*millisecond))
		return
	}
	n.waiting[c.w.bug.position(p.Position)] = call
}

// read asks for an index that is safe to read at.
func (c *client) read(n *node, call *call) {
	call.atLeast = c.w.truth.committed[c.stream]
	if c.w.bug == commitBelieved && n.leads() {
		n.readable = append(n.readable, readable{index: n.core.Status().Commit, call: call})
		n.answerReadable()
		return
	}
	if c.w.bug == staleRead {
		n.readable = append(n.readable, readable{index: 0, call: call})
		n.answerReadable()
		return
	}
	n.reads[uint64(call.seq)] = call
	n.step(core.Input{Reads: []uint64{uint64(call.seq)}})
}

// early reads at a node that has just begun to lead, and may not know yet what is committed.
func (w *world) early(n *node) {
	c := &w.eager
	if c.call != nil && !c.call.over {
		return
	}
	w.events++
	*c = client{w: w, id: 255, stream: 1, once: true, node: n.id}
	c.call = &call{client: c, seq: w.events, begun: w.now}
	c.read(n, c.call)
}

// answerRead takes an index that the core says is safe.
func (n *node) answerRead(r core.Read) {
	call := n.reads[r.ID]
	if call == nil {
		return
	}
	delete(n.reads, r.ID)
	if r.Err != nil {
		call.client.again(call, n.w.between(millisecond, 200*millisecond))
		return
	}
	n.readable = append(n.readable, readable{index: r.Index, call: call})
	n.answerReadable()
}

// answerReadable answers the reads whose index is applied.
func (n *node) answerReadable() {
	n.readable = slices.DeleteFunc(n.readable, func(r readable) bool {
		if r.index > n.state.Index {
			return false
		}
		if r.call.over {
			return true
		}
		next := uint64(0)
		stream := r.call.client.stream
		if streams := n.state.Streams(); len(streams) > 0 {
			next = streams[stream-1].Next
		}
		if next < r.call.atLeast {
			n.w.fail("a read at node %d sees %d records, %d were acknowledged before it", n.id, next, r.call.atLeast)
		}
		n.w.truth.committed[stream] = max(n.w.truth.committed[stream], next) // later reads must see them, too
		n.w.stats.reads++
		n.w.recordRead(r.call, next)
		r.call.client.again(r.call, n.w.between(5*millisecond, 100*millisecond))
		return true
	})
}

// done takes a batch's answer.
func (c *call) done(o state.Outcome) {
	w := c.client.w
	if errors.Is(o.Err, state.ErrMismatch) {
		if !c.over {
			w.record(c.client, answer{first: o.First, refused: true})
			c.client.must = false
			c.client.again(c, w.between(millisecond, 20*millisecond))
		}
		return
	}
	if errors.Is(o.Err, state.ErrNotWhole) {
		c.client.alone = c.client.alone || !c.over
		c.client.again(c, w.between(millisecond, 20*millisecond))
		return
	}
	if o.Err != nil {
		w.fail("batch %d of producer %d: %v", c.client.number, c.client.id, o.Err)
	}
	if c.over {
		return // nobody waits for it any more
	}
	if c.client.alone {
		if !o.Again {
			w.fail("the group %d of producer %d was refused, but was no duplicate", c.client.number, c.client.id)
		}
		o.End = o.First + c.client.size
	}
	if o.End-o.First != c.client.size {
		w.fail("batch %d of producer %d has %d records, not %d", c.client.number, c.client.id, o.End-o.First, c.client.size)
	}
	c.client.width = 0
	w.record(c.client, answer{first: o.First})
	w.acknowledged(batch{c.client.id, c.client.number}, o.First)
	w.truth.committed[c.client.stream] = max(w.truth.committed[c.client.stream], o.End)
	c.client.acked++
	if c.client.grouped {
		c.client.number += c.client.size - 1
	}
	c.client.number++
	c.client.size = 1 + w.rng.Uint64N(3)
	c.client.at, c.client.must = w.truth.committed[c.client.stream], w.chance(0.2)
	c.client.grouped, c.client.alone = w.evolving && !c.client.must && w.chance(0.5), false
	pause := w.between(5*millisecond, 100*millisecond)
	if c.client.stream == 2 {
		pause *= 10
	}
	c.client.again(c, pause)
}

// unknown ends a call whose fate nobody knows.
func (c *call) unknown() {
	if !c.over {
		c.client.w.stats.unknown++
		c.client.again(c, c.client.w.between(millisecond, 100*millisecond))
	}
}

// again ends a call, and lets the client ask another node, or the same.
func (c *client) again(call *call, delay int64) {
	if call.over {
		return
	}
	call.over = true
	if c.w.chance(0.3) || !c.w.node(c.node).up || !c.w.node(c.node).leads() {
		c.node = 1 + c.w.rng.Uint64N(uint64(len(c.w.nodes)))
		for _, n := range c.w.nodes {
			if n.leads() && c.w.chance(0.7) {
				c.node = n.id
			}
		}
	}
	if !c.once {
		c.w.after(delay, c.next)
	}
}

func (n *node) leads() bool { return n.up && n.core.Status().Leads }
