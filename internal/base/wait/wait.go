// Package wait lets a request react when it has to wait for something outside the process, such as a bucket or an
// anchor. The code that waits only says so with Begin. The code that holds a shared resource further up the call
// gives it back, or ends the request, with OnStall.
package wait

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

type watcherKey struct{}

// A watcher follows the waits under one context. Waits that overlap count as one.
type watcher struct {
	outer   *watcher
	after   time.Duration
	stalled func() (resumed func())

	mu      sync.Mutex
	waits   int
	round   int // tells a timer that fires late from the current one
	timer   *time.Timer
	resumed func()
}

// OnStall returns a context under which a wait that lasts that long calls stalled. Its result, unless it is nil,
// is called when the wait ends. Neither may block.
func OnStall(ctx context.Context, after time.Duration, stalled func() (resumed func())) context.Context {
	outer, _ := ctx.Value(watcherKey{}).(*watcher)
	return context.WithValue(ctx, watcherKey{}, &watcher{outer: outer, after: after, stalled: stalled})
}

// Begin announces a wait under ctx. Call end once, when it is over.
func Begin(ctx context.Context) (end func()) {
	innermost, _ := ctx.Value(watcherKey{}).(*watcher)
	for w := innermost; w != nil; w = w.outer {
		w.begin()
	}
	return func() {
		for w := innermost; w != nil; w = w.outer {
			w.end()
		}
	}
}

func (w *watcher) begin() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waits++
	if w.waits > 1 {
		return
	}
	round := w.round
	w.timer = time.AfterFunc(w.after, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.round == round {
			w.resumed = w.stalled()
		}
	})
}

func (w *watcher) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waits--
	if w.waits > 0 {
		return
	}
	w.round++
	w.timer.Stop()
	if w.resumed != nil {
		w.resumed()
		w.resumed = nil
	}
}

// Releasing returns a context under which a wait that lasts that long calls release. Otherwise done does.
func Releasing(ctx context.Context, after time.Duration, release func()) (_ context.Context, done func()) {
	done = sync.OnceFunc(release)
	return OnStall(ctx, after, func() func() {
		done()
		return nil
	}), done
}

// Limit returns a context that ends with cause when one wait lasts that long.
func Limit(ctx context.Context, after time.Duration, cause error) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	return OnStall(ctx, after, func() func() {
		cancel(cause)
		return nil
	}), func() { cancel(nil) }
}

// LimitOnce is Limit from the moment that stop has ended. Work that waits for nothing continues.
func LimitOnce(ctx, stop context.Context, after time.Duration, cause error) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	return OnStall(ctx, after, func() func() {
		forget := context.AfterFunc(stop, func() { cancel(cause) })
		return func() { forget() }
	}), func() { cancel(nil) }
}

// Sleep waits for d, or returns the cause of ctx.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Either returns a context with the values of ctx that also ends when other does.
func Either(ctx, other context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	if other.Err() != nil {
		cancel(context.Cause(other))
	}
	forget := context.AfterFunc(other, func() { cancel(context.Cause(other)) })
	return ctx, func() {
		forget()
		cancel(nil)
	}
}

// An interrupted is the error of a wait whose context has ended.
type interrupted struct {
	err, cause error
	place      string
}

func (e *interrupted) Error() string {
	return fmt.Sprintf("%v (while waiting for %s)", e.cause, e.place)
}

func (e *interrupted) Unwrap() []error { return []error{e.err, e.cause} }

// Interrupted returns the error of a wait for place that ended with ctx. It wraps ctx's error and its cause.
func Interrupted(ctx context.Context, place string) error {
	return &interrupted{ctx.Err(), context.Cause(ctx), place}
}

// Cause returns why ctx has ended, and the place for which err says that it waited, if any.
func Cause(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	if e, ok := errors.AsType[*interrupted](err); ok && cause != ctx.Err() {
		return &interrupted{cause, cause, e.place}
	}
	return cause
}

type clientKey struct{}

// ForClient marks the context of a request that should fail at a stalled node, because its client can ask another.
func ForClient(ctx context.Context) context.Context { return context.WithValue(ctx, clientKey{}, true) }

// IsForClient reports whether ctx comes from ForClient.
func IsForClient(ctx context.Context) bool { return ctx.Value(clientKey{}) != nil }

type standbyKey struct{}

// OnStandby returns a context under which a consumer's loop calls refused whenever it finds that another loop holds
// its name. Tests wait for that to know that a standby receives nothing.
func OnStandby(ctx context.Context, refused func()) context.Context {
	return context.WithValue(ctx, standbyKey{}, refused)
}

// NoteStandby calls the function that OnStandby has put in ctx, if any.
func NoteStandby(ctx context.Context) {
	if refused, ok := ctx.Value(standbyKey{}).(func()); ok {
		refused()
	}
}
