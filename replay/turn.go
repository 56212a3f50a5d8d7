package replay

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const standbyPoll = 100 * time.Millisecond

// A turn is the right of one instance with Options.Standby to act. It has two parts.
//
// The lock on the consumer's name keeps the other instances waiting. It is lost with a connection or a leader, and says
// nothing about what happened until it was taken again.
//
// The number says that. Each instance resets the consumer of the progress once, and every location counts a consumer's
// resets durably. So an instance that finds the count unchanged was not replaced, and continues.
type turn struct {
	lock, counter store.Consumer
	number        uint64 // 0 until the state is restored; only the goroutine of Run uses it
	isFirst       bool   // no takeover had been counted when the lock was taken

	using    chan struct{} // a mutex for the consumers and the rest, whose waits end with a context
	locked   bool
	resets   uint64 // as this instance has left them
	replaced error
}

// whileBusy calls f. A standby repeats that while it fails with busy.
func (r *runner[In, Out]) whileBusy(ctx context.Context, busy error, f func() error) error {
	for try := 0; ; try++ {
		err := f()
		if !r.Standby || !errors.Is(err, busy) {
			return err
		}
		if try == 0 {
			r.Logger.Info("replay: waiting as a standby", "reason", err)
		}
		wait.NoteStandby(ctx)
		if err := wait.Sleep(ctx, standbyPoll); err != nil {
			return err
		}
	}
}

// awaitTurn waits for the turn, and keeps it until release is called. If another instance takes over, it calls end,
// and release returns ErrReplaced.
func (r *runner[In, Out]) awaitTurn(ctx context.Context, end func()) (release func() error, _ error) {
	t := &turn{using: make(chan struct{}, 1)}
	err := r.withConsumer(ctx, "", func(c store.Consumer) (err error) {
		t.lock = c
		if t.counter, err = r.in.Stream().Consumer(ctx, r.consumerName(progressSuffix)); err != nil {
			return err
		}
		if err := r.whileBusy(ctx, stream.ErrConsumerBusy, func() error { return t.tryLock(ctx) }); err != nil {
			return err
		}
		if t.resets, err = t.countResets(ctx); err != nil {
			c.Unlock()
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	t.isFirst = t.resets == 0
	r.turn = t
	// An idle instance must take a lost lock again too. The last snapshot is written after ctx has ended.
	stop := repeat(context.WithoutCancel(ctx), standbyPoll, func(ctx context.Context) {
		if errors.Is(t.confirm(ctx), ErrReplaced) {
			end()
		}
	})
	return func() error {
		stop()
		t.lock.Unlock()
		return t.replaced
	}, nil
}

// tryLock takes the lock, or confirms that it is still held.
func (t *turn) tryLock(ctx context.Context) error {
	err := t.lock.Lock(ctx)
	if t.locked = err == nil; !t.locked {
		t.lock.Unlock()
	}
	return err
}

func (t *turn) countResets(ctx context.Context) (uint64, error) {
	_, _, err := t.counter.Position(ctx)
	if err != nil {
		return 0, err
	}
	return t.lastResets(), nil
}

// lastResets returns the count as of the last call of the consumer, and 0 if that does not exist.
func (t *turn) lastResets() uint64 { return resetsOf(t.counter) }

func resetsOf(c store.Consumer) uint64 {
	counting, ok := c.(interface{ Moves() uint64 })
	if !ok || counting.Moves() == protocol.AnyMoves {
		return 0
	}
	return counting.Moves()
}

func (t *turn) use(ctx context.Context, f func() error) error {
	select {
	case t.using <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-t.using }()
	return f()
}

// raiseCount makes the count of takeovers at least that of another consumer. Only a reset adds to it.
func (t *turn) raiseCount(ctx context.Context, other store.Consumer, at stream.Seq) error {
	if _, _, err := other.Position(ctx); err != nil {
		return err
	}
	return t.use(ctx, func() error {
		for count := t.resets; count < resetsOf(other); count++ {
			if err := t.counter.Reset(ctx, at); err != nil {
				return err
			}
			t.resets = t.lastResets()
		}
		return nil
	})
}

// takeNumber counts the takeover, which ends the instance before this one. at is the state's next input.
func (t *turn) takeNumber(ctx context.Context, at stream.Seq) error {
	return t.use(ctx, func() error {
		if err := t.keep(ctx, false); err != nil {
			return err
		}
		if err := t.counter.Reset(ctx, at); err != nil {
			return fmt.Errorf("replay: count the takeover: %w", err)
		}
		t.resets = t.lastResets()
		t.number = t.resets
		return nil
	})
}

// confirm returns nil if the instance has the turn, or needs none. It waits while that is uncertain.
func (t *turn) confirm(ctx context.Context) error {
	if t == nil {
		return nil
	}
	return t.use(ctx, func() error { return t.keep(ctx, false) })
}

// confirmLatest is confirm after a sign of another instance. It checks the count even while the lock is held.
func (t *turn) confirmLatest(ctx context.Context) error {
	return t.use(ctx, func() error { return t.keep(ctx, true) })
}

// keep is confirm for the caller of use. With recount, it checks the count even if the lock was never lost.
func (t *turn) keep(ctx context.Context, recount bool) error {
	for t.replaced == nil {
		held := t.locked
		err := t.tryLock(ctx)
		if err == nil && held && !recount {
			return nil
		}
		if err != nil && !errors.Is(err, stream.ErrConsumerBusy) {
			return fmt.Errorf("replay: confirm the lock: %w", err)
		}
		// A busy lock proves no takeover: the server may not have freed this instance's own yet.
		resets, err := t.countResets(ctx)
		switch {
		case err != nil:
			t.locked = false // so that the next call counts
			return fmt.Errorf("replay: confirm the lock: %w", err)
		case resets != t.resets:
			t.replaced = fmt.Errorf("%w: takeover %d has followed %d", ErrReplaced, resets, t.resets)
		case t.locked:
			return nil
		case !held:
			if err := wait.Sleep(ctx, standbyPoll); err != nil {
				return err
			}
		}
	}
	return t.replaced
}
