package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/control"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A held is a Directory's Holder. It reads without a lock, and becomes the writer on demand.
type held struct {
	backend *Directory
	dir     string
	users   int // guarded by backend.mu
	life    context.Context
	end     context.CancelCauseFunc
	codes   Dictionaries

	state   atomic.Pointer[state]
	growing sync.Mutex // serializes changes of state

	writing sync.RWMutex  // held for reading while a writer is in use
	writer  io.Closer     // nil until needed
	closes  atomic.Uint64 // of writer

	checkUnread atomic.Bool // a member may have unread records
}

// A state is immutable. Adding partitions replaces it.
type state struct {
	layout  partition.Layout
	file    os.FileInfo // of a set's layout, from before that was read; may be nil
	members []*member
}

func newHeld(b *Directory, dir string) *held {
	d := &held{backend: b, dir: dir}
	d.life, d.end = context.WithCancelCause(context.Background())
	d.state.Store(&state{})
	return d
}

func (d *held) open(ctx context.Context, o store.OpenOptions) error {
	if err := d.Refresh(ctx); err != nil || !o.Write {
		return err
	}
	return d.openWriter()
}

func (d *held) members() []*member { return d.state.Load().members }

// Layout implements Holder.
func (d *held) Layout() partition.Layout { return d.state.Load().layout }

// Refresh implements Holder.
func (d *held) Refresh(context.Context) (err error) {
	d.growing.Lock()
	defer d.growing.Unlock()
	old := d.state.Load()
	if d.life.Err() != nil || len(old.members) > 0 && old.layout.Partitions == 0 {
		return context.Cause(d.life)
	}
	next := &state{members: slices.Clip(old.members)}
	if len(old.members) > 0 || mayBeSet(d.dir) {
		next.file, _ = os.Stat(filepath.Join(d.dir, partition.SettingsFile)) // reading the file reports the error
		if Unchanged(old.file, next.file) {
			return nil
		}
		if next.layout, err = partition.ReadLayout(d.dir); err != nil {
			return err
		}
	}
	if len(old.members) > 0 && (next.layout.ID != old.layout.ID || next.layout.Partitions < len(old.members)) {
		return fmt.Errorf("%w: %s", stream.ErrStreamChanged, d.dir)
	}
	for i := len(old.members); i < max(1, next.layout.Partitions); i++ {
		dir := d.dir
		if next.layout.Partitions > 0 {
			dir = partition.Dir(dir, i)
		}
		info, err := stream.ReadInfo(dir)
		if err != nil {
			return err
		}
		if err := d.backend.checkTier(dir, info.Tier); err != nil {
			return err
		}
		bucket := d.backend.tiering.Remote(d.life, dir)
		m := &member{d: d, index: i, info: info, bucket: bucket}
		m.owners.Name, m.owners.Log = dir, cmp.Or(d.backend.o.Stream.Logger, slog.New(slog.DiscardHandler))
		next.members = append(next.members, m)
	}
	if next.layout.Partitions == 0 {
		next.layout.ID = next.members[0].info.ID
	}
	d.state.Store(next)
	return nil
}

// ID implements Holder.
func (d *held) ID(index int) [16]byte { return d.members()[index].info.ID }

// Settings implements Holder.
func (d *held) Settings(index int) stream.Info { return d.members()[index].latest() }

// Maintains implements Holder.
func (d *held) Maintains() bool { return d.members()[0].writer.Load() != nil }

// Limit implements Holder. An embedded program has no limits.
func (*held) Limit(s Source) report.Source { return s }

// Acquire implements Holder.
func (d *held) Acquire(_ context.Context, index int, version *schema.Schema, need Need) (Part, error) {
	m := d.members()[index]
	if need != NeedAppend {
		return &heldPart{member: m, version: version}, nil
	}
	if err := d.keepWriter(); err != nil {
		return nil, err
	}
	p, err := m.writing(version)
	if err != nil {
		d.writing.RUnlock()
		return nil, err
	}
	return p, nil
}

// append appends a batch without a number. Lending the partition for it would take longer than the engine does.
func (d *held) append(ctx context.Context, index int, version *schema.Schema, rows []byte,
	o *stream.AppendOptions) (store.Appended, error) {
	if err := d.keepWriter(); err != nil {
		return store.Appended{}, err
	}
	defer d.writing.RUnlock()
	p, err := d.members()[index].writing(version)
	if err != nil {
		return store.Appended{}, err
	}
	return p.dir.DirWriter.Append(ctx, rows, *o)
}

// keepWriter keeps every partition open for writing until the caller calls writing.RUnlock.
func (d *held) keepWriter() error {
	for {
		d.writing.RLock()
		if d.writer != nil {
			if d.checkUnread.Load() {
				d.warnOfUnread()
			}
			return nil
		}
		d.writing.RUnlock()
		if err := d.openWriter(); err != nil {
			return err
		}
	}
}

// openWriter opens every partition for writing.
func (d *held) openWriter() error {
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
	if err == nil && writerOf(0).Info().ID != d.members()[0].info.ID {
		err = fmt.Errorf("%w: %s", stream.ErrStreamChanged, d.dir)
	}
	if err != nil {
		return errors.Join(err, closer.Close())
	}
	d.writer = closer
	for i, l := range d.members() {
		l.writer.Store(writerOf(i))
		dictstore.InferStrings(l.info.Dir)
		d.backend.o.OnRecovery(writerOf(i).Report())
		l.findUnread(writerOf(i).Report().NextSeq)
	}
	return nil
}

