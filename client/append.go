package client

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"example.com/ledger/internal/codeguard"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const (
	// unansweredBytes bounds the appends of a stream that wait for an answer: beyond it
	// an append waits before it is sent.
	unansweredBytes = 8 << 20
	// unansweredLeast is what an append counts for at least, so that there are at most
	// 256 of them: the server must still know each when it comes again.
	unansweredLeast = unansweredBytes / 256
	// smallBatchBytes is the size up to which a write costs more than waking the link's writer.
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
	chain  uint32
	broken bool  // one of the chain has failed
	tries  int   // how often in a row the server could not take the first one
	pause  bool  // run waits before they are sent again
	moved  error // the link's node doesn't lead: run goes to another one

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
	frame  []byte // the append's, whose records are complete
	given  bool   // to a link, which may still be writing it
	count  uint32
	want   uint64
	weight int64

	guard      *codeguard.Guard // nil if the caller chose the codes
	verifiedOn *link

	lone        *link // set once, if it was sent at once as the stream's only unanswered append
	loneRequest uint64

	request uint64
	unknown bool // it may have been appended
	shifted bool // an earlier attempt had a different batch number, and may have been appended under it

	done       chan struct{} // closed when what follows is set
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
	p.readResponse(ctx)
	select {
	case <-p.done:
		return p.first, p.end, p.err
	case <-ctx.Done():
	}
	if p.s.withdraw(p) {
		return 0, 0, ctx.Err()
	}
	select {
	case <-p.done:
		return p.first, p.end, p.err
	default:
		return 0, 0, fmt.Errorf("%w: %w", ErrFateUnknown, ctx.Err())
	}
}

// emptyFields are what comes before an append's records in its frame.
var emptyFields [wire.HeaderSize + wire.AppendFields]byte

func (s *Stream) submit(ctx context.Context, want uint64, recs []byte) (*Pending, error) {
	width := s.schema.Width()
	n := len(recs) / width
	p := &Pending{s: s, count: uint32(n), want: want,
		weight: min(max(int64(len(recs)), unansweredLeast), unansweredBytes), done: make(chan struct{})}
	switch {
	case n*width != len(recs):
		return nil, fmt.Errorf("%w: got %d bytes, record width is %d", stream.ErrBatchSize, len(recs), width)
	case n > s.BatchMax():
		return nil, fmt.Errorf("%w: %d records; the server's limit is %d",
			stream.ErrBatchTooLarge, n, s.BatchMax())
	case s.ReadOnly():
		return nil, wire.ErrReadOnly
	case n == 0:
		close(p.done)
		return p, nil
	}
	s.begun.Do(func() { s.client.work.Go(s.run) })
	if err := s.reserve(ctx, p); err != nil {
		return nil, err
	}
	p.guard = codeguard.From(ctx, s.schema)
	p.frame = append(emptyFields[:len(emptyFields):len(emptyFields)], recs...) // a copy, which make would zero first
	a := &s.appends
	a.mu.Lock()
	if a.fail != nil {
		a.mu.Unlock()
		s.free(p)
		return nil, a.fail
	}
	a.queue = append(a.queue, p)
	l := a.link
	s.send()
	others := a.sent > 1
	if p.given && !others {
		p.lone, p.loneRequest = l, p.request
	}
	a.mu.Unlock()
	switch {
	case l == nil:
		s.awaken()
	case others && s.slots != nil && len(recs) <= smallBatchBytes:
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

// reserve waits until one more append may be unanswered.
func (s *Stream) reserve(ctx context.Context, p *Pending) error {
	if err := s.room.Acquire(ctx, p.weight); err != nil || s.slots == nil {
		return err
	}
	err := s.slots.Acquire(ctx, 1)
	if err != nil {
		s.room.Release(p.weight)
	}
	return err
}

func (s *Stream) free(p *Pending) {
	s.room.Release(p.weight)
	if s.slots != nil {
		s.slots.Release(1)
	}
}

func (s *Stream) awaken() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// send gives the link those that are not with the server yet, as far as it takes them.
// appends.mu must be held; the link's Flush or Kick follows.
func (s *Stream) send() {
	a := &s.appends
	for a.link != nil && a.fail == nil && !a.broken && !a.pause && a.sent < len(a.queue) {
		if a.base <= a.stored && a.next > a.stored {
			return // receive continues
		}
		p := a.queue[a.sent]
		if !p.codesHold(a.link) {
			s.awaken()
			return // run verifies them
		}
		if p.given {
			p.frame = slices.Clone(p.frame)
		}
		m := wire.AppendRecords{Handle: a.handle, Number: a.next, Want: p.want, Count: p.count, Chain: a.chain}
		m.PutFields(p.frame[wire.HeaderSize:])
		request, ok := a.link.append(p.frame, s)
		if !ok {
			return // a grant, or the next link, goes on
		}
		p.request, p.given = request, true
		a.next++
		a.sent++
	}
}

// append sends an append if the server takes it now.
func (l *link) append(frame []byte, s *Stream) (request uint64, ok bool) {
	l.mu.Lock()
	taken := l.waiting != nil && !l.leaving && l.credit > 0
	if taken {
		l.credit -= int64(len(frame) - wire.HeaderSize)
	}
	l.mu.Unlock()
	if !taken {
		return 0, false
	}
	request, err := l.askFrame(frame, wire.TypeAppend, answers{s})
	return request, err == nil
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
	a.queue = slices.Delete(a.queue, i, i+1)
	if i < a.sent {
		a.sent--
	}
	if p.err = err; err == nil {
		p.first, p.end = stream.Seq(first), stream.Seq(first)+stream.Seq(p.count)
	} else if p.unknown && !errors.Is(err, ErrFateUnknown) {
		p.err = fmt.Errorf("%w: %w", ErrFateUnknown, err)
	}
	p.frame = nil
	close(p.done)
	s.free(p)
}

// answers are a Stream as the receiver of what its appends are answered with.
type answers struct{ *Stream }

// lost does nothing: the link tells the stream once, for all its appends.
func (answers) lost(*link) {}

func (r answers) receive(l *link, h wire.Header, body []byte) (bool, error) {
	s, a := r.Stream, &r.appends
	var appended wire.Appended
	var failure error
	if h.Type == wire.TypeError {
		if failure = refusal(h, body); !errors.As(failure, new(*wire.Error)) {
			return true, failure // an unreadable response says nothing about the outcome
		}
	} else if err := wire.Decode(h, body, &appended); err != nil {
		return true, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.link != l {
		return true, nil
	}
	i := a.kept
	if i >= a.sent || a.queue[i].request != h.Request || failure == nil && a.broken {
		return true, fmt.Errorf("%w: appends were acknowledged out of order", wire.ErrProtocol)
	}
	if failure == nil {
		a.base++
		a.tries, a.renewals = 0, 0
		a.queue[i].repeated = appended.Repeated
		s.guarding.noteStored(appended.First, a.queue[i].count)
		s.finish(i, appended.First, nil)
		if a.base == a.stored+1 {
			s.send()
			l.out.Kick()
		}
		return true, nil
	}
	if !a.broken && errors.Is(failure, wire.ErrAborted) {
		a.pause = true // nothing of the chain had failed: the server wants another handle
	}
	a.broken = true
	s.failed(i, failure)
	if a.kept == a.sent { // all of the chain are answered
		a.broken, a.sent, a.kept, a.next = false, 0, 0, a.base
		a.chain++
		if a.pause || a.fail != nil {
			s.awaken()
		}
		s.send()
		l.out.Kick()
	}
	return true, nil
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
}
