package tier

import (
	"context"
	"errors"
	"sync"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// hostPoll is how often a host looks for work.
const hostPoll = time.Second

// A host is what an open stream has of its bucket.
type host struct {
	*Worker
	s       *stream.Stream
	remote  *Remote
	passive bool // nobody runs the Worker

	ctx    context.Context
	cancel context.CancelFunc
	loops  sync.WaitGroup
}

// Serve is for OpenOptions.Tier of package stream: it keeps the bucket up to date as long as the
// stream is open. It uploads what is sealed, drops by the stream's retention what the bucket has
// for certain, and lets old records expire there. Errors are logged, and tried again.
func Serve(o Options) func(*stream.Stream, stream.Tier) (stream.Tier, error) {
	return func(s *stream.Stream, last stream.Tier) (stream.Tier, error) { return newHost(s, last, o, workEvery) }
}

// Attend is Serve without work in the background, for a program that has the stream open for a
// moment: it confirms what is dropped, and shows what was.
func Attend(o Options) func(*stream.Stream, stream.Tier) (stream.Tier, error) {
	return func(s *stream.Stream, last stream.Tier) (stream.Tier, error) { return newHost(s, last, o, 0) }
}

// newHost returns a host with its own Worker, which uploads at most every so often, or never if every is 0.
func newHost(s *stream.Stream, last stream.Tier, o Options, every time.Duration) (*host, error) {
	w := newWorker(s.Info(), o, new(Buckets), every)
	if w.invalid != nil {
		return nil, w.invalid
	}
	if last, ok := last.(*host); ok {
		w.Succeed(last.Worker)
	}
	h := w.attach(s)
	if h.passive = every == 0; h.passive {
		return h, nil
	}
	poll := min(every, hostPoll)
	h.loops.Go(func() { h.repeat(poll, func() { _ = h.turn() }) }) // the Worker logs and counts failures
	if w.settings.TailSeconds > 0 {
		h.loops.Go(func() { h.repeat(poll, h.ship) })
	}
	return h, nil
}

// Attach returns the stream.Tier for the writer of w's stream. Closing it does not stop w.
func (w *Worker) Attach(s *stream.Stream) stream.Tier { return w.attach(s) }

func (w *Worker) attach(s *stream.Stream) *host {
	h := &host{Worker: w, s: s}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.remote = NewRemote(h.ctx, w.dir, w.options)
	w.writer.Store(s)
	if w.every > 0 {
		writers.Store(w.key(), w)
	}
	return h
}

// View implements stream.Remote.
func (h *host) View(ctx context.Context, need stream.Seq) (stream.RemoteView, error) {
	return h.remote.View(ctx, need)
}

// Confirm implements stream.Tier. A bucket that cannot be opened now is tried again at the next call.
func (h *host) Confirm(ctx context.Context, chosen []retention.Dropped) ([]retention.Dropped, error) {
	ctx, cancel := wait.Either(ctx, h.ctx)
	defer cancel()
	// An upload keeps the Tier's turn for as long as it waits for the bucket itself.
	return wait.Call(ctx, "the bucket of "+h.dir, func() ([]retention.Dropped, error) {
		t, err := h.tier()
		if err != nil {
			return nil, err
		}
		return t.Confirm(ctx, chosen)
	})
}

// Stats returns the figures.
func (h *host) Stats() stream.TierStats {
	if !h.passive {
		_ = h.observeRecords(h.s) // a closed stream keeps its last figures
	}
	out := h.Worker.Stats()
	out.CacheBytes, out.Misses = h.remote.cached()
	return out
}

// Close ends the work, in the middle of a request if need be.
func (h *host) Close() error {
	h.cancel()
	h.loops.Wait()
	if h.writer.CompareAndSwap(h.s, nil) {
		writers.CompareAndDelete(h.key(), h.Worker)
	}
	return h.remote.Close()
}

// repeat calls f, with a pause between two calls, until the host is closed.
func (h *host) repeat(pause time.Duration, f func()) {
	for {
		f()
		if wait.Sleep(h.ctx, pause) != nil {
			return
		}
	}
}

// turn uploads, expires and drops, as far as each is due.
func (h *host) turn() error {
	err := h.Observe(h.s)
	if err == nil && h.UploadDue() {
		err = h.Upload(h.ctx)
	}
	p := h.s.Info().Retention
	chosen, chooseErr := h.s.Droppable(p)
	if chooseErr != nil && h.dropAllowed() || len(chosen) > 0 && h.DropDue(stream.Seq(chosen[0].End)) {
		err = errors.Join(err, h.Drop(h.ctx, func(*Tier) ([]retention.Dropped, error) { return h.s.Retain(p, false) }))
	}
	return err
}

// ship stores the newest records, if that is due.
func (h *host) ship() {
	if h.observeRecords(h.s) == nil && h.ShipDue() {
		h.Ship(h.ctx)
	}
}
