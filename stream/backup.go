package stream

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	backupcontents "example.com/ledger/internal/backup"
	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// A BackupReport has what a backup copied.
type BackupReport struct {
	Copied, Kept int   // segments written, and segments that were there already
	Replaced     int   // of those copied, segments that were damaged in the copy
	Bytes        int64 // written
	FirstSeq     Seq   // the copy holds the records from here
	EndSeq       Seq   // to below here

	// Tiered counts the records for which the copy depends on the bucket. Some may have expired there.
	Tiered uint64
	// Older is "" unless the copy had records that the stream lacks. It is then the directory in which this run has
	// kept that history, below .older beside the copy.
	Older string
}

// Backup makes or brings up to date a copy of the stream in dir in the directory
// dest, alongside a live writer, without a lock on it. The copy is a stream: whole
// batches, to one end, sealed. A later run brings only segments that are new,
// and the last one, which has grown. What retention has taken from the stream
// since stays in the copy.
//
// The copy is read-only, and belongs to the directory that it was made from. A restored or copied stream is refused
// with ErrExists, as is one that lacks the copy's last records: see BackupOptions.Adopt. If an earlier copy is missing
// from dest, the error is ErrNotFound: see BackupOptions.StartOver. The stream of a cluster's node is refused with
// ErrOption.
//
// When it returns nil the copy is on disk, and every segment of it was read back and
// checked, those that were there already too. One that was damaged is copied again, as
// long as the stream has it, and is an error all the same: ErrCorrupt comes when all
// else has been copied. A damaged segment of the stream is left out, and replaces none.
//
// A copy that was opened for writing and has gone
// its own way is refused with ErrExists, as is any other stream in dest, and a
// dest that is dir or is in it with ErrOption; dest is locked meanwhile.
// The consumers' positions and the sidecars dictionary.json and imports.json, if they are
// regular files, are copied with it, other files are not. Unless dir is read-only, Backup notes
// dest there, and the end of the copy if the stream has tamper evidence.
func Backup(ctx context.Context, dir, dest string) (BackupReport, error) {
	return BackupWith(ctx, dir, dest, BackupOptions{})
}

// BackupOptions are what a backup chooses. The zero value is the safe default.
type BackupOptions struct {
	// Quick doesn't read the segments that the copy has already: they are compared by
	// what their headers say. A run that follows the stream closely may do without.
	Quick bool
	// SelfContained also copies the records that are only in the bucket. The copy of a tiered
	// stream then has no tier, and no retention policy, which would delete those records.
	// If some cannot be read, the rest is copied and the error is ErrTiered.
	SelfContained bool
	// Remote is the bucket that SelfContained reads: see tier.NewRemote.
	Remote Remote
	// Adopt makes the stream the owner of the copy. Set it for one run after a restore, a move or a rollback, and never
	// in a drill. If the copy has records that the stream lacks, both histories are kept: see BackupReport.Older.
	Adopt bool
	// StartOver begins a new copy where an earlier one is missing. Without it, that is taken for a share that is not
	// mounted.
	StartOver bool
}

// BackupWith is Backup with a choice.
func BackupWith(ctx context.Context, dir, dest string, o BackupOptions) (BackupReport, error) {
	if rel, err := filepath.Rel(resolved(dir), resolved(dest)); err == nil && filepath.IsLocal(rel) {
		return BackupReport{}, fmt.Errorf("ledger: backup of %s: %w: %s is the stream itself or lies in it", dir, ErrOption, dest)
	}
	folder := filepath.Join(dir, metafile.Consumers)
	if !o.StartOver {
		if err := backupcontents.CheckMounted(dest, []string{folder}, ErrNotFound); err != nil {
			return BackupReport{}, fmt.Errorf("ledger: backup of %s: %w", dir, err)
		}
	}
	report, err := backupOn(ctx, disk.OS(), dir, dest, o)
	if err == nil {
		backuplog.Add(folder, dest)
	}
	return report, err
}

// RestoreBackupOn copies a backup to a stream that a writer can open. It is for Ledger's own packages, and not part of
// the supported API.
func RestoreBackupOn(ctx context.Context, _ access.Key, fsys disk.FS, from, dest string) error {
	o := BackupOptions{Adopt: true} // dest may have the work of an interrupted restore
	_, err := (&backup{ctx: ctx, fsys: fsys, dir: from, dest: dest, o: o, isRestore: true}).complete()
	return err
}

