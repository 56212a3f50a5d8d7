package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"sync"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A replay has up to three consumers of its input, which package snapshotlog names. The one without a suffix holds what
// its snapshots need, and its lock is what a standby waits for. It always lags, so the shipped alerts and a limit on
// lag pass over it.
const (
	rollbackSuffix = snapshotlog.RollbackSuffix
	progressSuffix = snapshotlog.ProgressSuffix

	progressEvery = 10 * time.Second
	// progressEveryLimited applies to an input with a limit on lag, whose writer waits for the progress.
	progressEveryLimited = 20 * time.Millisecond
	// settingsEvery is how often a run looks whether its input has such a limit.
	settingsEvery = time.Minute
)

func (r *runner[In, Out]) consumerName(suffix string) string {
	name := filepath.Base(r.Dir)
	if out := r.out.Stream(); out != nil {
		name = out.Name()
	} else if r.Dir == "" && r.Snapshots != nil {
		name = r.Snapshots.Name()
	}
	return snapshotlog.WithSuffix(cmp.Or(r.Consumer, snapshotlog.DefaultConsumer(name)), suffix)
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
		return c.Hold(ctx, snapshotlog.HoldAll)
	})
}

// holdAtStart never moves the hold forward. A new one begins at the oldest snapshot.
func (r *runner[In, Out]) holdAtStart(ctx context.Context, oldest stream.Seq) error {
	return r.withConsumer(ctx, "", func(c store.Consumer) error {
		before, exists, err := c.Position(ctx)
		switch {
		case err != nil:
		case !exists:
			r.undoHold = c.Remove
			err = c.Reset(ctx, oldest)
		case before.Seq > r.next.Seq:
			r.undoHold = func(ctx context.Context) error { return c.Reset(ctx, before.Seq) }
			err = c.Reset(ctx, r.next.Seq)
		}
		if err != nil {
			return err
		}
		return c.Hold(ctx, snapshotlog.HoldAll)
	})
}

// undoStart puts the hold back after a start that has failed with cause. If another instance is at work, the hold
// is its own by now.
func (r *runner[In, Out]) undoStart(ctx context.Context, cause error) {
	if r.undoHold == nil || r.started.Load() || ctx.Err() != nil || errors.Is(cause, stream.ErrSeqMismatch) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	if err := r.undoHold(ctx); err != nil {
		r.Logger.Warn("replay: the hold of a failed start stays", "consumer", r.consumerName(""), "error", err)
	}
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
		return r.hold(ctx, rollbackSuffix, min(r.previousVersion.next, r.next.Seq))
	}
	if r.rollbackEnds.IsZero() {
		return nil
	}
	if r.previousVersion != nil && time.Now().Before(r.rollbackEnds) { // after a rollback there is none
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
		for wait.Sleep(ctx, interval) == nil {
			f(ctx)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// showProgress keeps a consumer at the state's position, so that a replay that falls behind or stops raises an alert,
// and delays the writer of an input with a limit on lag. A run that only catches up needs it just for the latter.
func (r *runner[In, Out]) showProgress(ctx context.Context) (stop func()) {
	wanted := r.Follow || r.turn != nil
	shown := stream.Seq(math.MaxUint64)
	show := func(ctx context.Context) {
		p := r.applied.load()
		if !wanted || p.Seq == shown || !r.started.Load() {
			return
		}
		if r.moveProgress(ctx, p) == nil { // after an error, the next turn tries again
			shown = p.Seq
		}
	}
	running, cancel := context.WithCancel(ctx)
	limited := false
	var done sync.WaitGroup
	done.Go(func() { // the settings are read here, because that visits every segment
		for first := true; first || running.Err() == nil; first = false {
			if config, err := describe(ctx, r.in.Stream()); err == nil {
				limited = config.Backlog.Records > 0
			}
			interval := progressEvery
			if limited {
				wanted, interval = true, progressEveryLimited
			}
			for began := time.Now(); time.Since(began) < settingsEvery && wait.Sleep(running, interval) == nil; {
				show(running)
			}
		}
	})
	return func() {
		cancel()
		done.Wait()
		if limited || r.turn != nil {
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			defer cancel()
			show(last)
		}
	}
}

// moveProgress commits where instances take turns, because each reset counts as a takeover there.
func (r *runner[In, Out]) moveProgress(ctx context.Context, to stream.Position) error {
	return r.withConsumer(ctx, progressSuffix, func(c store.Consumer) error {
		if r.turn == nil {
			return c.Reset(ctx, to.Seq)
		}
		if err := r.turn.confirm(ctx); err != nil {
			return err
		}
		return c.Commit(ctx, to)
	})
}

// A sharedPosition passes the state's position to other goroutines.
type sharedPosition struct {
	mu sync.Mutex
	p  stream.Position
}

func (s *sharedPosition) store(p stream.Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.p = p
}

func (s *sharedPosition) load() stream.Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.p
}
