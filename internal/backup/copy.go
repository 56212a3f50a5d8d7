package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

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

// complete runs the backup, and returns its report also after an error.
func (b *backup) complete() (CopyReport, error) {
	err := b.run(b.dir)
	if err == nil { // a copy that exists is kept up to date, although the backup fails
		err = b.checkNoInnerStreams()
	}
	if err != nil {
		err = fmt.Errorf("ledger: backup of %s: %w", b.dir, err)
	}
	return b.report, err
}

func (b *backup) checkNoInnerStreams() error {
	if b.isRestore || !disk.IsOS(b.fsys) {
		return nil
	}
	return CheckNoInnerStreams(b.dir, b.dest)
}

// checkFirstCopy refuses a nest at either end, before the destination becomes a stream.
func (b *backup) checkFirstCopy() error {
	if has(b.fsys, filepath.Join(b.dest, metafile.StreamFile)) {
		return nil
	}
	return cmp.Or(CheckNesting(b.fsys, b.dest), b.checkNoInnerStreams())
}

// Durabilities, as stream.json names them.
const (
	durabilityCommit     = "commit"
	durabilityReplicated = "replicated"
)

// A backup is one run of copying a stream.
type backup struct {
	ctx    context.Context
	engine Engine
	fsys   disk.FS
	dir    string
	dest   string
	o      CopyOptions
	info   metafile.Stream
	id     [16]byte                 // info.ID
	have   map[uint64]*segment.File // in dest, by first number
	again  uint64                   // from here on the stream has given numbers again since
	rotten map[uint64]error         // segments in dest that don't check out
	writer segment.Writer
	gaps   []metafile.Drop // found while copying

	unopened uint64 // see unopenedOrigin
	adopted  uint64 // the same, if the stream has adopted the copy in that state

	isRestore       bool // the copy will be a stream in service
	evidenceFailed  bool // damaged says so
	consumersUnread bool // the copy may have the only good file of one, so it forgets none

	damaged []error // what is told when all else has been copied
	report  CopyReport

	earlierState []byte           // kept.json from before the snapshot; may be nil
	strings      metafile.Strings // as of the dictionary that is copied
}

