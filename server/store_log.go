package server

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/control"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/wireconsumer"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
	"example.com/ledger/wire"
)

// A log is one partition or plain stream of a driver.
type log struct {
	store.Extension
	d    *driver
	name string
	info stream.Info // when it was opened
}

// with checks a role and calls f with the stream, a second time if the registry had just closed it.
func (l *log) with(ctx context.Context, role Role, f func(*Handle) error) error {
	for retried := false; ; retried = true {
		if err := l.d.who.Check(role, l.name); err != nil {
			return err
		}
		h, err := l.d.r.acquireIn(ctx, l.name, l.info.ID, l.d.schema)
		if err != nil {
			return err
		}
		err = f(h)
		if h.Release(); retried || !errors.Is(err, stream.ErrClosed) {
			return err
		}
	}
}

// fetch is with for a function that has a result.
func fetch[T any](ctx context.Context, l *log, role Role, f func(*Handle) (T, error)) (result T, err error) {
	err = l.with(ctx, role, func(h *Handle) (err error) {
		result, err = f(h)
		return err
	})
	return result, err
}

// ID implements store.Log.
func (l *log) ID() [16]byte { return l.info.ID }

// Source implements store.Log.
func (l *log) Source() report.Source { return source{l.d, l} }

// BatchMax implements store.Log.
func (l *log) BatchMax() int { return 2 * l.info.Capacity }

// Describe implements store.Log.
func (l *log) Describe(ctx context.Context) (store.Description, error) {
	return fetch(ctx, l, RoleRead, func(h *Handle) (store.Description, error) {
		d, err := host.Describe(ctx, h.during(ctx))
		first := d.Config.FirstSeq
		d.Config = store.ConfigOf(h.Settings())
		d.Config.FirstSeq = first
		_, d.Counters = h.View.(*stream.Stream)
		return d, err
	})
}

// Segments implements store.Log.
func (l *log) Segments(ctx context.Context) ([]stream.SegmentInfo, error) {
	return fetch(ctx, l, RoleRead, func(h *Handle) ([]stream.SegmentInfo, error) {
		return host.Segments(h.during(ctx))
	})
}

// Imports implements store.Log. The history has no records, and an import needs it to recognize a file,
// so the append role is enough if the stream was opened for writing.
func (l *log) Imports(ctx context.Context) ([]byte, error) {
	role := RoleRead
	if l.d.write {
		role |= RoleAppend
	}
	return fetch(ctx, l, role, func(h *Handle) ([]byte, error) { return host.Imports(h.Dir()) })
}

// Append implements store.Log.
func (l *log) Append(ctx context.Context, rows []byte, o stream.AppendOptions) (store.Appended, error) {
	return fetch(ctx, l, RoleAppend, func(h *Handle) (a store.Appended, err error) {
		before := h.Cursors().Appended
		a.First, a.End, err = h.Append(ctx, rows, o)
		a.Repeated = err == nil && a.First < before
		return a, err
	})
}

// Sync implements store.Log. What a cluster has acknowledged is already durable.
func (l *log) Sync(ctx context.Context) error {
	return l.with(ctx, RoleAppend, func(h *Handle) error {
		if w, err := h.Writer(); err == nil {
			return w.Sync()
		}
		return h.Writable()
	})
}

// Producer implements store.Log.
func (l *log) Producer(ctx context.Context, id stream.ProducerID) (uint64, error) {
	return fetch(ctx, l, RoleAppend, func(h *Handle) (uint64, error) {
		if l.d.r.o.Node != nil {
			return h.newestInCluster(ctx, id)
		}
		w, err := h.Writer()
		if err != nil {
			return 0, err
		}
		return host.NewestBatch(ctx, w, id)
	})
}

// ErrVerifying means that another verification is running. A server runs one at a time.
var ErrVerifying = errors.New("another verification is running; retry when it finishes")

// Verify implements store.Log.
func (l *log) Verify(ctx context.Context, progress func(done, total int64)) (*verify.Report, error) {
	return fetch(ctx, l, RoleAdmin, func(h *Handle) (*verify.Report, error) {
		if !l.d.r.verifying.TryLock() {
			return nil, ErrVerifying
		}
		defer l.d.r.verifying.Unlock()
		r, err := verify.StreamProgress(ctx, h.Dir(), progress)
		if err == nil {
			r.Dir = l.name
		}
		return r, err
	})
}

// A maintainer changes one stream: a *control.Stream, or the cluster.
type maintainer interface {
	Seal() (from, to stream.Seq, err error)
	Retain(p retention.Policy, dryRun bool) ([]retention.Dropped, error)
	Compact(ctx context.Context) (stream.CompactReport, error)
	Alter(c stream.Change) (stream.Info, error)
}

func (l *log) maintain(ctx context.Context, f func(maintainer) error) error {
	if err := l.d.mayManage(l.d.name); err != nil {
		return err
	}
	return l.with(ctx, RoleAdmin, func(h *Handle) error {
		if w, err := h.Writer(); err == nil {
			return f(control.Local(host.For(ctx, w.As(l.d.who.Name()))))
		}
		ctx, cancel := context.WithTimeout(l.d.attributed(ctx), replicateTimeout)
		defer cancel()
		return fromCluster(f(replicatedStream{ctx, l.d.r.o.Node, h}))
	})
}

// Seal implements store.Log.
func (l *log) Seal(ctx context.Context) (from, to stream.Seq, err error) {
	err = l.maintain(ctx, func(m maintainer) (err error) {
		from, to, err = m.Seal()
		return err
	})
	return from, to, err
}

// Retain implements store.Log. A dry run needs only the read role.
func (l *log) Retain(ctx context.Context, p retention.Policy, dryRun bool) (dropped []retention.Dropped, err error) {
	if dryRun && l.d.mayManage(l.d.name) != nil {
		return fetch(ctx, l, RoleRead, func(h *Handle) ([]retention.Dropped, error) {
			return host.DryRun(ctx, h.during(ctx), p)
		})
	}
	err = l.maintain(ctx, func(m maintainer) (err error) {
		dropped, err = m.Retain(p, dryRun)
		return err
	})
	return dropped, err
}

// A tier names paths and hosts that the server would use with its own credentials.
var errClientTier = fmt.Errorf("%w: a client cannot set a tier: run ledgerctl tier set on the server", stream.ErrOption)

// Alter implements store.Log.
func (l *log) Alter(ctx context.Context, c stream.Change) (config store.Config, err error) {
	err = l.maintain(ctx, func(m maintainer) error {
		if c.Tier != nil {
			return errClientTier
		}
		info, err := m.Alter(c)
		config = store.ConfigOf(info)
		return err
	})
	return config, err
}

// Consumer implements store.Log.
func (l *log) Consumer(name string) store.Consumer {
	return wireconsumer.New(l.info.ID, name, func(ctx context.Context, m *wire.Commit) (wire.End, error) {
		return fetch(ctx, l, RoleRead, func(h *Handle) (wire.End, error) { return h.Consumer(ctx, l.d.who, m) })
	})
}
