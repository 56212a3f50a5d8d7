package client

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/codeguard"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const (
	// unansweredBytes bounds the appends of a stream that wait for an answer: beyond it
	// an append waits before it is sent.
	unansweredBytes = 8 << 20
	// unansweredLeast is what an append counts for at least, so that there are at most two full groups of them.
	unansweredLeast = unansweredBytes / (2 * wire.GroupMax)
	// smallBatchBytes is the size up to which a batch shares a write and a frame with others.
	smallBatchBytes = 2048
)

// appends are a stream's unanswered appends. They are answered in order. After a failure
// the server appends nothing more of the same chain, so that their order holds: when
// all are answered the client sends those that are left again, under the next chain.
type appends struct {
	mu     sync.Mutex
	link   *link // that they go over; nil while there is none
	handle uint32
	queue  []*Pending
	sent   int // the first of queue are with the server
	kept   int // of these the first are answered, and to be sent again
	frames int // that the server has not answered
	chain  uint32
	broken bool  // one of the chain has failed
	tries  int   // how often in a row the server could not take the first one
	pause  bool  // run waits before they are sent again
	moved  error // the link's node doesn't lead: run goes to another one

	remembered int // of the producer's batches, as a server said last: see window

	sparePendings []Pending // these two are for newPending
	spareRows     []byte
	message       wire.AppendRecords // so that sending a small batch allocates nothing

	renew    bool // the server does not know the producer: run calls renewProducer
	renewals int  // for the first batch of the queue

	base uint64 // the producer's number of the first that may not be appended
	next uint64 // of the next one to be sent
	fail error  // final

	// stored is a sole producer's newest number when it last opened a handle. Another instance may have sent those
	// batches, and a cluster appends a batch even if the one before it is refused. So later ones wait for them.
	stored uint64
}

// A Pending is an append under way.
type Pending struct {
	s      *Stream
	rows   []byte
	frame  []byte // of a large batch: room for the header and the fields, and then rows
	want   uint64
	count  uint32
	weight int32 // in the stream's room

	guard      *codeguard.Guard // nil if the caller chose the codes
	verifiedOn *link

	lone        *link // set once, if it was sent at once as the stream's only unanswered append
	loneRequest uint64

	request uint64
	given   bool // to a link, which may still be writing the frame
	unknown bool // it may have been appended
	shifted bool // an earlier attempt had a different batch number, and may have been appended under it

	finished   atomic.Bool   // what follows done is set
	done       chan struct{} // made under appends.mu by the first who has to wait, and closed when it is finished
	first, end stream.Seq
	repeated   bool
	err        error
}

// Append appends a batch of records in the form of docs/format.md, all or nothing, and
// returns their numbers, [first, end). What is on disk then is the stream's Durability.
// If the connection breaks meanwhile the batch is sent again, and appended once.
//
// Errors: those of stream.Stream.Append, and stream.ErrProducerWindow for a batch that was
// appended, but the server has forgotten where. When ctx ends and the batch is on its way, the
// error is ErrFateUnknown as well as the context's; the Client goes on trying to append
// it until it is closed. An empty batch does nothing.
func (s *Stream) Append(ctx context.Context, recs []byte) (first, end stream.Seq, err error) {
	p, err := s.AppendAsync(ctx, recs)
	if err != nil {
		return 0, 0, err
	}
	return p.Wait(ctx)
}

// AppendAt is Append on the condition that the first record gets the number want;
// otherwise the error is stream.ErrSeqMismatch and nothing is appended.
func (s *Stream) AppendAt(ctx context.Context, want stream.Seq, recs []byte) (first,
	end stream.Seq, err error) {
	done, err := s.appendBatch(ctx, recs, &want)
	return done.First, done.End, err
}

// AppendAsync is Append without the wait for the answer. It waits only while too much is
// unanswered. Batches are appended in the order of the calls; recs may be used again when
// it returns.
func (s *Stream) AppendAsync(ctx context.Context, recs []byte) (*Pending, error) {
	return s.submit(ctx, wire.AnySeq, recs)
}