// resolved is the whole path of a directory with all links resolved; of one that isn't
// there, as far as it is there.
func resolved(dir string) string {
	if whole, err := filepath.Abs(dir); err == nil {
		dir = whole
	}
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		return real
	}
	if parent := filepath.Dir(dir); parent != dir {
		return filepath.Join(resolved(parent), filepath.Base(dir))
	}
	return dir
}

func backupOn(ctx context.Context, fsys disk.FS, dir, dest string, o BackupOptions) (BackupReport, error) {
	return (&backup{ctx: ctx, fsys: fsys, dir: dir, dest: dest, o: o}).complete()
}

// complete runs the backup, and returns its report also after an error.
func (b *backup) complete() (BackupReport, error) {
	err := b.run(b.dir)
	if err != nil {
		err = fmt.Errorf("ledger: backup of %s: %w", b.dir, err)
	}
	return b.report, err
}

type backup struct {
	ctx    context.Context
	fsys   disk.FS
	dir    string
	dest   string
	o      BackupOptions
	info   Info
	have   map[uint64]*segment.File // in dest, by first number
	again  uint64                   // from here on the stream has given numbers again since
	rotten map[uint64]error         // segments in dest that don't check out
	writer segment.Writer
	gaps   []metafile.Drop // found while copying

	isRestore       bool // the copy will be a stream in service
	evidenceFailed  bool // damaged says so
	consumersUnread bool // the copy may have the only good file of one, so it forgets none

	damaged []error // what is told when all else has been copied
	report  BackupReport

	replica *replicaEnd // nil: all that is there

	strings metafile.Strings // as of the dictionary that is copied
}

// A replicaEnd is where the copy of a replicated stream ends, with what its log says there.
type replicaEnd struct {
	end       uint64
	producers []byte
	consumers []metafile.Consumer
	pinned    *Snapshot // from PinReplica; may be nil
}

// backupReplica is Backup up to a number, where a batch ends.
func backupReplica(ctx context.Context, fsys disk.FS, dir, dest string, end uint64, producers []byte,
	consumers []metafile.Consumer, pinned *Snapshot, o BackupOptions) (BackupReport, error) {
	b := &backup{ctx: ctx, fsys: fsys, dir: dir, dest: dest, o: o}
	b.replica = &replicaEnd{end, producers, consumers, pinned}
	return b.complete()
}

func (b *backup) run(dir string) error {
	r, err := openReaderOn(b.fsys, dir)
	if err != nil {
		return err
	}
	defer r.Close()
	if b.o.SelfContained {
		r.o.Remote = b.o.Remote
	}
	b.info = r.Info()
	if b.info.Durability == Replicated && b.replica == nil {
		return backupcontents.NodeStream(dir, ErrOption)
	}
	if err := streamdir.Make(b.fsys, b.dest); err != nil {
		return err
	}
	lock, err := backupcontents.Lock(b.fsys, b.dest)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := b.list(); err != nil {
		return err
	}
	imports, err := readSidecar(b.fsys, dir, metafile.ImportsFile)
	if err != nil {
		return err
	}
	positions := b.readConsumers()
	n, err := b.snapshot(r)
	if err != nil {
		return err
	}
	defer n.Close()
	b.fixEnd(n)
	texts, err := b.readDictionary()
	if err != nil {
		return err
	}
	if err := b.keepHistory(n); err != nil {
		return err
	}
	if err := b.followSchema(n); err != nil {
		return err
	}
	if err := b.sidecar(metafile.DictionaryFile, texts); err != nil {
		return err
	}
	if err := b.producers(uint64(n.End())); err != nil {
		return err
	}
	if err := b.base(n); err != nil {
		return err
	}
	held, err := b.segments(n)
	if err != nil {
		return err
	}
	if err := b.finish(n, held); err != nil {
		return err
	}
	b.withdrawEnds(n)
	return b.lastFiles(imports, positions, uint64(n.End()))
}

// fixEnd decides where the copy ends.
func (b *backup) fixEnd(n *Snapshot) {
	if b.replica != nil {
		n.end = min(n.end, b.replica.end)
	}
	b.announceEnd(n)
}

