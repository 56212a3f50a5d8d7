package client

import (
	"maps"
	"slices"
	"time"

	"example.com/ledger/internal/remote/protocol"
)

// A frame costs both sides far more than a small batch does. So once a few frames are unanswered, small batches wait
// for the next response and then travel as a group. There is no timer: the slower the server, the larger the groups.
const (
	// promptFrames are sent without waiting, so that a moderate rate of batches loses no time.
	promptFrames = 8
	// framesMax may be unanswered. A server disconnects a client that has four times as many requests.
	framesMax = 256
	// windowLeast is how many batches may be with any server.
	windowLeast = 256
	// windowMost is how many may be with one that remembers them.
	windowMost = 8192
	// windowLife is how long a larger window holds. Each new producer of the stream can shrink it.
	windowLife = time.Second
	// keptGroupBytes is the most memory that a stream, and its link, keep for the next group. A wide window of
	// ordinary records fits.
	keptGroupBytes = 1 << 20
)

// window returns how many batches may be with the server. If it remembers fewer, a retry learns only that its batch is
// stored, and not where.
func (a *appends) window() int {
	window := max(a.remembered, windowLeast)
	if a.narrowed > 0 {
		return min(window, a.narrowed+a.settled)
	}
	return window
}

// expireWindow forgets what the response to a group said long ago. It runs after other responses and after an idle
// time, which keeps the clock out of a busy producer's Send.
func (a *appends) expireWindow() {
	if a.remembered > 0 && time.Since(a.rememberedAt) > windowLife {
		a.remembered = 0
	}
}

// combines reports whether batches may travel in groups.
func (a *appends) combines() bool { return !a.apart }

// combinable reports whether the batch can be part of a group.
func (p *batch) combinable() bool { return p.want == protocol.AnySeq && p.frame == nil }

// send gives the link those that are not with the server yet, as far as it takes them, and reports whether it took
// any. appends.mu must be held; the link's Flush or Kick follows.
func (s *wireStream) send() (sent bool) {
	a := &s.appends
	for a.link != nil && a.fail == nil && !a.broken && !a.pause && a.sent < len(a.queue) {
		room := a.room()
		if room == 0 || a.frames >= framesMax || a.gathers(room) {
			break // receive continues
		}
		if !a.queue[a.sent].codesHold(a.link) {
			s.awaken()
			break // run verifies them
		}
		if a.queue[a.sent].size() > room {
			a.unbundle()
		}
		s.stateNumbers(a.link, a.handle)
		batches, request := s.sendFrame(room)
		if batches == nil {
			break // a grant, another stream's response or the next link continues
		}
		for _, p := range batches {
			p.request, p.number, p.given = request, a.next, true
			a.next += uint64(p.size())
		}
		a.sent += len(batches)
		a.joinable = nil
		a.frames++
		sent = true
	}
	return sent
}

// withServer returns how many batches are unanswered, while there is a link and the chain is not broken.
func (a *appends) withServer() int { return int(a.next - a.base) }

// room returns how many more batches may be with the server.
func (a *appends) room() int {
	room := max(0, a.window()-a.withServer())
	if a.base <= a.stored {
		return int(min(uint64(room), a.stored+1-min(a.next, a.stored+1)))
	}
	return room
}

// gathers reports whether the batches that are not sent yet wait for a response, to share a frame with later ones.
// If there are more than there is room for, they wait for the last response: a cluster commits a connection's appends
// one group after the other, so a whole window takes no longer than a part.
func (a *appends) gathers(room int) bool {
	waiting := a.queue[a.sent:]
	if a.frames == 0 || !a.combines() || !waiting[0].combinable() || !waiting[len(waiting)-1].combinable() {
		return false
	}
	batches := len(a.queue) + a.bundled - a.withServer()
	full := min(batches, room) >= protocol.GroupMax
	return !full && (a.frames >= promptFrames || batches > room)
}

// nextFrame returns the batches of the next frame, at least one.
func (a *appends) nextFrame(room int) []*batch {
	waiting := a.queue[a.sent:]
	if !a.combines() {
		return waiting[:1]
	}
	n, left := 0, min(room, protocol.GroupMax)
	for n < len(waiting) && waiting[n].size() <= left && waiting[n].combinable() && waiting[n].codesHold(a.link) {
		left -= waiting[n].size()
		n++
	}
	return waiting[:max(1, n)]
}

// sendFrame gives the link a frame with the next batches, which it returns, if the server takes one now. It holds the
// link's mutex, so that no other stream uses up the credit in between.
func (s *wireStream) sendFrame(room int) (batches []*batch, request uint64) {
	a, l := &s.appends, s.appends.link
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.takesAppend(s) {
		return nil, 0
	}
	batches = a.nextFrame(room)
	p := batches[0]
	request = l.beginAppend(s)
	a.message = protocol.AppendRecords{Handle: a.handle, Number: a.next, Want: p.want, Count: p.count, Chain: a.chain}
	switch {
	case len(batches) > 1 || p.joined > 0:
		l.credit -= a.makeGroup(batches)
		l.out.Put(request, &a.group)
		if cap(a.group.Rows) > keptGroupBytes {
			a.group.Rows = nil
		}
	case p.frame == nil:
		a.message.Rows = p.rows
		l.credit -= int64(protocol.AppendFields + len(p.rows))
		l.out.Put(request, &a.message)
	default:
		if p.given {
			p.frame = slices.Clone(p.frame)
			p.rows = p.frame[len(emptyFields):]
		}
		a.message.PutFields(p.frame[protocol.HeaderSize:])
		protocol.Seal(p.frame, protocol.TypeAppend, request)
		l.credit -= int64(len(p.frame) - protocol.HeaderSize)
		l.out.PutFrame(p.frame)
	}
	return batches, request
}

// makeGroup puts batches into a.group, and returns the size of its body.
func (a *appends) makeGroup(batches []*batch) int64 {
	const fields = 24
	m := &a.group
	m.Handle, m.Number, m.Chain, m.Counts, m.Rows = a.handle, a.next, a.chain, m.Counts[:0], m.Rows[:0]
	for _, p := range batches {
		for range p.size() {
			m.Counts = append(m.Counts, p.count)
		}
		m.Rows = append(m.Rows, p.rows...)
	}
	return int64(fields + 4*len(m.Counts) + len(m.Rows))
}

// takesAppend reports whether the server takes a frame of the stream's appends now. mu must be held.
func (l *link) takesAppend(s *wireStream) bool {
	if l.waiting == nil || l.leaving || l.credit <= 0 {
		return false
	}
	// A server disconnects a client that has too many requests, and the other kinds need their share.
	if s.pipelined && l.pipelined >= max(1, l.welcome.Pending/4) {
		l.starved = true
		return false
	}
	return true
}

// beginAppend returns the request for a frame of the stream's appends. mu must be held until that is put.
func (l *link) beginAppend(s *wireStream) uint64 {
	if s.pipelined {
		l.pipelined++
	}
	l.register(answers{s})
	l.expect(l.last)
	return l.last
}

// resumeWriters lets the streams send what the link had not taken.
func (l *link) resumeWriters() {
	l.mu.Lock()
	writers := slices.Collect(maps.Keys(l.writers))
	l.mu.Unlock()
	for _, s := range writers {
		s.granted()
	}
	l.out.Kick()
}
