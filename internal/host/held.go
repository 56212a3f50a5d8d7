package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// A driver is an open stream or set. It reads without a lock, and becomes the writer on demand.
type driver struct {
	store.Extension
	backend *Backend
	dir     string
	users   int // guarded by backend.mu
	life    context.Context
	end     context.CancelCauseFunc
	codes   Dictionaries

	state   atomic.Pointer[state]
	growing sync.Mutex // serializes changes of state

	writing sync.RWMutex // held for reading while a writer is in use
	writer  io.Closer    // nil until needed
}

// A state is immutable. Adding partitions replaces it.
type state struct {
	layout partition.Layout
	logs   []*log
}

func newDriver(b *Backend, dir string) *driver {
	d := &driver{backend: b, dir: dir}
	d.life, d.end = context.WithCancelCause(context.Background())
	d.state.Store(&state{})
	return d
}

func (d *driver) open(ctx context.Context, o store.OpenOptions) error {
	if err := d.Refresh(ctx); err != nil || !o.Write {
		return err
	}
	return d.withWriter(func() error { return nil })
}

func (d *driver) logs() []*log { return d.state.Load().logs }

// Layout implements store.Driver.
func (d *driver) Layout() partition.Layout { return d.state.Load().layout }

// Refresh implements store.Driver.
func (d *driver) Refresh(context.Context) (err error) {
	d.growing.Lock()
	defer d.growing.Unlock()
	old := d.state.Load()
	if d.life.Err() != nil || len(old.logs) > 0 && old.layout.Partitions == 0 {
		return context.Cause(d.life)
	}
	next := &state{logs: slices.Clip(old.logs)}
	if len(old.logs) > 0 || mayBeSet(d.dir) {
		if next.layout, err = partition.ReadLayout(d.dir); err != nil {
			return err
		}
	}
	if len(old.logs) > 0 && (next.layout.ID != old.layout.ID || next.layout.Partitions < len(old.logs)) {
		return fmt.Errorf("%w: %s", stream.ErrStreamChanged, d.dir)
	}
	for i := len(old.logs); i < max(1, next.layout.Partitions); i++ {
		dir := d.dir
		if next.layout.Partitions > 0 {
			dir = partition.Dir(dir, i)
		}
		info, err := stream.ReadInfo(dir)
		if err != nil {
			return err
		}
		bucket := tier.NewRemote(d.life, dir, tier.Options{})
		next.logs = append(next.logs, &log{d: d, index: i, info: info, bucket: bucket})
	}
	if next.layout.Partitions == 0 {
		next.layout.ID = next.logs[0].info.ID
	}
	d.state.Store(next)
	return nil
}

// withWriter calls f while every partition is open for writing.
func (d *driver) withWriter(f func() error) error {
	d.writing.RLock()
	if d.writer != nil {
		defer d.writing.RUnlock()
		return f()
	}
	d.writing.RUnlock()
	if err := d.openWriter(); err != nil {
		return err
	}
	return d.withWriter(f)
}

func (d *driver) openWriter() error {
	d.writing.Lock()
	defer d.writing.Unlock()
	if d.life.Err() != nil || d.writer != nil {
		return context.Cause(d.life)
	}
	closer, writerOf, err := d.lock()
	if err != nil {
		return err
	}
	err = d.Refresh(d.life) // under the lock, the layout cannot change
	if err == nil && writerOf(0).Info().ID != d.logs()[0].info.ID {
		err = fmt.Errorf("%w: %s", stream.ErrStreamChanged, d.dir)
	}
	if err != nil {
		return errors.Join(err, closer.Close())
	}
	d.writer = closer
	for i, l := range d.logs() {
		l.writer.Store(writerOf(i))
		d.backend.o.OnRecovery(writerOf(i).Report())
	}
	return nil
}

func (d *driver) lock() (io.Closer, func(int) *stream.Stream, error) {
	if d.Layout().Partitions == 0 {
		s, err := stream.Open(d.dir, d.backend.o.Stream)
		return s, func(int) *stream.Stream { return s }, err
	}
	o := partition.OpenOptions{OpenOptions: d.backend.o.Stream}
	if d.Layout().Key == "" { // store.Stream routes the records, with the caller's function
		o.KeyFunc = func([]byte) uint64 { return 0 }
	}
	set, err := partition.Open(d.dir, o)
	return set, set.Partition, err
}

// closeWriter gives up the lock. The caller holds writing.
func (d *driver) closeWriter() error {
	if d.writer == nil {
		return nil
	}
	err := d.writer.Close()
	d.writer = nil
	for _, l := range d.logs() {
		l.writer.Store(nil)
	}
	return err
}

// infos returns the settings of each partition at Open, with the schema versions h.
func (d *driver) infos(h *schema.History) (infos []stream.Info) {
	for _, l := range d.logs() {
		info := l.info
		info.History = h
		infos = append(infos, info)
	}
	return infos
}

// Intern implements store.Driver.
func (d *driver) Intern(_ context.Context, field string, entries []dictionary.Entry) (codes []uint64, err error) {
	err = d.withWriter(func() (err error) {
		codes, err = d.codes.Intern(d.infos(d.logs()[0].latest().History), field, entries)
		return err
	})
	return codes, err
}

// grow adds partitions. The next append opens the writer again.
func (d *driver) grow(ctx context.Context, partitions int, o partition.GrowOptions) error {
	d.writing.Lock()
	defer d.writing.Unlock()
	if err := cmp.Or(d.Refresh(ctx), d.closeWriter()); err != nil {
		return err
	}
	return partition.GrowWith(d.dir, partitions, o)
}

// Close implements store.Driver.
func (d *driver) Close() error {
	d.backend.mu.Lock()
	defer d.backend.mu.Unlock()
	return d.backend.release(d)
}

// shut releases everything. Later calls fail with cause.
func (d *driver) shut(cause error) error {
	d.end(cause)
	d.writing.Lock()
	defer d.writing.Unlock()
	errs := []error{d.closeWriter()}
	for _, l := range d.logs() {
		errs = append(errs, l.close())
	}
	return errors.Join(errs...)
}
