package host

import (
	"cmp"
	"context"
	"errors"
	"os"

	"example.com/ledger/control"
	"example.com/ledger/internal/disk"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/verify"
)

// Describe implements store.Log.
func (l *log) Describe(ctx context.Context) (store.Description, error) {
	v, err := l.view()
	if err != nil {
		return store.Description{}, err
	}
	d, err := Describe(ctx, v)
	if l.writer.Load() != nil {
		d.Counters, d.Writer = true, os.Getpid()
	} else if stats, pid, err := control.Writer(ctx, l.info.Dir); err == nil {
		d.Counters, d.Writer, d.Stats.SinceOpen = true, pid, stats.SinceOpen
	} else {
		d.Writer, _ = disk.Holder(l.info.Dir)
	}
	return d, err
}

// Segments implements store.Log.
func (l *log) Segments(ctx context.Context) ([]stream.SegmentInfo, error) {
	v, err := l.view()
	if err != nil {
		return nil, err
	}
	return Segments(For(ctx, v))
}

// Imports implements store.Log.
func (l *log) Imports(context.Context) ([]byte, error) { return Imports(l.info.Dir) }

// Verify implements store.Log.
func (l *log) Verify(ctx context.Context, progress func(done, total int64)) (*verify.Report, error) {
	if _, err := l.current(); err != nil && !errors.Is(err, stream.ErrCorrupt) {
		return nil, err
	}
	return verify.StreamProgress(ctx, l.info.Dir, progress)
}

// maintain calls f with this process's writer, another process's, or one that it opens for the call.
func (l *log) maintain(ctx context.Context, f func(*control.Stream) error) error {
	l.d.writing.RLock()
	if w := l.writer.Load(); w != nil {
		defer l.d.writing.RUnlock()
		return f(control.Local(For(ctx, w)))
	}
	l.d.writing.RUnlock()
	l.d.writing.Lock()
	defer l.d.writing.Unlock()
	if w := l.writer.Load(); w != nil {
		return f(control.Local(For(ctx, w)))
	}
	if _, err := l.current(); err != nil {
		return err
	}
	o := stream.OpenOptions{Tier: tier.Attend(tier.Options{})}
	if own := l.d.backend.o.Stream; own.Evidence != nil {
		o.Evidence, o.OnEvent = own.Evidence, own.OnEvent
	}
	s, err := control.Open(ctx, l.info.Dir, o)
	if err != nil {
		return err
	}
	if w := s.Here(); w != nil {
		l.d.backend.o.OnRecovery(w.Report())
	}
	return cmp.Or(f(s), s.Close())
}

// Seal implements store.Log.
func (l *log) Seal(ctx context.Context) (from, to stream.Seq, err error) {
	err = l.maintain(ctx, func(s *control.Stream) (err error) {
		from, to, err = s.Seal()
		return err
	})
	return from, to, err
}

// Retain implements store.Log. A dry run takes no lock.
func (l *log) Retain(ctx context.Context, p retention.Policy, dryRun bool) (dropped []retention.Dropped, err error) {
	if dryRun && l.writer.Load() == nil {
		v, err := l.view()
		if err != nil {
			return nil, err
		}
		return DryRun(ctx, For(ctx, v), p)
	}
	err = l.maintain(ctx, func(s *control.Stream) (err error) {
		dropped, err = s.Retain(p, dryRun)
		return err
	})
	return dropped, err
}

// Alter implements store.Log.
func (l *log) Alter(ctx context.Context, c stream.Change) (store.Config, error) {
	if c.Schema != nil {
		if err := refusePartition(l.info.Dir); err != nil {
			return store.Config{}, err
		}
	}
	return l.alter(ctx, c)
}

func (l *log) alter(ctx context.Context, c stream.Change) (config store.Config, err error) {
	err = l.maintain(ctx, func(s *control.Stream) error {
		info, err := s.Alter(c)
		config = store.ConfigOf(info)
		return err
	})
	return config, err
}