// list reads what the destination holds.
func (b *backup) list() error {
	b.have, b.rotten = make(map[uint64]*segment.File), make(map[uint64]error)
	info, err := readInfo(b.fsys, b.dest)
	switch {
	case errors.Is(err, ErrNotFound):
	case err != nil:
		return err
	case info.ID != b.info.ID:
		return fmt.Errorf("%w: %s is another stream", ErrExists, b.dest)
	default:
		if err := b.checkSchemas(info); err != nil {
			return err
		}
	}
	entries, err := b.fsys.ReadDir(b.dest)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name == metafile.PartitionsFile {
			return fmt.Errorf("%w: %s holds partitions", ErrExists, b.dest)
		}
		if _, isJournal := journal.ParseName(e.Name); isJournal {
			return fmt.Errorf("%w: %s was opened for writing and is no longer a backup", ErrExists, b.dest)
		}
		first, ok := segment.ParseName(e.Name)
		if !ok || !e.Regular {
			continue
		}
		f, err := b.openCopied(e.Name, info)
		if err == nil && !b.o.Quick {
			err = streamdir.CheckWhole(f)
		}
		switch {
		case err == nil:
			b.have[first] = f
		case errors.Is(err, ErrCorrupt) || errors.Is(err, ErrFault):
			b.rotten[first] = err
		default:
			return err
		}
		if err := b.ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// openCopied opens a segment of the copy, whose settings are zero if it has none yet.
func (b *backup) openCopied(name string, copied Info) (*segment.File, error) {
	path := filepath.Join(b.dest, name)
	f, err := openSegmentIn(b.fsys, path, b.info.Versions(), b.info.ID)
	if errors.Is(err, ErrCorrupt) && copied.ID == b.info.ID { // it may be intact, and of another history
		return openSegmentIn(b.fsys, path, copied.Versions(), copied.ID)
	}
	return f, err
}

// segments brings every segment that isn't there. It returns what the copy holds.
func (b *backup) segments(n *Snapshot) (journal.Ranges, error) {
	b.report.EndSeq = n.End()
	var now []journal.Range // what the copy has as the stream has it
	for p, err := range n.Parts(max(n.First(), n.Horizon()), n.End()) {
		if err == nil {
			err = b.ctx.Err()
		}
		has := false
		if err == nil && p.Len() > 0 {
			has, err = b.bring(p)
		}
		switch gap, dropped := errors.AsType[*DroppedError](err); {
		case overtaken(err):
			return nil, fmt.Errorf("compaction overtook the backup; run it again: %w", err)
		case dropped: // before the snapshot, or retention overtook us
			b.gaps = append(b.gaps, b.dated(gap))
		case errors.Is(err, ErrCorrupt):
			b.damaged = append(b.damaged, fmt.Errorf("corrupt in the stream, and not copied: %w", err))
		case errors.Is(err, ErrFault):
			b.damaged = append(b.damaged, fmt.Errorf("not copied: %w", err))
		case err != nil:
			return nil, err
		case has:
			now = append(now, journal.Range{From: uint64(p.First), To: uint64(p.End)})
			delete(b.have, uint64(p.First))
		}
	}
	if err := b.removeCovered(journal.Union(now)); err != nil {
		return nil, err
	}
	held := now
	for _, f := range b.have {
		held = append(held, journal.Range{From: f.Header().First, To: f.Header().End()})
	}
	for first, err := range b.rotten {
		b.damaged = append(b.damaged,
			fmt.Errorf("corrupt in the copy, and no longer in the stream from %d on: %w", first, err))
	}
	return journal.Union(held), nil
}

// complete reports whether the part is a sealed file, all of it.
func (p Part) complete() bool {
	return p.file != nil && uint64(p.First) == p.file.Header().First && uint64(p.End) == p.file.Header().End()
}

// image is the content of a part's file: the file's own where it is sealed.
func (b *backup) image(p Part) (image []byte, h segment.Header, err error) {
	if archive, ok := p.n.remote.view.(ArchiveView); ok && p.far && p.complete() {
		image, err = archive.ReadSegment(p.First)
		return image, p.file.Header(), err
	}
	if p.complete() && !p.far {
		if image, err = streamdir.Read(b.fsys, p.file.Path(), p.file.Size()); !errors.Is(err, fs.ErrNotExist) {
			return image, p.file.Header(), err
		}
		// The snapshot still has a file that a pass has unlinked. Otherwise acquiring it reports why it is gone.
	}
	g, err := p.acquireStored()
	if err != nil {
		return nil, h, err
	}
	rows, err := g.Rows(nil, 0, g.Len())
	p.Release()
	if err != nil {
		return nil, h, err
	}
	m := segment.Meta{ID: b.info.ID, Capacity: uint32(b.info.Capacity), Schema: g.Schema()}
	return b.writer.Encode(m, b.info.Layout, rows, time.Now().UnixMilli(), segment.FlagDurable)
}

// there reports whether the copy has these very records. The checksum in the header
// covers all of them; when a segment was written doesn't count.
func (b *backup) there(h segment.Header) bool {
	f := b.have[h.First]
	return f != nil && f.Header().End() == h.End() && f.Header().CRC == h.CRC
}

// bring copies a segment unless it is there. It gets its name when it has been read back
// and checked, so that it replaces nothing better than itself. It reports whether the copy
// has the segment as the stream has it.
func (b *backup) bring(p Part) (has bool, err error) {
	if h, _ := p.Header(); p.complete() && b.there(h) {
		b.report.Kept++
		return true, nil
	}
	if f := b.better(p); f != nil {
		if f.Header().First <= uint64(p.First) && uint64(p.End) <= f.Header().End() {
			b.report.Kept++
			return false, nil
		}
		return false, &CorruptError{Path: f.Path(), Offset: -1, From: uint64(p.First), To: uint64(p.End),
			Detail: "the copy has a part of these records in another segment"}
	}
	image, h, err := b.image(p)
	if err != nil {
		return false, err
	}
	if b.there(h) {
		b.report.Kept++
		return true, nil
	}
	if err := b.coverPrefix(p); err != nil {
		return false, err
	}
	path := filepath.Join(b.dest, segment.Name(uint64(p.First)))
	err = streamdir.Replace(b.fsys, b.dest, filepath.Base(path), disk.Awaited(func(f disk.File) error {
		if err := disk.Content(image)(f); err != nil {
			return err
		}
		return b.readBack(path+disk.TempSuffix, h)
	}))
	if errors.Is(err, ErrCorrupt) && p.file != nil { // as a rule it was so before it was copied
		err = cmp.Or(b.checkUnchanged(p.file), streamdir.CheckWhole(p.file.Unchecked()), err)
	}
	if err != nil {
		return false, err
	}
	b.report.Copied++
	b.report.Bytes += int64(len(image))
	if err := b.rotten[h.First]; err != nil {
		b.report.Replaced++
		b.damaged = append(b.damaged, fmt.Errorf("was corrupt in the copy, and has been copied again: %w", err))
		delete(b.rotten, h.First)
	}
	return true, nil
}

// readBack checks a file that was written for the segment with that header.
func (b *backup) readBack(path string, want segment.Header) error {
	f, err := openSegmentIn(b.fsys, path, b.info.Versions(), b.info.ID)
	if err != nil {
		return err
	}
	if h := f.Header(); h.First != want.First || h.End() != want.End() || h.CRC != want.CRC {
		return &CorruptError{Path: path, Offset: -1, From: want.First, To: want.End(),
			Detail: "another segment than the one that was copied"}
	}
	return streamdir.CheckWhole(f)
}

// finish names what the copy doesn't have, and makes it a stream.
func (b *backup) finish(n *Snapshot, held journal.Ranges) error {
	if err := b.keys(uint64(n.End())); err != nil {
		return err
	}
	if err := b.evidence(uint64(n.End())); err != nil {
		return err
	}
	b.report.FirstSeq = n.End()
	if len(held) > 0 {
		b.report.FirstSeq = Seq(held[0].From)
	}
	drops := b.drops(n, held)
	if err := b.writeDrops(drops); err != nil {
		return err
	}
	if err := b.removeCompacted(n); err != nil {
		return err
	}
	if err := b.bucket(); err != nil {
		return err
	}
	info := b.settings(drops)
	info.Dir = b.dest
	if info.Durability == Replicated { // a copy is a stream of its own: no log goes on with it
		info.Durability = Commit
	}
	old, err := streamdir.Read(b.fsys, filepath.Join(b.dest, metafile.StreamFile), streamdir.SmallMax)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	m := info.meta()
	m.Strings = b.strings
	now, err := streamdir.EncodeSettings(b.fsys, b.dest, m, b.dir)
	if err != nil {
		return err
	}
	if bytes.Equal(old, now) {
		return nil
	}
	return streamdir.Replace(b.fsys, b.dest, metafile.StreamFile, disk.Content(now))
}
