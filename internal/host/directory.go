package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"example.com/ledger/control"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Options configure a Directory.
type Options struct {
	// Stream configures writers. Control defaults to control.Serve, and Tier to Tiering.Serve.
	Stream stream.OpenOptions
	// Evidence has the keys and anchors for streams with tamper evidence. Set it with Sign.
	Evidence evidence.Options
	// OnRecovery, if not nil, is called whenever a partition has been opened for writing.
	OnRecovery func(stream.OpenReport)
	// OnNote receives warnings. If it is nil, they go to slog's default logger.
	OnNote func(string)
}

// Sign sets Evidence. With a key, Stream.Evidence defaults to evidence.Serve. New does not do that, so that only
// programs that sign link the cryptography.
func (o *Options) Sign(e evidence.Options) error {
	o.Evidence = e
	if o.Stream.Evidence == nil && len(e.Keys) > 0 {
		o.Stream.Evidence = evidence.Serve(e)
	}
	return e.Validate()
}

// A Directory is the store.Backend of an embedded program. All users of a name share one writer.
type Directory struct {
	store.Extension
	root    string
	tiering Tiering
	o       Options

	observers atomic.Pointer[[]syncObserver] // replaced under mu

	mu   sync.Mutex
	open map[string]*held // nil after Close
}

// New returns the streams below root, which need not exist yet.
func New(root string, t Tiering, o Options) *Directory {
	if o.Stream.Control == nil {
		o.Stream.Control = control.Serve
	}
	if o.Stream.Logger == nil && o.Stream.OnEvent == nil {
		o.Stream.OnEvent = LoggingDrops(slog.Default(), nil)
	}
	if o.Stream.Logger == nil {
		o.Stream.Logger = FailureLog(toDefaultLog)
	}
	if o.Stream.Tier == nil {
		o.Stream.Tier = t.Serve(o.Stream.Logger)
	}
	o.Stream.Carrier = Carrier{Remote: t.Remote}
	if o.OnRecovery == nil {
		o.OnRecovery = func(stream.OpenReport) {}
	}
	return &Directory{root: root, tiering: t, o: o, open: map[string]*held{}}
}

// dir returns a stream's directory. With an empty root, a name is any path.
func (b *Directory) dir(name string) (string, error) {
	switch {
	case b.open == nil:
		return "", stream.ErrClosed
	case b.root == "" && name != "":
		return name, nil // a path means what the system says, in any case; Create checks the spelling
	}
	if err := metafile.CheckName(name); err != nil {
		return "", fmt.Errorf("%w: %w", stream.ErrName, err)
	}
	dir := filepath.Join(b.root, name)
	return dir, checkSpelling(dir)
}

// checkSpelling returns stream.ErrName if dir leads to a stream or set with another name.
func checkSpelling(dir string) error {
	if err := disk.CheckSpelling(disk.OS(), filepath.Clean(dir)); err != nil {
		return fmt.Errorf("%w: %w", stream.ErrName, err)
	}
	return nil
}

func exists(path ...string) bool {
	_, err := os.Lstat(filepath.Join(path...))
	return err == nil
}

// mayBeSet reports whether dir holds partitions. It is also true if the system cannot tell and there is no stream,
// so that the caller meets the system's error and does not report a missing stream.
func mayBeSet(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, partition.SettingsFile))
	unknown := disk.Unanswered(err)
	return err == nil || unknown && !exists(dir, metafile.StreamFile)
}

// Split implements store.Backend.
func (b *Directory) Split(name string) (string, int, bool) {
	if exists(b.root, name) {
		return name, 0, false
	}
	return partition.SplitName(name)
}

// List implements store.Backend.
func (b *Directory) List(context.Context) ([]string, error) {
	entries, err := os.ReadDir(cmp.Or(b.root, "."))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	names := []string{}
	for _, e := range entries {
		if name := e.Name(); metafile.CheckName(name) == nil &&
			(exists(b.root, name, metafile.StreamFile) || exists(b.root, name, partition.SettingsFile)) {
			names = append(names, name)
		}
	}
	return names, nil
}

// Create implements store.Backend.
func (b *Directory) Create(_ context.Context, name string, c store.Config) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	dir, err := b.dir(name)
	if err != nil {
		return err
	}
	return Create(dir, c)
}

// Create makes a stream or a set in dir, and leaves it closed. The stream is visible before its lock is free, so the
// lock is a brief one: a writer that starts meanwhile waits, and does not take the creator for another writer.
func Create(dir string, c store.Config) error {
	if err := create(dir, c); err != nil || c.Retention.IsZero() {
		return err
	}
	return beginState(dir)
}

