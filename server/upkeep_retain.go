package server

import (
	"context"
	"errors"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/host"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// The least times between two tries to open a stream for upkeep.
const (
	briefRetryLocked = 2 * time.Second // after another writer had it
	briefRetry       = time.Minute     // after a failure, or a recovery that may have left work undone
)

// openAndClose recovers a stream, and applies its policy unless it has a bucket: opening does both.
func (u *upkeep) openAndClose(k *upkept, recovering bool) {
	err := u.r.withBriefWriter(k.name, nil, func(s *stream.Stream) error {
		if info := s.Info(); info.Tier == "" { // again, to learn of a failure
			_, err := s.Retain(info.Retention, false)
			stats, _ := s.Stats() // its counters need no file
			k.stateErrors.Add(stats.StateErrors)
			return err
		}
		return nil
	})
	switch {
	case errors.Is(err, stream.ErrLocked), errors.Is(err, stream.ErrNotFound):
		k.retry = time.Now().Add(briefRetryLocked)
	case err != nil:
		u.r.log.Error("retention or recovery failed and will be retried", "stream", k.name, "err", err)
		k.retry = time.Now().Add(briefRetry)
	case recovering:
		k.retry = time.Now().Add(briefRetry)
	}
}

// dropTiered applies the policy of a stream that has a bucket. For a closed stream it asks the bucket
// first, so that the writer's lock is not held during a request.
func (u *upkeep) dropTiered(name string, w *uploader) {
	_ = w.Drop(w.ctx, func(t *tier.Tier) (dropped []retention.Dropped, err error) { // it logs and counts failures
		if s := u.r.writer(name); s != nil {
			return s.Retain(s.Info().Retention, false)
		}
		plan, err := planUnlessLocked(u.r.dir(name))
		if err != nil || len(plan) == 0 {
			return nil, err
		}
		sure, err := t.Confirm(w.ctx, plan)
		if err != nil || len(sure) == 0 {
			return nil, err
		}
		err = u.r.withBriefWriter(name, confirmed(sure).attach, func(s *stream.Stream) (err error) {
			if info := s.Info(); w.Serves(info) { // or else another bucket would have to confirm
				dropped, err = s.Retain(info.Retention, false)
			}
			return err
		})
		return dropped, err
	})
}

// planUnlessLocked returns what the standing policy would drop. If another process writes the stream it
// returns stream.ErrLocked, which saves the requests for a drop that cannot be made.
func planUnlessLocked(dir string) ([]retention.Dropped, error) {
	lock, err := disk.Briefly().Lock(dir)
	if err != nil {
		return nil, err
	}
	_ = lock.Close() // nothing was written through it
	r, err := stream.OpenReader(dir)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return host.PlanRetention(r, r.Info().Retention, time.Now())
}

// confirmed is a stream.Tier that confirms segments that were found in the bucket just before.
type confirmed []retention.Dropped

func (c confirmed) attach(*stream.Stream, stream.Tier) (stream.Tier, error) { return c, nil }

func (c confirmed) Confirm(_ context.Context, chosen []retention.Dropped) (sure []retention.Dropped, err error) {
	there := make(map[retention.Segment]bool, len(c))
	for _, d := range c {
		there[d.Segment] = true
	}
	for _, d := range chosen {
		if there[d.Segment] {
			sure = append(sure, d)
		}
	}
	return sure, nil
}

func (confirmed) View(context.Context, stream.Seq) (stream.RemoteView, error) {
	return nil, stream.ErrTiered
}
func (confirmed) Stats() stream.TierStats { return stream.TierStats{} }
func (confirmed) Close() error            { return nil }

// withBriefWriter opens a closed stream, calls f and closes it. The registry's users wait meanwhile, and so do
// other processes on Linux. It returns stream.ErrLocked at once if the stream is open, here or elsewhere.
func (r *Registry) withBriefWriter(name string, withTier func(*stream.Stream, stream.Tier) (stream.Tier, error),
	f func(*stream.Stream) error) error {
	e := &entry{name: name, closing: true, ready: make(chan struct{}), gone: make(chan struct{})}
	close(e.ready)
	set, _, _ := partition.SplitName(name)
	r.mu.Lock()
	if r.closed || r.entries[name] != nil || r.gates[set] != nil {
		r.mu.Unlock()
		return stream.ErrLocked
	}
	r.entries[name] = e
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.forget(e)
	}()
	o := r.o.Stream
	o.Control, o.Tier = nil, withTier
	o.FS = disk.Briefly()
	s, err := stream.Open(r.dir(name), o)
	if err != nil {
		return err
	}
	return errors.Join(f(s), s.Close())
}

// addStateErrors adds to the figures of closed streams how often their state could not be carried forward.
func (u *upkeep) addStateErrors(closed map[string]Figures) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for name, f := range closed {
		if k := u.streams[name]; k != nil {
			f.stats.StateErrors = k.stateErrors.Load()
			closed[name] = f
		}
	}
}
