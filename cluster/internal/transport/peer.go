package transport

import (
	"bufio"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/errno"
)

// What waits for a connection to one node, at most.
const (
	queueFrames = 4096
	queueBytes  = 64 << 20
)

// A peer is another node, and what is to be sent to it.
type peer struct {
	node         uint64
	address      string
	stop         context.CancelFunc
	data, urgent *queue

	// The state of the urgent connection, under Transport.mu.
	connected   bool
	incarnation uint64 // of the process at the other end; 0 if it does not say
	err         error
}

func (p *peer) queue(urgent bool) *queue {
	if urgent {
		return p.urgent
	}
	return p.data
}

func (t *Transport) startPeer(node uint64, address string) *peer {
	p := &peer{node: node, address: address}
	var ctx context.Context
	ctx, p.stop = context.WithCancel(t.ctx)
	lost := func() { t.config.Lost(node, false) }
	p.data, p.urgent = newQueue(lost), newQueue(lost)
	t.done.Go(func() { t.send(ctx, p, p.data, kindData) })
	t.done.Go(func() { t.send(ctx, p, p.urgent, kindUrgent) })
	return p
}

// A queue is frames that wait. It keeps its memory within bounds by dropping new ones.
type queue struct {
	lost   func()
	filled chan struct{} // holds one: there are frames
	up     chan struct{} // holds one: the node has just connected to this one
	behind atomic.Bool   // the node is catching up: see catchesUp

	mu     sync.Mutex
	frames net.Buffers
	bytes  int
}

func newQueue(lost func()) *queue {
	return &queue{lost: lost, filled: make(chan struct{}, 1), up: make(chan struct{}, 1)}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (q *queue) put(frame []byte) {
	q.mu.Lock()
	full := len(q.frames) >= queueFrames || q.bytes > 0 && q.bytes+len(frame) > queueBytes
	if !full {
		q.frames = append(q.frames, frame)
		q.bytes += len(frame)
	}
	q.mu.Unlock()
	if full {
		go q.lost() // the caller holds locks of its own
		return
	}
	signal(q.filled)
}

func (q *queue) take() net.Buffers {
	q.mu.Lock()
	defer q.mu.Unlock()
	frames := q.frames
	q.frames, q.bytes = nil, 0
	return frames
}

// send writes a queue's frames to connections, one after the other.
func (t *Transport) send(ctx context.Context, p *peer, q *queue, kind string) {
	wait := t.retry
	for ctx.Err() == nil {
		c, err := t.connect(ctx, p.address, p.node, kind)
		if err != nil {
			if kind == kindUrgent {
				t.setLink(p, nil, err)
			}
			switch {
			case errors.Is(err, ErrRemoved):
				t.config.Expelled()
			case errors.Is(err, ErrDuplicate):
				t.config.Duplicate()
			}
			if len(q.take()) > 0 || wait == t.retry {
				t.config.Lost(p.node, errno.Is(err, syscall.ECONNREFUSED))
			}
			select {
			case <-time.After(wait/2 + rand.N(wait/2)):
				wait = max(t.retry, min(2*wait, retryMax))
			case <-q.up:
				wait = t.retry
			case <-ctx.Done():
			}
			continue
		}
		wait = t.retry
		if kind == kindUrgent {
			t.setLink(p, &c.answer.Node, nil)
		}
		t.write(ctx, c.Conn, c.r, q)
		if kind == kindUrgent {
			t.setLink(p, nil, nil)
		}
		t.config.Lost(p.node, false)
	}
}

// A lost connection is tried again after these times.
const retryMin, retryMax = 20 * time.Millisecond, time.Second

// write writes frames until the connection fails. The other end sends nothing: a read ends
// when it is gone.
func (t *Transport) write(ctx context.Context, c net.Conn, r *bufio.Reader, q *queue) {
	ctx, cancel := context.WithCancel(ctx)
	var reader sync.WaitGroup
	reader.Go(func() {
		_, _ = io.Copy(io.Discard, r)
		cancel()
	})
	defer reader.Wait()
	defer c.Close()
	defer cancel()
	for {
		select {
		case <-ctx.Done():
			return
		case <-q.filled:
		}
		frames := q.take()
		if len(frames) == 0 {
			continue
		}
		for len(frames) > 0 {
			var piece net.Buffers
			piece, frames = cut(frames, q.awaitTurn(frames))
			_ = c.SetWriteDeadline(time.Now().Add(writeTimeout))
			if _, err := piece.WriteTo(c); err != nil {
				return
			}
		}
	}
}

// awaitTurn paces a node that catches up, and returns how many bytes to write next.
func (q *queue) awaitTurn(frames net.Buffers) int {
	if !q.behind.Load() || !disk.Light() {
		return pieceBytes
	}
	bytes := 0
	for i := 0; i < len(frames) && bytes < disk.PieceBytes; i++ {
		bytes += len(frames[i])
	}
	disk.PaceNetwork(min(bytes, disk.PieceBytes))
	return disk.PieceBytes
}

// cut takes up to size bytes off the front. Each piece has a deadline of its own: a slow line gets
// all the time that it needs, as long as it gets on.
func cut(frames net.Buffers, size int) (piece, rest net.Buffers) {
	for i, b := range frames {
		if len(b) <= size {
			size -= len(b)
			continue
		}
		piece = append(frames[:i:i], b[:size])
		frames[i] = b[size:]
		return piece, frames[i:]
	}
	return frames, nil
}