// Wait returns when the batch is appended, or why it was not. See Append.
func (p *Pending) Wait(ctx context.Context) (first, end stream.Seq, err error) {
	if p.await(ctx) {
		return p.first, p.end, p.err
	}
	if p.s.withdraw(p) {
		return 0, 0, ctx.Err()
	}
	if p.finished.Load() {
		return p.first, p.end, p.err
	}
	return 0, 0, fmt.Errorf("%w: %w", ErrFateUnknown, ctx.Err())
}

// await waits for the outcome, and reports false if ctx ends first. Most batches of a pipeline have theirs before
// anyone asks, and so need no channel.
func (p *Pending) await(ctx context.Context) bool {
	if !p.finished.Load() {
		p.readResponse(ctx)
	}
	if p.finished.Load() {
		return true
	}
	a := &p.s.appends
	a.mu.Lock()
	if p.finished.Load() {
		a.mu.Unlock()
		return true
	}
	if p.done == nil {
		p.done = make(chan struct{})
	}
	done := p.done
	a.mu.Unlock()
	select {
	case <-done:
	case <-ctx.Done():
	}
	return p.finished.Load()
}

// emptyFields are what comes before an append's records in its frame.
var emptyFields [wire.HeaderSize + wire.AppendFields]byte

func (s *Stream) submit(ctx context.Context, want uint64, recs []byte) (*Pending, error) {
	width := s.schema.Width()
	n := len(recs) / width
	switch {
	case n*width != len(recs):
		return nil, fmt.Errorf("%w: got %d bytes, record width is %d", stream.ErrBatchSize, len(recs), width)
	case n > s.BatchMax():
		return nil, fmt.Errorf("%w: %d records; the server's limit is %d",
			stream.ErrBatchTooLarge, n, s.BatchMax())
	case s.ReadOnly():
		return nil, wire.ErrReadOnly
	case n == 0:
		p := &Pending{s: s}
		p.finished.Store(true)
		return p, nil
	}
	s.begun.Do(func() { s.client.work.Go(s.run) })
	weight := s.weightOf(len(recs))
	if weight > 0 {
		if err := s.room.Acquire(ctx, weight); err != nil {
			return nil, err
		}
	}
	var frame []byte
	if len(recs) > smallBatchBytes {
		frame = append(emptyFields[:len(emptyFields):len(emptyFields)], recs...) // a copy, which make would zero first
	}
	guard := codeguard.From(ctx, s.schema)
	a := &s.appends
	a.mu.Lock()
	if a.fail != nil {
		a.mu.Unlock()
		s.room.Release(weight)
		return nil, a.fail
	}
	p := a.newPending(recs, frame)
	p.s, p.count, p.want, p.weight, p.guard = s, uint32(n), want, int32(weight), guard
	a.queue = append(a.queue, p)
	l := a.link
	sent := s.send()
	others := a.sent > 1
	if p.given && !others {
		p.lone, p.loneRequest = l, p.request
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
	return p, nil
}

// weightOf returns how much of the room a batch takes. The small ones of a store.Producer take none: its own window
// bounds them.
func (s *Stream) weightOf(size int) int64 {
	if s.sole && size <= smallBatchBytes {
		return 0
	}
	return min(max(int64(size), unansweredLeast), unansweredBytes)
}

// newPending returns a Pending with the records of a frame, or else with a copy of small ones. Several share their
// allocations, which would otherwise be a third of a Send. mu must be held.
func (a *appends) newPending(recs, frame []byte) *Pending {
	if len(a.sparePendings) == 0 {
		a.sparePendings = make([]Pending, 16)
	}
	p := &a.sparePendings[0]
	a.sparePendings = a.sparePendings[1:]
	if frame != nil {
		p.frame, p.rows = frame, frame[len(emptyFields):]
		return p
	}
	if len(a.spareRows) < len(recs) {
		a.spareRows = make([]byte, 2*smallBatchBytes)
	}
	p.rows, a.spareRows = a.spareRows[:len(recs):len(recs)], a.spareRows[len(recs):]
	copy(p.rows, recs)
	return p
}

func (s *Stream) awaken() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// withdraw takes an append out of the queue that is not with the server and never was.
func (s *Stream) withdraw(p *Pending) bool {
	a := &s.appends
	a.mu.Lock()
	defer a.mu.Unlock()
	i := slices.Index(a.queue, p)
	if i < a.sent || p.unknown {
		return false
	}
	s.refused(i, context.Canceled)
	s.awaken()
	return true
}

// finish takes an append out of the queue with its result. appends.mu must be held.
func (s *Stream) finish(i int, first uint64, err error) {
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
	if p.err = err; err == nil {
		p.first, p.end = stream.Seq(first), stream.Seq(first)+stream.Seq(p.count)
	} else if p.unknown && !errors.Is(err, ErrFateUnknown) {
		p.err = fmt.Errorf("%w: %w", ErrFateUnknown, err)
	}
	p.frame, p.rows = nil, nil
	p.finished.Store(true)
	if p.done != nil {
		close(p.done)
	}
	if p.weight > 0 {
		s.room.Release(int64(p.weight))
	}
}

// failed decides whether an append that the server refused is sent again.
// appends.mu must be held.
func (s *Stream) failed(i int, err error) {
	a := &s.appends
	p := a.queue[i]
	p.unknown = p.unknown || errors.Is(err, ErrFateUnknown)
	elsewhere := errors.Is(err, wire.ErrNotLeader) && len(s.client.endpoints) > 1
	if elsewhere {
		a.moved = err
	}
	untouched := elsewhere || errors.Is(err, wire.ErrAborted) || errors.Is(err, wire.ErrShutdown) ||
		errors.Is(err, stream.ErrClosed)
	var e *wire.Error
	later := errors.As(err, &e) && e.Retry
	wentBack := a.lostBatches(err)
	if wentBack {
		err = fmt.Errorf("%w: %w", errWentBack, err)
	}
	switch repeats := p.keyRefusal(err); {
	case repeats != nil: // no attempt has stored it, and the next batch takes its number
		p.unknown = false
		s.finish(i, 0, repeats)
	case untouched:
		a.pause = a.pause || !errors.Is(err, wire.ErrAborted)
		a.kept++
	case errors.Is(err, ErrFateUnknown) || p.unknown && later:
		a.pause = true
		a.kept++
	case errors.Is(err, stream.ErrProducerUnknown) && s.renewable(), wentBack && !s.ordered && s.renewable():
		a.pause, a.renew = true, true
		a.renewals++
		a.kept++
	case errors.Is(err, stream.ErrProducerWindow): // it is there, but where is forgotten
		a.base++
		p.unknown = false
		s.finish(i, 0, err)
	case refusedAfterLookup(err):
		p.unknown = p.unknown && p.shifted
		if errors.Is(err, stream.ErrProducer) { // the number is in use, so the next one was valid
			for _, next := range a.queue[i+1:] {
				next.shifted = next.given
			}
		}
		s.refused(i, err)
	default:
		if p.unknown || errors.Is(err, wire.ErrFenced) { // if its number may be used, nothing can follow it
			a.fail = err
		}
		s.refused(i, err)
	}
}

// refused ends an append that is not sent again. appends.mu must be held.
func (s *Stream) refused(i int, err error) {
	s.appends.renewals = 0
	if s.ordered {
		s.appends.fail = err
	}
	s.finish(i, 0, err)
}

// granted goes on sending when the server takes more. The caller kicks the link.
func (s *Stream) granted() {
	s.appends.mu.Lock()
	defer s.appends.mu.Unlock()
	s.send()
}

// lost is called when the link breaks. run sends again what was unanswered.
func (s *Stream) lost(l *link) {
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
	for _, p := range a.queue[a.kept:a.sent] {
		p.unknown = true
	}
	a.link, a.sent, a.kept, a.broken = nil, 0, 0, false
	a.frames = 0
}
