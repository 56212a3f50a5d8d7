package tier

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// How often a host looks for work, and how long it waits at most after errors.
const (
	workEvery   = 10 * time.Second
	backoffWork = 5 * time.Minute
	expireEvery = 24 * time.Hour
)

// A host is what an open stream has of its bucket.
type host struct {
	*Remote
	options  Options
	s        *stream.Stream
	settings Settings
	ctx      context.Context
	cancel   context.CancelFunc
	done     chan struct{}
	every    time.Duration

	opening sync.Mutex
	t       *Tier // nil until the bucket could be opened

	mu    sync.Mutex
	stats stream.TierStats
}

// Serve is for OpenOptions.Tier of package stream: it keeps the bucket up to date as long as the
// stream is open. It uploads what is sealed, drops by the stream's retention what the bucket has
// for certain, and lets old records expire there. Errors are logged, and tried again.
func Serve(o Options) func(*stream.Stream) (stream.Tier, error) {
	return func(s *stream.Stream) (stream.Tier, error) { return newHost(s, o, workEvery) }
}

// Attend is Serve without work in the background, for a program that has the stream open for a
// moment: it confirms what is dropped, and shows what was.
func Attend(o Options) func(*stream.Stream) (stream.Tier, error) {
	return func(s *stream.Stream) (stream.Tier, error) { return newHost(s, o, 0) }
}

func newHost(s *stream.Stream, o Options, every time.Duration) (*host, error) {
	if s.Info().Durability == stream.Os && o.Sync == nil {
		o.Sync = s.Sync
	}
	o.requests = new(requestStats)
	dir := s.Info().Dir
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	settings, err := SettingsOf(s.Info())
	if errors.Is(err, bucket.ErrSettings) { // any other failure may pass, and shows in reads and uploads
		return nil, err
	}
	h := &host{options: o, s: s, settings: settings, done: make(chan struct{}), every: every}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.Remote = NewRemote(h.ctx, dir, o)
	if every == 0 {
		close(h.done)
	} else {
		go h.work()
	}
	return h, nil
}

// withTier calls f with the tier. A bucket that cannot be opened now is tried again at the next call.
func withTier[T any](h *host, f func(*Tier, context.Context) (T, error)) (result T, err error) {
	h.opening.Lock()
	if h.t == nil {
		h.t, _, err = OpenStream(h.dir, h.options)
	}
	t := h.t
	h.opening.Unlock()
	if err != nil {
		return result, err
	}
	return f(t, h.ctx)
}

// Confirm is Tier.Confirm.
func (h *host) Confirm(chosen []retention.Dropped) ([]retention.Dropped, error) {
	return withTier(h, func(t *Tier, ctx context.Context) ([]retention.Dropped, error) {
		return t.Confirm(ctx, chosen)
	})
}

// Stats returns the figures.
func (h *host) Stats() stream.TierStats {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := h.stats
	out.Requests = h.options.requests.list()
	out.CacheBytes, out.Misses = h.Remote.cached()
	return out
}

// Close ends the work, in the middle of a request if need be.
func (h *host) Close() error {
	h.cancel()
	<-h.done
	return h.Remote.Close()
}

func (h *host) work() {
	defer close(h.done)
	if h.settings.TailSeconds > 0 {
		var newest sync.WaitGroup
		newest.Go(func() { h.shipEvery(time.Duration(h.settings.TailSeconds) * time.Second) })
		defer newest.Wait()
	}
	probed := false
	var expired time.Time
	for wait := time.Duration(0); ; {
		select {
		case <-h.ctx.Done():
			return
		case <-time.After(wait):
		}
		var err error
		if !probed {
			_, err = withTier(h, func(t *Tier, ctx context.Context) (any, error) {
				return nil, bucket.Probe(ctx, t.store.b)
			})
			probed = err == nil
		}
		if err == nil {
			err = h.turn()
		}
		if err == nil && h.settings.KeepDays > 0 && time.Since(expired) > expireEvery {
			expired = time.Now()
			_, err = h.t.Expire(h.ctx, ExpireOptions{Before: h.settings.Cutoff(expired, h.s.Schema().Unit())})
		}
		wait = h.note(err, wait)
	}
}

// turn uploads and drops, if there is anything to do.
func (h *host) turn() error {
	if !h.waiting() {
		return nil
	}
	report, err := withTier(h, (*Tier).Upload)
	h.mu.Lock()
	h.stats.EndSeq = max(h.stats.EndSeq, report.End)
	h.stats.Uploaded += report.Bytes
	h.mu.Unlock()
	if err != nil {
		return err
	}
	if p := h.s.Info().Retention; !p.IsZero() {
		_, err = h.s.Retain(p, false)
	}
	return err
}

// waiting reports whether a segment was sealed that the bucket may not have. It sends no request.
func (h *host) waiting() bool {
	snap, err := h.s.Snapshot()
	if err != nil {
		return false // it is being closed
	}
	defer snap.Close()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stats.EndSeq == 0 {
		return true
	}
	list, err := snap.Segments() // of this disk, oldest first
	if err != nil {
		return false
	}
	for i := len(list) - 1; i >= 0; i-- {
		if list[i].State == "sealed" {
			if list[i].First < h.stats.EndSeq {
				return false
			}
			if h.stats.Waiting.IsZero() {
				h.stats.Waiting = time.Now()
			}
			return true
		}
	}
	return false
}

// note keeps what a turn ended with, and returns how long to wait for the next.
func (h *host) note(err error, last time.Duration) time.Duration {
	if h.ctx.Err() != nil {
		return 0
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stats.Fenced, h.stats.Forked = errors.Is(err, ErrFenced), errors.Is(err, ErrForked)
	if err == nil {
		h.stats.Waiting = time.Time{}
		return h.every
	}
	h.stats.Failures++
	h.options.Logger.Error("tier", "stream", h.s.Info().Dir, "err", err)
	pause, _ := backoff(2*max(last, h.every), backoffWork)
	return h.every + pause
}
