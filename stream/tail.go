package stream

import (
	"context"
	"errors"
	"iter"
	"sync/atomic"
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
	t := &tailState{ctx: ctx, yield: yield, at: from}
	spin := beginSpin(o.Spin || s.spin)
	if spin {
		defer endSpin()
	}
	for {
		n, err := s.SnapshotWith(o)
		if err != nil {
			yield(Batch{}, err)
			return
		}
		goOn := t.read(n, false)
		for recent := true; recent && goOn; {
			if err := s.awaitEnd(ctx, end, t.at.Seq, spin); err != nil {
				yield(Batch{}, err)
				return
			}
			recent, goOn = t.readRecent(&s.versions, Seq(min(end.Load(), s.published.Load())))
		}
		if !goOn {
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
func (s *Stream) awaitEnd(ctx context.Context, end *atomic.Uint64, from Seq, spin bool) error {
	if spin {
		return s.spinToEnd(ctx, end, from)
	}
	s.watchers.Add(1)
	defer s.watchers.Add(-1)
	for {
		woken := s.wake.next()
		if end.Load() > uint64(from) {
			return nil
		}
		if err := s.endsAt(end, from); err != nil || end.Load() > uint64(from) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-woken:
		}
	}
}

// spinsPerLock is how long a spinning tail leaves the writer's lock alone: about a millisecond.
const spinsPerLock = 1 << 20

func (s *Stream) spinToEnd(ctx context.Context, end *atomic.Uint64, from Seq) error {
	for spins := 1; end.Load() <= uint64(from); spins++ {
		if spins%spinsPerLock != 0 {
			continue
		}
		if err := s.endsAt(end, from); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// endsAt returns why end will never be above from, or nil.
func (s *Stream) endsAt(end *atomic.Uint64, from Seq) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case end.Load() > uint64(from):
		return nil
	case s.fail == nil && s.settled: // Close publishes what is left first
		return ErrClosed
	}
	return s.fail
}
