package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"example.com/ledger/control"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A Carrier is the stream.Carrier of every writer that a program, a server or ledgerctl opens. A checkpoint may cover a
// set and a second stream, whose writers can be in other processes. So the Carrier reads all of them as a reader does.
type Carrier struct {
	// Remote is Tiering.Remote. If it is nil, the Carrier reads only the disk.
	Remote func(ctx context.Context, dir string) Remote
}

// placeOf returns the directory of the stream or the set to which a writer belongs.
func placeOf(info stream.Info) (string, error) {
	dir, err := filepath.Abs(info.Dir)
	if parent := filepath.Dir(dir); exists(parent, partition.SettingsFile) {
		dir = parent
	}
	return dir, err
}

// Begins implements stream.Carrier. A new partition has no file yet, although its set may have checkpoints.
func (Carrier) Begins(info stream.Info) bool {
	dir, _ := placeOf(info) // Carry reports the error
	return report.KeepsState(info.Versions()) || exists(partition.Dir(dir, 0), metafile.StateFile)
}

// firstState returns the kept.json with which a new policy begins the state of a stream, or nil if it needs none. That
// file keeps a writer without a Carrier from dropping records. A cluster has no such writer.
func firstState(info stream.Info) ([]byte, error) {
	needsNone := info.Durability == stream.Replicated || exists(info.Dir, metafile.StateFile)
	if needsNone || !report.KeepsState(info.Versions()) {
		return nil, nil
	}
	return statefile.File{Stream: metafile.FormatID(info.ID)}.Encode()
}

