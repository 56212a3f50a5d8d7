package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"example.com/ledger/internal/reading/follow"
	"example.com/ledger/internal/wait"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A replay has up to three consumers of its input. The one without a suffix holds what its snapshots need, and its
// lock is what a standby waits for. It always lags, so the shipped alerts pass over unlimited holds.
const (
	rollbackSuffix = ".rollback" // holds what the previous version needs
	progressSuffix = ".progress" // shows how far the state is, and holds nothing

	progressEvery = 10 * time.Second
	standbyPoll   = 100 * time.Millisecond
	nameMax       = 64
)

var notInConsumerName = regexp.MustCompile(`[^\w.-]`)

func (r *runner[In, Out]) consumerName(suffix string) string {
	name := filepath.Base(r.Dir)
	if out := r.out.Stream(); out != nil {
		name = out.Name()
	} else if r.Dir == "" && r.Snapshots != nil {
		name = r.Snapshots.Name()
	}
	name = cmp.Or(r.Consumer, "replay-"+notInConsumerName.ReplaceAllString(name, "-"))
	if suffix == "" {
		return name
	}
	return name[:min(len(name), nameMax-len(suffix))] + suffix
}

func (r *runner[In, Out]) withConsumer(ctx context.Context, suffix string, f func(store.Consumer) error) error {
	name := r.consumerName(suffix)
	c, err := r.in.Stream().Consumer(ctx, name)
	if err == nil {
		err = f(c)
	}
	if err != nil {
		return fmt.Errorf("replay: consumer %s of %s: %w", name, r.in.Stream().Name(), err)
	}
	return nil
}

// hold keeps retention from dropping the inputs from seq on.
func (r *runner[In, Out]) hold(ctx context.Context, suffix string, seq stream.Seq) error {
	return r.withConsumer(ctx, suffix, func(c store.Consumer) error {
		if err := c.Reset(ctx, seq); err != nil {
			return err
		}
		return c.Hold(ctx, math.MaxInt64)
	})
}

// holdAtStart never moves the hold forward. A new one begins at the oldest snapshot.
func (r *runner[In, Out]) holdAtStart(ctx context.Context, oldest stream.Seq) error {
	err := r.withConsumer(ctx, "", func(c store.Consumer) error {
		p, exists, err := c.Position(ctx)
		if exists {
			oldest = min(p.Seq, r.next.Seq)
		}
		return err
	})
	if err != nil {
		return err
	}
	return r.hold(ctx, "", oldest)
}

// findRollback learns when the hold of an earlier upgrade ends.
func (r *runner[In, Out]) findRollback(ctx context.Context) error {
	return r.withConsumer(ctx, rollbackSuffix, func(c store.Consumer) error {
		if _, exists, err := c.Position(ctx); err != nil || !exists {
			return err
		}
		all, err := r.in.Stream().Describe(ctx)
		if err != nil {
			return err
		}
		for _, info := range all[0].Stats.Consumers {
			if info.Name == r.consumerName(rollbackSuffix) {
				r.rollbackEnds = info.At.Add(r.Rollback)
			}
		}
		return nil
	})
}

// holdForRollback begins or ends the hold for the previous version.
func (r *runner[In, Out]) holdForRollback(ctx context.Context) error {
	if r.upgrading {
		r.upgrading, r.rollbackEnds = false, time.Now().Add(r.Rollback)
		return r.hold(ctx, rollbackSuffix, min(r.otherVersion.next, r.next.Seq))
	}
	if r.rollbackEnds.IsZero() || time.Now().Before(r.rollbackEnds) {
		return nil
	}
	r.rollbackEnds = time.Time{}
	err := r.withConsumer(ctx, rollbackSuffix, func(c store.Consumer) error { return c.Remove(ctx) })
	if errors.Is(err, stream.ErrNotFound) { // an operator has ended it
		return nil
	}
	return err
}

// repeat calls f at intervals in the background, until its result is called.
func repeat(ctx context.Context, interval time.Duration, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for follow.Sleep(ctx, interval) == nil {
			f(ctx)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// showProgress keeps a consumer at the state's position, so that a replay that falls behind or stops raises an alert.
func (r *runner[In, Out]) showProgress(ctx context.Context) (stop func()) {
	shown := stream.Seq(math.MaxUint64)
	return repeat(ctx, progressEvery, func(ctx context.Context) {
		seq := stream.Seq(r.applied.Load())
		if seq == shown {
			return
		}
		// After an error, the next turn tries again.
		if r.withConsumer(ctx, progressSuffix, func(c store.Consumer) error { return c.Reset(ctx, seq) }) == nil {
			shown = seq
		}
	})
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
		if err := follow.Sleep(ctx, standbyPoll); err != nil {
			return err
		}
	}
}

// awaitTurn waits for the lock of the consumer's name, and keeps it until its result is called. The lock is lost with a
// connection or a leader, and is then taken again. If a standby is quicker, the expected sequence numbers end one of
// the two instances.
func (r *runner[In, Out]) awaitTurn(ctx context.Context) (release func(), _ error) {
	err := r.withConsumer(ctx, "", func(c store.Consumer) error {
		lock := func(ctx context.Context) error {
			err := c.Lock(ctx)
			if err != nil {
				c.Unlock()
			}
			return err
		}
		if err := r.whileBusy(ctx, stream.ErrConsumerBusy, func() error { return lock(ctx) }); err != nil {
			return err
		}
		// The last snapshot is written after ctx has ended.
		stop := repeat(context.WithoutCancel(ctx), standbyPoll, func(ctx context.Context) { _ = lock(ctx) })
		release = func() {
			stop()
			c.Unlock()
		}
		return nil
	})
	return release, err
}
