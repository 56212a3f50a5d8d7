package server

import (
	"context"
	"fmt"
	"os"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// standalone is the mode of a server without a cluster, which writes its root directory or only reads it.
type standalone struct{ r *Registry }

func (standalone) writer(h *Handle) host.Writer {
	w, err := h.Writer()
	if err != nil {
		return nil
	}
	return &host.DirWriter{Stream: w, Layout: h.entry.layout, Index: h.entry.index, Owners: &h.entry.owners}
}

func (a standalone) create(_ context.Context, name string, c store.Config) error {
	a.r.creating.Lock()
	defer a.r.creating.Unlock()
	return host.Create(a.r.dir(name), c)
}

func (a standalone) remove(ctx context.Context, name string) error {
	if info, err := os.Lstat(a.r.dir(name)); err != nil || !info.IsDir() { // links are not served
		return fmt.Errorf("%w: no stream %s", stream.ErrNotFound, name)
	}
	dir := a.r.dir(name)
	warn := func(err error) { a.r.log.Warn("tier", "stream", name, "err", err) }
	return a.r.exclusively(name, func() error {
		return host.RemoveRecorded(ctx, tiering.Buckets{}, dir, func() error { return host.Remove(dir) }, warn)
	})
}

func (a standalone) intern(ctx context.Context, s *served, field string,
	entries []dictionary.Entry) (codes []uint64, err error) {
	family := a.r.family(s.name)
	family.changing.Lock()
	defer family.changing.Unlock()
	err = s.withFiles(ctx, func(infos []stream.Info, writers []*stream.Stream) (err error) {
		if len(writers) < len(infos) {
			return ErrReadOnly
		}
		codes, err = family.codes.Intern(writers, infos, field, entries)
		return err
	})
	return codes, err
}

func (a standalone) grow(ctx context.Context, s *served, d *host.Driver, partitions int) error {
	dir := a.r.dir(s.name)
	return d.GrowSet(ctx, dir, a.r.o.Evidence, func(o partition.GrowOptions) error {
		return a.r.exclusively(s.name, func() error { return partition.GrowWith(dir, partitions, o) })
	})
}

func (a standalone) alterSchema(ctx context.Context, s *served, d *host.Driver, c stream.Change) error {
	family := a.r.family(s.name)
	family.changing.Lock() // no partition is added meanwhile
	defer family.changing.Unlock()
	if err := s.Refresh(ctx); err != nil {
		return err
	}
	return d.AlterSet(ctx, a.r.dir(s.name), c)
}

func (standalone) manage(context.Context, protocol.Change) error {
	return fmt.Errorf("%w: this server is not a cluster node", stream.ErrOption)
}

func (standalone) await(ctx context.Context, h *Handle, from stream.Seq) error {
	return awaitTail(ctx, h.Tail(ctx, from))
}

// The root directory is the only copy, so it is never behind and lacks nothing.

func (standalone) recheck(_ string, negative error) error                { return negative }
func (standalone) list(names func() ([]string, error)) ([]string, error) { return names() }
func (standalone) fresh(context.Context, time.Duration) error            { return nil }
func (standalone) staleness() (time.Duration, bool)                      { return 0, false }
func (standalone) serves(string) error                                   { return nil }
func (standalone) elsewhere(err error) error                             { return err }
func (standalone) readFailure(err error) error                           { return err }
func (standalone) showConsumers()                                        {}
func (standalone) completeSettings(string, *stream.Info)                 {}
func (standalone) completeStats(*Handle, *stream.Stats)                  {}
func (standalone) status() *protocol.Cluster                             { return nil }
func (standalone) ready(context.Context) error                           { return nil }
func (standalone) leads(context.Context) error                           { return nil }

func (standalone) whileFresh(ctx context.Context, _ *time.Duration, f func(context.Context) error) error {
	return f(ctx)
}

func (standalone) checkKeeping(context.Context) error { return nil }