// beginState writes the firstState of each partition of a new stream or set.
func beginState(dir string) error {
	dirs, err := partition.Dirs(dir)
	if err != nil { // it is a plain stream
		dirs = []string{dir}
	}
	for _, dir := range dirs {
		info, err := stream.ReadInfo(dir)
		if err != nil {
			return err
		}
		content, err := firstState(info)
		if content != nil {
			err = streamdir.Replace(disk.OS(), dir, metafile.StateFile, disk.Content(content))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// A carrying has the readers of one call of a Carrier.
type carrying struct {
	dirs   *Directory
	parent string // of the writer's stream or set
	own    Source
	opened []Source
}

func (carrier Carrier) begin(ctx context.Context, info stream.Info) (*carrying, error) {
	dir, err := placeOf(info)
	if err != nil {
		return nil, err
	}
	buckets := readBuckets{remote: carrier.Remote}
	c := &carrying{dirs: New("", buckets, Options{OnNote: func(string) {}}), parent: filepath.Dir(dir)}
	if c.own, err = c.open(ctx, filepath.Base(dir)); err != nil {
		return nil, errors.Join(err, c.dirs.Close())
	}
	return c, nil
}

// readBuckets is the Tiering of a Directory that opens no writer.
type readBuckets struct {
	NoBuckets
	remote func(ctx context.Context, dir string) Remote // may be nil
}

// Remote implements Tiering.
func (b readBuckets) Remote(ctx context.Context, dir string) Remote {
	if b.remote == nil {
		return nil
	}
	return b.remote(ctx, dir)
}

func (c *carrying) open(ctx context.Context, path string) (Source, error) {
	d, err := c.dirs.Open(ctx, filepath.Join(c.parent, filepath.FromSlash(path)), store.OpenOptions{})
	if err != nil {
		return Source{}, err
	}
	c.opened = append(c.opened, Source{d: d.(*Driver), only: wholeSet})
	return c.opened[len(c.opened)-1], nil
}

func (c *carrying) openSource(ctx context.Context, path string) (report.Source, error) {
	return c.open(ctx, path)
}

// Carry implements stream.Carrier.
func (carrier Carrier) Carry(ctx context.Context, info stream.Info, due []stream.Range) ([]byte, error) {
	c, err := carrier.begin(ctx, info)
	if err != nil {
		return nil, err
	}
	defer c.dirs.Close()
	var ranges journal.Ranges
	for _, r := range due {
		ranges = ranges.Add(uint64(r.From), uint64(r.To))
	}
	f, err := report.Internal(access.Key{}).Kept().Carry(ctx, c.own, info.ID, ranges, c.openSource)
	if err != nil || (f.Version == 0 && len(f.Checkpoints) == 0) {
		return nil, err
	}
	for _, s := range c.opened {
		if err := s.SyncSeen(ctx, f); err != nil {
			return nil, err
		}
	}
	if !f.IsOff {
		c.refreshAtDrop(ctx, info)
	}
	return f.Encode()
}

// SyncSeen makes the records durable that the checkpoints of f have seen in other directories than its own. Otherwise a
// power cut could take such a record, and with it the only state of the dropped ones.
func (s Source) SyncSeen(ctx context.Context, f statefile.File) error {
	for i := range max(1, s.d.Layout().Partitions) {
		info := s.d.Settings(i)
		id := metafile.FormatID(info.ID)
		showsOnlyDurable := info.Durability == stream.Commit || info.Durability == stream.Replicated
		if id == f.Stream || showsOnlyDurable {
			continue
		}
		stats, err := read(ctx, s.log(i), View.Stats)
		if err == nil && uint64(stats.DurableSeq) < f.SeenOf(id) {
			err = syncWriter(ctx, info)
		}
		if err != nil {
			return fmt.Errorf("sync %s: %w", info.Dir, err)
		}
	}
	return nil
}

// ownWriters has the upkeep of each open writer of this process that has a Carrier. They may have no control socket.
var ownWriters sync.Map

// Attach implements stream.Carrier.
func (carrier Carrier) Attach(w *stream.Stream) (sealed, detach func()) {
	u := carrier.newUpkeep(w)
	ownWriters.Store(w, u)
	return u.noteSeal, func() {
		ownWriters.Delete(w)
		u.close()
	}
}

// ownUpkeep returns that of this process's writer of a stream, or nil. A copy has the same ID, in another directory.
func ownUpkeep(of stream.Info) *upkeep {
	for _, value := range ownWriters.Range {
		u := value.(*upkeep)
		if info := u.w.Info(); info.ID == of.ID && disk.IsSameDir(info.Dir, of.Dir) {
			return u
		}
	}
	return nil
}

// syncWriter syncs a stream through this process's writer, another process's, or one that it opens for the call.
func syncWriter(ctx context.Context, info stream.Info) error {
	if u := ownUpkeep(info); u != nil {
		if err := u.w.WithContext(ctx).Sync(); !errors.Is(err, stream.ErrClosed) {
			return err
		}
	}
	writer, err := control.Open(ctx, info.Dir, stream.OpenOptions{FS: disk.Briefly()})
	if errors.Is(err, control.ErrUnanswered) {
		return fmt.Errorf("%w; have that program open the stream with control.Serve", err)
	}
	if err != nil {
		return err
	}
	return cmp.Or(writer.Sync(), writer.Close())
}

// CheckChange implements stream.Carrier.
func (carrier Carrier) CheckChange(old, next stream.Info) error {
	dir, err := placeOf(old)
	if err != nil {
		return err
	}
	dirs := []string{dir}
	if layout, err := partition.ReadLayout(dir); err == nil {
		for i := range layout.Partitions {
			dirs = append(dirs, partition.Dir(dir, i))
		}
	}
	var kept []statefile.Checkpoint
	for _, dir := range dirs {
		kept = append(kept, statefile.WithOpenings(disk.OS(), dir)...)
	}
	isEnded := func(c statefile.Checkpoint) bool {
		return !report.KeptOutlives(report.Request{Name: c.Query, Args: c.Args}, old.Versions(), next.Versions())
	}
	if slices.ContainsFunc(kept, isEnded) {
		return fmt.Errorf("%w: the change gives the fields other meanings, with which the positions and orders of the "+
			"dropped records cannot be continued; %s", stream.ErrOption, statefile.Remedy)
	}
	if old.Meanings.Equal(next.Meanings) || len(kept) == 0 {
		return nil
	}
	return carrier.checkStatuses(old, next, kept)
}

// checkStatuses refuses the first words for a stream's statuses if they leave out one that was a plain word.
func (carrier Carrier) checkStatuses(old, next stream.Info, kept []statefile.Checkpoint) error {
	ctx := context.Background() // only files are read
	c, err := carrier.begin(ctx, old)
	if err != nil {
		return err
	}
	defer c.dirs.Close()
	d, err := c.own.Dictionary(ctx)
	if err != nil {
		return err
	}
	h := old.Versions()
	was := roles.Resolve(h, h.Newest().Schema, d, nil).Codes(roles.Status)
	field := was.Field.Name
	stated := next.Meanings.Clone().Values[h.Original(field)]
	if was.IsStated || len(stated) == 0 {
		return nil
	}
	var read []string
	for _, checkpoint := range kept {
		read = append(read, checkpoint.StatusesOf(metafile.FormatID(old.ID))...)
	}
	var omitted []string
	for _, v := range was.Values { // for a char field, these are all plain words
		if stated[v.Text] == "" && (d.Has(field) || slices.Contains(read, v.Text)) {
			omitted = append(omitted, fmt.Sprintf("%q as %s", v.Text, was.Word(v.Code)))
		}
	}
	if len(omitted) == 0 {
		return nil
	}
	return fmt.Errorf("%w: the kept positions and orders have read the %s %s, which the change would end; "+
		"give those words too, as in ledgerctl alter DIR --values", stream.ErrOption, field, strings.Join(omitted, ", "))
}

// dropsNeedCarrier reports whether a stream that no writer has opened may be no backup, and would keep state. That is
// so after a migration. Pruning it as a backup would drop records without a checkpoint.
func dropsNeedCarrier(info stream.Info) bool {
	drops, _ := backup.ReadDrops(disk.OS(), info.Dir) // the caller has read them
	dir, _ := placeOf(info)
	isMarkedBackup := drops.Source != nil || exists(filepath.Dir(dir), backup.ContentsFile)
	return !isMarkedBackup && Carrier{}.Begins(info)
}
