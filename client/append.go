package client

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const (
	// unansweredBytes bounds the appends of a stream that wait for an answer: beyond it
	// an append waits before it is sent.
	unansweredBytes = 8 << 20
	// unansweredLeast is what an append counts for at least, so that there are at most two full groups of them.
	unansweredLeast = unansweredBytes / (2 * protocol.GroupMax)
	// smallBatchBytes is the size up to which a batch shares a write and a frame with others.
	smallBatchBytes = 2048
)

// appends are a stream's unanswered appends, and the link that carries them.
type appends struct {
	mu sync.Mutex
	producerState
	bundling
	link   *link // nil while there is none
	handle uint32
	frames int // that the server has not answered

	acknowledgedOn *link // of the last acknowledgement

	apart        bool      // the caller makes full batches, and keeps few of them in flight: none waits for a group
	remembered   int       // of the producer's batches, as a server said last: see window
	rememberedAt time.Time // when it said so

	// Memory that is used again, because the collector would otherwise take half the time of a producer's Send.
	queueMemory   []*batch // all of it; queue has moved on from its beginning
	sparePendings []promise
	spareBatches  *[]*batch // from batchLists; nil while the queue is empty
	message       protocol.AppendRecords
	group         protocol.AppendGroup
}

// emptyFields are what comes before an append's records in its frame.
var emptyFields [protocol.HeaderSize + protocol.AppendFields]byte

// submit queues a copy of a batch, and waits only while too much is unanswered. Batches are appended in the order of
// the calls. If the connection breaks, the batch is sent again, and appended once.
func (s *wireStream) submit(ctx context.Context, want uint64, rows codeguard.Rows) (*promise, error) {
	r, err := s.submitGuarded(ctx, &submission{rows: rows.Bytes, want: want, guard: rows.Guard})
	return r.pending, err
}

// A submission is a batch that is not in the queue yet.
type submission struct {
	rows  []byte
	want  uint64
	guard *codeguard.Guard
	count uint32 // set by countRecords
}

func (s *wireStream) countRecords(next *submission) error {
	size, width, n := len(next.rows), s.schema.Width(), 1
	if size != width {
		n = size / width
	}
	switch {
	case n*width != size:
		return fmt.Errorf("%w: got %d bytes, record width is %d", stream.ErrBatchSize, size, width)
	case n > s.BatchMax():
		return fmt.Errorf("%w: %d records; the server's limit is %d", stream.ErrBatchTooLarge, n, s.BatchMax())
	case s.ReadOnly():
		return wire.ErrReadOnly
	}
	next.count = uint32(n)
	return nil
}

func (s *wireStream) submitGuarded(ctx context.Context, next *submission) (receipt, error) {
	if err := s.countRecords(next); err != nil {
		return receipt{}, err
	}
	if next.count == 0 {
		p := &promise{s: s}
		p.state.Store(finished)
		return receipt{pending: p}, nil
	}
	s.begun.Do(func() { s.client.work.Go(s.run) })
	recs := next.rows
	weight := s.weightOf(len(recs))
	if weight > 0 {
		if err := s.room.Acquire(ctx, weight); err != nil {
			return receipt{}, s.client.explain(err)
		}
	}
	frame := frameOf(recs)
	a := &s.appends
	a.mu.Lock()
	if a.fail != nil {
		a.mu.Unlock()
		s.room.Release(weight)
		return receipt{}, a.fail
	}
	if r, joined := a.join(next); joined { // whatever the bundle waits for will send it
		a.mu.Unlock()
		return r, nil
	}
	b := a.newBatch(recs, frame)
	b.count, b.want, b.weight, b.guard = next.count, next.want, weight, next.guard
	p := s.enqueue(b)
	l := a.link
	sent := s.send()
	a.joinable = nil
	if a.mayLead(b) {
		a.joinable = b
	}
	others := a.sent > 1
	if b.given && !others {
		p.details.Store(&pendingDetails{lone: l, loneRequest: b.request})
	}
	a.mu.Unlock()
	switch {
	case l == nil:
		s.awaken()
	case !sent: // a response, a grant or run continues
	case others && s.pipelined && len(recs) <= smallBatchBytes:
		// A pipeline's caller does not wait, so its next batches can share this write.
		l.out.Kick()
	case others: // callers that have had their answers together: their next appends go out together
		runtime.Gosched()
		l.out.Flush()
	default:
		l.out.Flush()
	}
	return receipt{pending: p}, nil
}