func (d *held) lock() (io.Closer, func(int) *stream.Stream, error) {
	if d.Layout().Partitions == 0 {
		s, err := stream.Open(d.dir, d.writerOptions())
		return s, func(int) *stream.Stream { return s }, err
	}
	o := partition.OpenOptions{OpenOptions: d.writerOptions()}
	if d.Layout().Key == "" { // store.Stream routes the records, with the caller's function
		o.KeyFunc = func([]byte) uint64 { return 0 }
	}
	set, err := partition.Open(d.dir, o)
	return set, set.Partition, err
}

// closeWriter gives up the lock. The caller holds writing.
func (d *held) closeWriter() error {
	if d.writer == nil {
		return nil
	}
	err := d.writer.Close()
	d.writer = nil
	d.closes.Add(1)
	for _, l := range d.members() {
		l.writer.Store(nil)
		l.wasRead.Store(false) // its reader lacks the program's own appends
	}
	return err
}

// infos returns the settings of each partition at Open, with the schema of now. After a restore it may be older.
func (d *held) infos(now stream.Info) (infos []stream.Info) {
	for _, l := range d.members() {
		info := l.info
		info.Schema, info.History, info.Meanings = now.Schema, now.History, now.Meanings
		infos = append(infos, info)
	}
	return infos
}

// Dictionary implements Holder.
func (d *held) Dictionary(_ context.Context, load Loader) (*dictionary.Dictionary, error) {
	info, err := d.members()[0].sharedCurrent()
	if err != nil {
		return nil, err
	}
	codes, err := load(&d.codes, d.infos(info))
	for _, m := range d.members() { // the records come from the writers, so their strings must too
		if w := m.writer.Load(); w != nil && disk.Moved(streams.FS(w)) {
			return dictionary.Of(w)
		}
	}
	return codes, err
}

// CodesEpoch implements Holder.
func (d *held) CodesEpoch() (epoch uint64, locked bool) { return d.closes.Load(), true }

// CheckCodes implements Holder. The codes hold as long as the writer's lock.
func (*held) CheckCodes(*codeguard.Guard) error { return nil }

// Intern implements Holder.
func (d *held) Intern(_ context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	if len(entries) == 0 && d.Settings(0).Durability != stream.Replicated {
		return []uint64{}, d.declare(field)
	}
	if err := d.keepWriter(); err != nil {
		return nil, err
	}
	defer d.writing.RUnlock()
	var writers []*stream.Stream
	for _, m := range d.members() {
		writers = append(writers, m.writer.Load())
	}
	return d.codes.Intern(writers, d.infos(d.Settings(0)), field, entries)
}

// declare lists a string field without becoming the writer: a consumer that starts first must not shut that one out.
func (d *held) declare(field string) error {
	d.writing.Lock()
	defer d.writing.Unlock()
	for _, m := range d.members() {
		info, err := m.current()
		if err != nil {
			return err
		}
		fsys, unlock := disk.OS(), func() error { return nil }
		if w := m.writer.Load(); w != nil {
			fsys = streams.FS(w)
		} else {
			lock, err := disk.LockStream(disk.Briefly(), info.Dir)
			if err != nil {
				return err
			}
			unlock = lock.Close
		}
		err = declare(fsys, info, field)
		if err := errors.Join(err, unlock()); err != nil {
			return err
		}
	}
	return nil
}

// AlterSchema implements Holder.
func (d *held) AlterSchema(ctx context.Context, driver *Driver, c stream.Change) (store.Config, error) {
	if err := d.Refresh(ctx); err != nil {
		return store.Config{}, err
	}
	for i, m := range d.members() { // no partition may get a change while the writer of another cannot be reached
		if err := m.maintain(ctx, func(*control.Stream) error { return nil }); err != nil {
			return store.Config{}, fmt.Errorf("partition %d: %w", i, err)
		}
	}
	if err := driver.AlterSet(ctx, d.dir, c); err != nil {
		return store.Config{}, err
	}
	info, err := d.members()[0].current()
	return store.ConfigOf(info), err
}

// Grow implements Holder. The next append opens the writer again.
func (d *held) Grow(ctx context.Context, driver *Driver, partitions int) error {
	return driver.GrowSet(ctx, d.dir, d.backend.o.Evidence, func(o partition.GrowOptions) error {
		d.writing.Lock()
		defer d.writing.Unlock()
		if err := cmp.Or(d.Refresh(ctx), d.closeWriter()); err != nil {
			return err
		}
		return partition.GrowWith(d.dir, partitions, o)
	})
}

// Close implements Holder.
func (d *held) Close() error {
	d.backend.mu.Lock()
	defer d.backend.mu.Unlock()
	return d.backend.release(d)
}

// shut releases everything. Later calls fail with cause.
func (d *held) shut(cause error) error {
	d.end(cause)
	d.writing.Lock()
	defer d.writing.Unlock()
	errs := []error{d.closeWriter()}
	for _, l := range d.members() {
		errs = append(errs, l.close())
	}
	return errors.Join(errs...)
}