func create(dir string, c store.Config) (err error) {
	if err := checkSpelling(dir); err != nil {
		return err
	}
	switch set, _, _ := partition.SplitName(dir); {
	case exists(set, partition.SettingsFile):
		err = fmt.Errorf("%w: %s holds partitions", stream.ErrExists, set)
	case c.Partitions != 0:
		o := partition.Options{Options: c.StreamOptions(), Partitions: c.Partitions, Key: c.Key}
		err = partition.CreateClosed(dir, o)
	default:
		var created *stream.Stream
		o := c.StreamOptions()
		o.FS = disk.Briefly()
		created, err = stream.Create(dir, o)
		if err == nil {
			return created.Close()
		}
	}
	if errors.Is(err, stream.ErrLocked) && exists(dir, metafile.StreamFile) {
		return fmt.Errorf("%w: %w", stream.ErrExists, err)
	}
	return err
}

// Open implements store.Backend.
func (b *Directory) Open(ctx context.Context, name string, o store.OpenOptions) (store.Driver, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	dir, err := b.dir(name)
	if err != nil {
		return nil, err
	}
	d := b.open[dir]
	if d == nil {
		d = newHeld(b, dir)
		b.open[dir] = d
	}
	d.users++
	if err := d.open(ctx, o); err != nil {
		return nil, cmp.Or(err, b.release(d))
	}
	return NewDriver(d, b.tiering), nil
}

// release ends one use of a stream. The caller holds mu.
func (b *Directory) release(d *held) error {
	if d.users--; d.users > 0 || b.open[d.dir] != d {
		return nil
	}
	delete(b.open, d.dir)
	return d.shut(stream.ErrClosed)
}

// Remove implements store.Backend. Handles that are still open fail with stream.ErrNotFound.
func (b *Directory) Remove(ctx context.Context, name string) error {
	b.mu.Lock()
	dir, err := b.dir(name)
	b.mu.Unlock() // it must not be held while the bucket is told
	if err != nil {
		return err
	}
	warn := func(err error) { b.Warn(fmt.Sprintf("%s: %v", name, err)) }
	return RemoveRecorded(ctx, b.tiering, dir, func() error { return b.remove(dir) }, warn)
}

func (b *Directory) remove(dir string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if d := b.open[dir]; d != nil {
		delete(b.open, dir)
		_ = d.shut(fmt.Errorf("%w: %s was removed", stream.ErrNotFound, dir)) // its records go anyway
	}
	return Remove(dir)
}

// Remove deletes the stream or set in dir. If dir is a symbolic link, the link goes with it.
func Remove(dir string) error {
	remove := stream.Remove
	if exists(dir, partition.SettingsFile) {
		remove = partition.Remove
	} else if !exists(dir, metafile.StreamFile) && !exists(dir, metafile.Removed) {
		return fmt.Errorf("%w: no stream in %s", stream.ErrNotFound, dir)
	}
	if err := backup.CheckRemovalKeepsStreams(dir); err != nil {
		return err
	}
	target, err := filepath.EvalSymlinks(dir)
	if err == nil {
		target, err = filepath.Abs(target)
	}
	link, lerr := os.Lstat(dir)
	isLink := lerr == nil && link.Mode()&fs.ModeSymlink != 0
	if isLink { // a backup looks for the record beside the link
		finish := backup.Removing(dir)
		defer finish()
	}
	if err == nil {
		err = remove(target)
	}
	if err == nil && isLink && !exists(target) {
		return os.Remove(dir)
	}
	return err
}

// Close implements store.Backend.
func (b *Directory) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	var errs []error
	for _, d := range b.open {
		errs = append(errs, d.shut(stream.ErrClosed))
	}
	b.open = nil
	return errors.Join(errs...)
}

// Location returns the argument by which ledgerctl finds a stream.
func (b *Directory) Location(name string) string { return filepath.Join(b.root, name) }

// Warn passes on a warning of package store.
func (b *Directory) Warn(text string) {
	if b.o.OnNote == nil {
		slog.Warn("ledger: " + text)
		return
	}
	b.o.OnNote(text)
}

// LoggingDrops returns a hook that logs each drop, and passes all events on to next unless that is nil.
func LoggingDrops(log *slog.Logger, next func(stream.Event)) func(stream.Event) {
	return func(e stream.Event) {
		if e.Kind == stream.EventRetained && e.Err == nil {
			log.Info("ledger: retained", "dir", e.Dir, "from", e.From, "to", e.To, "records", e.Records, "rule", e.Rule)
		}
		if next != nil {
			next(e)
		}
	}
}

// RemoveRecorded calls remove for the stream or set in dir, and tells its bucket first, so that a kill cannot lose the
// record. A bucket that cannot be told holds up no removal: warn gets that error.
func RemoveRecorded(ctx context.Context, t Tiering, dir string, remove func() error, warn func(error)) error {
	ctx = context.WithoutCancel(ctx) // the stream goes, even if the caller has
	record := t.Removing(dir)
	unrecorded := record(ctx)
	if err := remove(); err != nil {
		if recorded := t.Spared(ctx, dir); recorded != nil && unrecorded == nil {
			warn(recorded)
		}
		return err
	}
	if unrecorded == nil {
		unrecorded = record(ctx) // a last upload of its writer would void the first record
	}
	if unrecorded != nil {
		warn(unrecorded)
	}
	return nil
}
