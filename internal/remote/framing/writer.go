// Package framing writes frames of package wire to a connection, for its server and
// its client.
package framing

import (
	"context"
	"net"
	"sync"
	"time"

	"example.com/ledger/internal/remote/protocol"
)

// slowest is what a peer must take and send at least while a frame is on its way,
// in bytes a second.
const slowest = 64 << 10

// Time is how long a frame of n bytes may be on its way to a peer that is dead after
// so long without a byte.
func Time(dead time.Duration, n int) time.Duration {
	return dead + time.Duration(n)*time.Second/slowest
}

// waitingMax is how many bytes may wait for the socket before Await waits.
const waitingMax = 1 << 20

// A Writer writes frames to a connection. Frames gather while the socket is busy and
// go out together. Its methods may be called from any number of goroutines.
type Writer struct {
	// Keep is the size up to which the memory of written frames is used again. Set it before the first of them.
	Keep int

	c    net.Conn
	dead time.Duration
	fail func(error) // ends the connection

	writing  sync.Mutex // held by who writes to c
	deadline deadline   // guarded by writing

	mu    sync.Mutex
	room  sync.Cond   // answers were written, or the connection has ended
	parts net.Buffers // frames that wait, before those of next
	next  []byte
	size  int // of all that waits, in bytes
	spare []byte
	ended bool
	last  time.Time // when the last write began

	wake chan struct{} // for the connection's own writer
}

// NewWriter returns a Writer to c, whose peer is dead if it takes nothing for so
// long. fail is called, perhaps more than once, when it is; it must call End.
func NewWriter(c net.Conn, dead time.Duration, fail func(error)) *Writer {
	w := &Writer{Keep: copiedMax, c: c, dead: dead, fail: fail, wake: make(chan struct{}, 1), last: time.Now()}
	w.room.L = &w.mu
	return w
}

// Put adds a frame to those that wait. Flush or Kick sends them.
func (w *Writer) Put(request uint64, m protocol.Message) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.ended {
		before := len(w.next)
		w.next = protocol.Append(w.next, request, m)
		w.size += len(w.next) - before
	}
}

// copiedMax is the length of frames that PutFrame copies, in bytes.
const copiedMax = 16 << 10

// PutFrame is Put of a complete frame, which must not be changed any more.
func (w *Writer) PutFrame(frame []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ended {
		return
	}
	w.size += len(frame)
	if len(frame) <= copiedMax {
		w.next = append(w.next, frame...)
		return
	}
	if len(w.next) > 0 {
		w.parts = append(w.parts, w.next)
		w.next = nil
	}
	w.parts = append(w.parts, frame)
}

// take returns what waits, and its length. With own, that is one part in the Writer's memory. writing must be held.
func (w *Writer) take() (parts net.Buffers, size int, own bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	own = len(w.parts) == 0 && len(w.next) > 0
	if len(w.next) > 0 {
		w.parts = append(w.parts, w.next)
	}
	parts, size = w.parts, w.size
	w.parts, w.next, w.size = nil, w.spare[:0], 0
	w.spare = nil
	return parts, size, own
}

// Kick has the waiting answers sent by the connection's own writer. Who reads the
// socket calls it: two peers that only write would wait for each other.
func (w *Writer) Kick() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Flush sends the waiting answers, unless somebody is doing so: then he sends
// these, too.
func (w *Writer) Flush() {
	for w.waiting() && w.writing.TryLock() {
		parts, size, own := w.take()
		var last []byte // of small frames, as a rule: to be used again
		if len(parts) > 0 {
			last = parts[len(parts)-1]
			w.write(parts, size)
		}
		w.mu.Lock()
		if own && size <= w.Keep {
			w.spare = last[:0]
			if w.parts == nil {
				w.parts = parts[:0]
			}
		}
		w.room.Broadcast()
		w.mu.Unlock()
		w.writing.Unlock()
	}
}

func (w *Writer) waiting() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.size > 0 && !w.ended
}

// Send writes one complete frame and returns when the system has taken it. What
// was waiting goes out first or later, but not for ever after.
func (w *Writer) Send(frame []byte) {
	w.writing.Lock()
	w.mu.Lock()
	ended := w.ended
	w.mu.Unlock()
	if !ended {
		w.write(net.Buffers{frame}, len(frame))
	}
	w.writing.Unlock()
	w.Flush()
}

// Finish sends what waits, whoever else is sending, and makes everything vanish
// that comes later.
func (w *Writer) Finish() {
	w.writing.Lock()
	defer w.writing.Unlock()
	parts, size, _ := w.take()
	w.mu.Lock()
	ended := w.ended
	w.mu.Unlock()
	if size > 0 && !ended {
		w.write(parts, size)
	}
	w.End()
}

// write writes to the socket. writing must be held.
func (w *Writer) write(parts net.Buffers, size int) {
	now := time.Now()
	if w.deadline.move(now, Time(w.dead, size)) {
		_ = w.c.SetWriteDeadline(w.deadline.at)
	}
	var err error
	if len(parts) == 1 {
		_, err = w.c.Write(parts[0])
	} else {
		several := parts // WriteTo moves its receiver to the heap
		_, err = several.WriteTo(w.c)
	}
	if err != nil {
		w.fail(err)
	}
	w.mu.Lock()
	w.last = now
	w.mu.Unlock()
}

// Idle returns how long nothing has been sent.
func (w *Writer) Idle() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Since(w.last)
}

// Await returns when few enough bytes wait for the socket.
func (w *Writer) Await() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.size > waitingMax && !w.ended {
		w.room.Wait()
	}
}

// End makes everything that would be written from now on vanish.
func (w *Writer) End() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended = true
	w.room.Broadcast()
}

// pingGrid is into how many parts the time between two pings is divided. Pings are sent
// at the end of such a part, which is the same instant for all connections: a thousand
// idle ones wake a processor once, and not a thousand times.
const pingGrid = 8

// Run is the connection's own writer until ctx ends: it sends what Kick asks for, and a
// ping where nothing else was sent for about that long.
func (w *Writer) Run(ctx context.Context, every time.Duration) {
	part := every / pingGrid
	timer := time.NewTimer(untilPart(every, part))
	defer timer.Stop()
	for {
		select {
		case <-w.wake:
			w.Flush()
		case <-timer.C:
			idle := w.Idle()
			if idle > every-part {
				w.Put(0, protocol.Bare(protocol.TypePing))
				w.Flush()
				idle = 0
			}
			timer.Reset(untilPart(every-idle, part))
		case <-ctx.Done():
			return
		}
	}
}

// untilPart returns how long it is until the last end of a part within d.
func untilPart(d, part time.Duration) time.Duration {
	now := time.Now()
	return max(now.Add(d).Truncate(part).Sub(now.Round(0)), 0)
}

// slackMax is how much later than asked a deadline may be.
const slackMax = 10 * time.Millisecond

// A deadline is the one that a connection has for one direction. Setting it changes a timer, which can wake a thread,
// so it is set a little late and serves the frames that follow.
type deadline struct{ at time.Time }

// move makes the deadline at least limit from now, and reports whether it has changed.
func (d *deadline) move(now time.Time, limit time.Duration) bool {
	latest := limit + min(limit/2, slackMax)
	if left := d.at.Sub(now); left >= limit && left <= latest {
		return false
	}
	d.at = now.Add(latest)
	return true
}
