package stream

import (
	"context"
	"errors"
	"iter"
	"sync/atomic"
	"time"
)

// Tail yields the records from number from on, those that are there and then
// new ones as they are published, until ctx ends or the loop is left. Batches
// are those of Range: valid until the loop's next turn. The tail is woken by the
// writer; it doesn't poll.
//
// Records that retention took before the tail came to them are told by a
// *DroppedError with their range, after which the loop may go on. The last
// pair has the context's error, ErrClosed when the stream was closed and all
// was yielded, ErrPoisoned, or damage. On a compacted stream it is ErrCompacted
// if tombstones expired before the tail came to them. To continue in the base file,
// keep Batch.Next and use Resume.
func (s *Stream) Tail(ctx context.Context, from Seq) iter.Seq2[Batch, error] {
	return s.TailWith(ctx, from, ReadOptions{})
}

// TailWith is Tail with a choice of where it waits for more, and how it checks.
func (s *Stream) TailWith(ctx context.Context, from Seq, o ReadOptions) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) { s.tail(ctx, Position{Seq: from}, o, yield) }
}

// Resume is Tail from a position that was kept. If the stream can't go on there, the
// first pair has the error of Snapshot.Check; after a *RewoundError the loop may go on,
// at its To.
func (s *Stream) Resume(ctx context.Context, p Position) iter.Seq2[Batch, error] {
	return s.resumeWith(ctx, p, ReadOptions{})
}

func (s *Stream) resumeWith(ctx context.Context, p Position, o ReadOptions) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		n, err := s.Snapshot()
		if err != nil {
			yield(Batch{}, err)
			return
		}
		from, goOn := n.resume(p, yield)
		_ = n.Close()
		if goOn {
			s.tail(ctx, from, o, yield)
		}
	}
}

// resume returns where a reader at p goes on, and whether its loop does.
func (snap *Snapshot) resume(p Position, yield func(Batch, error) bool) (from Position, goOn bool) {
	err := snap.Check(p)
	if err == nil {
		return p, true
	}
	rewound, ok := errors.AsType[*RewoundError](err)
	if !yield(Batch{}, err) || !ok {
		return p, false
	}
	return snap.Position(rewound.To), true
}

func (s *Stream) tail(ctx context.Context, from Position, o ReadOptions, yield func(Batch, error) bool) {
	end := &s.published
	if o.UpTo == Durable {
		end = &s.durableNow
	}
	for {
		n, err := s.SnapshotWith(o)
		if err != nil {
			yield(Batch{}, err)
			return
		}
		n.remote.ctx = ctx
		next, goOn := n.tail(ctx, from, yield)
		_ = n.Close()
		if !goOn {
			return
		}
		from = next
		if err := s.awaitEnd(ctx, end, from.Seq); err != nil {
			yield(Batch{}, err)
			return
		}
	}
}

// tail yields what a snapshot has from a position on. It returns where the
// next one goes on, and whether the loop does.
func (snap *Snapshot) tail(ctx context.Context, at Position, yield func(Batch, error) bool) (_ Position, goOn bool) {
	horizon, err := snap.horizonAfter(at)
	if err != nil {
		yield(Batch{}, err)
		return at, false
	}
	next, goOn := snap.tailFrom(ctx, at.Seq, func(b Batch, err error) bool {
		b.horizon = horizon
		return yield(b, err)
	})
	if next == at.Seq {
		horizon = at.Horizon // nothing was read
	}
	after := snap.Position(next).withHorizon(horizon)
	if next > snap.End() {
		after.Session = at.Session // the next writer will show whether the volume was rolled back
	}
	return after, goOn
}

// tailFrom is tail after the check for expired tombstones.
func (snap *Snapshot) tailFrom(ctx context.Context, from Seq, yield func(Batch, error) bool) (next Seq, goOn bool) {
	next = from
	for b, err := range snap.Range(from, snap.End()) {
		if overtaken(err) {
			return next, true
		}
		var dropped *DroppedError
		if errors.As(err, &dropped) {
			// Only what is at or above from is news.
			next = max(next, dropped.To)
			err = &DroppedError{From: max(from, dropped.From), To: dropped.To, Reason: dropped.Reason}
		}
		if err == nil {
			if cerr := ctx.Err(); cerr != nil {
				yield(Batch{}, cerr)
				return next, false
			}
			next = b.End()
		}
		if !yield(b, err) || err != nil && dropped == nil {
			return next, false
		}
	}
	return max(next, min(snap.Horizon(), snap.End())), true
}

// awaitEnd waits until end, which is published or durable, is above from.
func (s *Stream) awaitEnd(ctx context.Context, end *atomic.Uint64, from Seq) error {
	s.watchers.Add(1)
	defer s.watchers.Add(-1)
	for {
		woken := s.wake.next()
		if end.Load() > uint64(from) {
			return nil
		}
		s.mu.Lock()
		err := s.fail
		if err == nil && s.settled { // Close publishes what is left first
			err = ErrClosed
		}
		s.mu.Unlock()
		if end.Load() > uint64(from) {
			return nil
		}
		if err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-woken:
		}
	}
}

// How a reader waits for a writer in another process: there is nobody to wake
// it, so it polls the cursors page, less and less often. Each poll wakes a processor,
// which 200 times a second takes some percent of it.
const (
	pollMin   = 50 * time.Microsecond
	pollMax   = 5 * time.Millisecond
	pollIdle  = 20 * time.Millisecond // after a pause of pollShare times that
	pollShare = 64
)

// nextPoll returns how long to wait after a poll that came after wait and found nothing; quiet is
// how long nothing has come.
func nextPoll(wait, quiet time.Duration) time.Duration {
	return min(2*wait, max(pollMax, min(quiet/pollShare, pollIdle)))
}

// Tail is Stream.Tail alongside a writer in another process, over its rolls, its
// restarts and its death. It polls the cursors page: within 50 µs while records
// arrive, within 5 ms when none do, and after a long pause within a 64th of it, but at
// most 20 ms.
//
// Where numbers that it has passed are given to other records, as after a power loss
// on a Sealed or Os stream, or a restore, it yields a *RewoundError, after which the
// loop may go on with the records that are there now.
func (r *Reader) Tail(ctx context.Context, from Seq) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) { r.tail(ctx, Position{Seq: from}, false, yield) }
}

// Resume is Tail from a position that was kept. If the stream can't go on there, the
// first pair has the error of Snapshot.Check; after a *RewoundError the loop may go on,
// at its To.
func (r *Reader) Resume(ctx context.Context, p Position) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) { r.tail(ctx, p, true, yield) }
}

// tail yields records from at on. Of a position that isn't known to be one of this
// stream only the number counts.
func (r *Reader) tail(ctx context.Context, at Position, known bool, yield func(Batch, error) bool) {
	timer := time.NewTimer(pollMin)
	defer timer.Stop()
	wait, last := pollMin, time.Now()
	for {
		n, err := r.Snapshot()
		if err != nil {
			yield(Batch{}, err)
			return
		}
		n.remote.ctx = ctx
		from, goOn := at, true
		if known {
			from, goOn = n.resume(at, yield)
		}
		if goOn {
			at, goOn = n.tail(ctx, from, yield)
		}
		known = true
		_ = n.Close()
		if !goOn {
			return
		}
		if at.Seq > from.Seq {
			wait, last = pollMin, time.Now()
		}
		for idle := true; idle; idle = r.idle() {
			timer.Reset(wait)
			select {
			case <-ctx.Done():
				yield(Batch{}, ctx.Err())
				return
			case <-timer.C:
			}
			wait = nextPoll(wait, time.Since(last))
		}
	}
}