func (b *backup) run(dir string) error {
	r, err := b.engine.Open(dir)
	if err != nil {
		return err
	}
	defer r.Close()
	b.info = r.Settings()
	b.id, _ = metafile.ParseID(b.info.ID) // the engine has validated the settings
	if b.info.Durability == durabilityReplicated && b.o.Replica == nil {
		return NodeStream(dir, streamdir.ErrOption)
	}
	if b.o.Replica == nil { // a cluster's backup belongs to the cluster
		b.unopened = unopenedOrigin(b.fsys, dir) // before the snapshot, which otherwise could lack the lineage too
	}
	if b.o.Adopt {
		b.adopted = b.unopened
	}
	if err := b.checkFirstCopy(); err != nil {
		return err
	}
	if err := streamdir.Make(b.fsys, b.dest); err != nil {
		return err
	}
	lock, err := Lock(b.fsys, b.dest)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := b.list(); err != nil {
		return err
	}
	imports, err := b.readBeforeSnapshot()
	if err != nil {
		return err
	}
	positions := b.readConsumers()
	n, err := b.snapshot(r)
	if err != nil {
		return err
	}
	defer n.Close()
	b.announceEnd(n)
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
	if err := b.producers(n.End); err != nil {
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
	return b.lastFiles(imports, positions, n.End)
}

// snapshot decides what the copy gets, and where it ends.
func (b *backup) snapshot(r Source) (_ *snapshot, err error) {
	var snap SourceSnapshot
	if b.o.Replica != nil && b.o.Replica.Pinned != nil {
		snap = b.o.Replica.Pinned
	} else if snap, err = r.Snapshot(); err != nil {
		return nil, err
	}
	n := &snapshot{SourceSnapshot: snap, SourceState: snap.State()}
	if b.o.Replica != nil {
		n.End = min(n.End, b.o.Replica.End)
	}
	return n, nil
}

// list reads what the destination holds.
func (b *backup) list() error {
	b.have, b.rotten = make(map[uint64]*segment.File), make(map[uint64]error)
	info, err := b.engine.ReadSettings(b.dest)
	switch {
	case errors.Is(err, streamdir.ErrNotFound):
	case err != nil:
		return err
	case info.ID != b.info.ID:
		return fmt.Errorf("%w: %s is another stream", streamdir.ErrExists, b.dest)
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
			return fmt.Errorf("%w: %s holds partitions", streamdir.ErrExists, b.dest)
		}
		if _, isJournal := journal.ParseName(e.Name); isJournal {
			return fmt.Errorf("%w: %s was opened for writing and is no longer a backup", streamdir.ErrExists, b.dest)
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
		case errors.Is(err, disk.ErrCorrupt) || errors.Is(err, disk.ErrFault):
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
func (b *backup) openCopied(name string, copied metafile.Stream) (*segment.File, error) {
	path := filepath.Join(b.dest, name)
	f, err := segment.OpenIn(b.fsys, path, b.info.Versions(), b.id)
	if errors.Is(err, disk.ErrCorrupt) && copied.ID == b.info.ID { // it may be intact, and of another history
		return segment.OpenIn(b.fsys, path, copied.Versions(), b.id)
	}
	return f, err
}

// segments brings every segment that isn't there. It returns what the copy holds.
func (b *backup) segments(n *snapshot) (journal.Ranges, error) {
	b.report.EndSeq = n.End
	var now []journal.Range // what the copy has as the stream has it
	for p, err := range b.partsToBring(n) {
		if err == nil {
			err = b.ctx.Err()
		}
		has := false
		if err == nil && p.records() > 0 {
			has, err = b.bring(n, p)
		}
		switch gap, dropped := b.engine.GapOf(err); {
		case dropped && metafile.KindOf(gap.Reason) == metafile.DropCompacted:
			return nil, fmt.Errorf("compaction overtook the backup; run it again: %w", err)
		case dropped: // before the snapshot, or retention overtook us
			b.gaps = append(b.gaps, b.dated(gap))
		case errors.Is(err, disk.ErrCorrupt):
			b.damaged = append(b.damaged, fmt.Errorf("corrupt in the stream, and not copied: %w", err))
		case errors.Is(err, disk.ErrFault):
			b.damaged = append(b.damaged, fmt.Errorf("not copied: %w", err))
		case err != nil:
			return nil, err
		case has:
			now = append(now, journal.Range{From: p.First, To: p.End})
			delete(b.have, p.First)
		}
	}
	if err := b.removeCovered(journal.Union(now)); err != nil {
		return nil, err
	}
	held := now
	for _, f := range b.have {
		held = append(held, journal.Range{From: f.Header().First, To: f.Header().End()})
	}
	// Such a file stays: after a rollback of the stream, it may have the only copy of other records with its numbers.
	for first, err := range b.rotten {
		b.damaged = append(b.damaged, fmt.Errorf("corrupt in the copy, and no segment of the stream begins at %d to "+
			"replace it; move the file out of the backup, which then keeps what the stream still has: %w", first, err))
	}
	return journal.Union(held), nil
}

// noteReplaced reports that the records of a corrupt file have been copied again.
func (b *backup) noteReplaced(found error) {
	b.report.Replaced++
	b.damaged = append(b.damaged, fmt.Errorf("was corrupt in the copy, and has been copied again: %w", found))
}

// image is the content of a part's file: the file's own where it is sealed.
func (b *backup) image(p SourcePart) (image []byte, h segment.Header, err error) {
	if p.InBucket && p.isWholeFile() {
		if image, ok, err := p.Download(); ok {
			return image, p.File.Header(), err
		}
	}
	if p.isWholeFile() && !p.InBucket {
		if image, err = streamdir.Read(b.fsys, p.File.Path(), p.File.Size()); !errors.Is(err, fs.ErrNotExist) {
			return image, p.File.Header(), err
		}
		// The snapshot still has a file that a pass has unlinked. Otherwise acquiring it reports why it is gone.
	}
	g, err := p.Acquire()
	if err != nil {
		return nil, h, err
	}
	rows, err := g.Rows(nil, 0, g.Len())
	p.Release()
	if err != nil {
		return nil, h, err
	}
	layout, _ := segment.ParseLayout(b.info.Layout) // the engine has validated the settings
	m := segment.Meta{ID: b.id, Capacity: uint32(b.info.Capacity), Schema: g.Schema()}
	return b.writer.Encode(m, layout, rows, time.Now().UnixMilli(), segment.FlagDurable)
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
func (b *backup) bring(n *snapshot, p SourcePart) (has bool, err error) {
	if p.isWholeFile() && b.there(p.File.Header()) {
		b.report.Kept++
		return true, nil
	}
	if f := b.better(n, p); f != nil {
		if f.Header().First <= p.First && p.End <= f.Header().End() {
			b.report.Kept++
			return false, nil
		}
		return false, &disk.CorruptError{Path: f.Path(), Offset: -1, From: p.First, To: p.End,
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
	path := filepath.Join(b.dest, segment.Name(p.First))
	err = streamdir.Replace(b.fsys, b.dest, filepath.Base(path), disk.Awaited(func(f disk.File) error {
		if err := disk.Content(image)(f); err != nil {
			return err
		}
		return b.readBack(path+disk.TempSuffix, h)
	}))
	if errors.Is(err, disk.ErrCorrupt) && p.File != nil { // as a rule it was so before it was copied
		err = cmp.Or(b.checkUnchanged(p.File), streamdir.CheckWhole(p.File.Unchecked()), err)
	}
	if err != nil {
		return false, err
	}
	b.report.Copied++
	b.report.Bytes += int64(len(image))
	if err := b.rotten[h.First]; err != nil {
		b.noteReplaced(err)
		delete(b.rotten, h.First)
	}
	return true, nil
}

// readBack checks a file that was written for the segment with that header.
func (b *backup) readBack(path string, want segment.Header) error {
	f, err := segment.OpenIn(b.fsys, path, b.info.Versions(), b.id)
	if err != nil {
		return err
	}
	if h := f.Header(); h.First != want.First || h.End() != want.End() || h.CRC != want.CRC {
		return &disk.CorruptError{Path: path, Offset: -1, From: want.First, To: want.End(),
			Detail: "another segment than the one that was copied"}
	}
	return streamdir.CheckWhole(f)
}

// finish names what the copy doesn't have, and makes it a stream.
func (b *backup) finish(n *snapshot, held journal.Ranges) error {
	if err := b.keys(n.End); err != nil {
		return err
	}
	if err := b.evidence(n.End); err != nil {
		return err
	}
	b.report.FirstSeq = n.End
	if len(held) > 0 {
		b.report.FirstSeq = held[0].From
	}
	drops := b.drops(n, held)
	if err := b.state(drops, n.End); err != nil {
		return err
	}
	drops.Kept = b.promisesState()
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
	if info.Durability == durabilityReplicated { // a copy is a stream of its own: no log goes on with it
		info.Durability = durabilityCommit
	}
	old, err := streamdir.Read(b.fsys, filepath.Join(b.dest, metafile.StreamFile), streamdir.SmallMax)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	info.Strings = b.strings
	now, err := streamdir.EncodeSettings(b.fsys, b.dest, info, b.dir)
	if err != nil {
		return err
	}
	if bytes.Equal(old, now) {
		return nil
	}
	return streamdir.Replace(b.fsys, b.dest, metafile.StreamFile, disk.Content(now))
}