// weightOf returns how much of the room a batch takes. The small ones of a store.Producer take none: its own window
// bounds them.
func (s *wireStream) weightOf(size int) int64 {
	if s.sole && size <= smallBatchBytes {
		return 0
	}
	return min(max(int64(size), unansweredLeast), unansweredBytes)
}

// enqueue puts a batch at the end of the queue, and returns its promise. appends.mu must be held.
func (s *wireStream) enqueue(b *batch) *promise {
	a := &s.appends
	if len(a.queue) == 0 {
		a.expireWindow()
	}
	if len(a.sparePendings) == 0 {
		a.sparePendings = make([]promise, 64)
	}
	b.pending = &a.sparePendings[0]
	a.sparePendings = a.sparePendings[1:]
	b.pending.s, b.pending.count = s, b.count
	if n := len(a.queue); n == cap(a.queue) {
		if len(a.queueMemory) <= 2*n {
			a.queueMemory = make([]*batch, 4*n+1)
		}
		copy(a.queueMemory, a.queue)
		clear(a.queueMemory[n:])
		a.queue = a.queueMemory[:n]
	}
	a.queue = append(a.queue, b)
	return b.pending
}

// indexOf returns the place of an append in the queue, or -1. mu must be held.
func (a *appends) indexOf(p *promise) int {
	return slices.IndexFunc(a.queue, func(b *batch) bool { return b.pending == p })
}

func (s *wireStream) awaken() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// withdraw takes an append out of the queue that is not with the server and never was.
func (s *wireStream) withdraw(p *promise) bool {
	a := &s.appends
	a.mu.Lock()
	defer a.mu.Unlock()
	i := a.indexOf(p)
	if i < a.sent || a.queue[i].unknown {
		return false
	}
	// One that only waits for its group counts as sent. Nor is any wait for a response a reason to end the stream.
	countsAsSent := s.ordered || i < windowLeast
	if countsAsSent && a.frames > 0 {
		return false
	}
	s.refused(i, context.Canceled)
	s.awaken()
	return true
}

// finish takes an append out of the queue with its result. appends.mu must be held.
func (s *wireStream) finish(i int, first uint64, err error) {
	a := &s.appends
	p := a.queue[i]
	if i == 0 && len(a.queue) > 1 { // without moving the others
		a.queue[0] = nil
		a.queue = a.queue[1:]
	} else {
		a.queue = slices.Delete(a.queue, i, i+1)
	}
	if i < a.sent {
		a.sent--
	}
	a.bundled -= p.joined
	if err != nil && p.unknown && !errors.Is(err, ErrFateUnknown) {
		err = fmt.Errorf("%w: %w", ErrFateUnknown, err)
	}
	if err == nil || p.unknown || errors.Is(err, stream.ErrProducerWindow) {
		p.pending.number = p.number
	}
	p.pending.finish(stream.Seq(first), p.repeated, err)
	if p.weight > 0 {
		s.room.Release(p.weight)
	}
	a.release(p)
}

// refused ends an append that is not sent again. appends.mu must be held.
func (s *wireStream) refused(i int, err error) {
	s.appends.renewals = 0
	if s.ordered {
		s.appends.fail = err
	}
	s.finish(i, 0, err)
}

// granted goes on sending when the server takes more. The caller kicks the link.
func (s *wireStream) granted() {
	s.appends.mu.Lock()
	defer s.appends.mu.Unlock()
	s.send()
}

// lost is called when the link breaks. run sends again what was unanswered.
func (s *wireStream) lost(l *link) {
	a := &s.appends
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.link != l {
		return
	}
	a.detach()
	s.awaken()
}

// detach gives up on the link. Appends that it left unanswered may have been appended. mu must be held.
func (a *appends) detach() {
	a.unbundle()
	a.disconnect()
	a.link, a.frames = nil, 0
	a.remembered = min(a.remembered, protocol.GroupMax) // a cluster takes retries one by one
}
