package stream

import (
	"errors"
	"io/fs"
	"path/filepath"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A base is the current base file, as named in drops.json. It holds the records that have survived compaction.
type base struct {
	metafile.Base
	file *basefile.File
	born int64 // the version of the stream's file list that added this file; older snapshots do not use it
}

// nextBase returns the base file that an entry of drops.json describes, or nil if there is no entry (named == nil). If
// the entry still describes the previous base file (old), nextBase returns that same value.
func nextBase(old *base, fsys disk.FS, dir string, named *metafile.Base, born int64) *base {
	switch {
	case named == nil:
		return nil
	case old != nil && old.Horizon == named.Horizon && old.Checksum == named.Checksum:
		return old
	}
	return &base{Base: *named, born: born, file: basefile.NewFile(fsys, filepath.Join(dir, baseName(named)))}
}

func baseName(named *metafile.Base) string { return basefile.Name(named.Horizon, named.Checksum) }

// covers reports whether seq is in the compacted range. b may be nil.
func (b *base) covers(seq uint64) bool { return b != nil && b.From <= seq && seq < b.Horizon }

// unchecked returns a copy of b that verifies the checksums of its blocks again. b may be nil.
func (b *base) unchecked() *base {
	if b == nil {
		return nil
	}
	return &base{Base: b.Base, file: b.file.Unchecked()}
}

// acquire mmaps the base file and checks that it matches drops.json. On success, the caller must release b.file.
func (b *base) acquire(id [16]byte) (*basefile.Image, error) {
	image, err := b.file.Acquire()
	if err == nil && (image.ID != id || image.Checksum != b.Checksum || image.From != b.From ||
		image.Horizon != b.Horizon || image.Purge != b.Purge) {
		b.file.Release()
		err = &CorruptError{Path: b.file.Path(), Offset: -1, From: b.From, To: b.Horizon,
			Detail: "not the base file that " + metafile.DropsFile + " names"}
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = &CorruptError{Path: b.file.Path(), Offset: -1, From: b.From, To: b.Horizon,
			Detail: "the base file is missing; see verify and repair", Err: errBaseMissing}
	}
	return image, err
}

var errBaseMissing = errors.New("no such file")

// switchBaseLocked switches to the base file that s.drops names. It returns the deferred cleanup of the old file.
func (c *compactor) switchBaseLocked() []obsolete {
	s := c.s
	old := c.base
	c.base = nextBase(old, s.fsys, s.dir, s.drops.Base, s.versions.next())
	if old == nil || old == c.base {
		return nil
	}
	return []obsolete{{born: old.born, free: func() { s.obsoleteFiles.add(old.file) }}}
}

// switchBase sets next.base to the base file that drops.json names. It returns the deferred cleanup of the old file.
func (r *Reader) switchBase(next *version, named *metafile.Base) []obsolete {
	var old *base
	if v := r.versions.present.Load(); v != nil {
		old = v.base
	}
	if next.base = nextBase(old, r.fsys, r.dir, named, 0); old == nil || old == next.base {
		return nil
	}
	return []obsolete{{free: func() { old.file.Evict() }}}
}

// listBases prepares a writer's recovery. It checks the base file that drops.json names, and marks all other base files
// for deletion.
//
// A compaction pass syncs its base file, names it in drops.json, and only then deletes the old base file and the
// segments. So recovery can delete any base file that drops.json does not name: either it is new and all its sources
// exist, or it is old and the named file replaces it. Recovery syncs the directory before it deletes, so a power loss
// cannot bring back a drops.json that names a deleted file. If drops.json is lost, the compacted records count as
// missing, and dirState.refusal stops the recovery before it deletes anything.
func (d *dirState) listBases(fsys disk.FS, entries []disk.Entry) error {
	if !d.alone || d.info.Compaction.IsZero() && d.drops.Base == nil {
		return nil
	}
	named := nextBase(nil, fsys, d.info.Dir, d.drops.Base, 0)
	for _, e := range entries {
		if e.Regular && basefile.IsName(e.Name) && (named == nil || e.Name != baseName(&named.Base)) {
			d.obsolete = append(d.obsolete, e.Name)
		}
	}
	if named == nil {
		return nil
	}
	defer named.file.Evict()
	if _, err := named.acquire(d.info.ID); err != nil {
		return err
	}
	named.file.Release()
	return nil
}

// replacedBase reports whether the stream's drops.json now names a base file other than path.
func (g *gapLookup) replacedBase(path string) bool {
	drops, err := streamdir.ReadDrops(g.fsys, g.dir, g.id)
	return err == nil && drops.Base != nil && baseName(drops.Base) != filepath.Base(path)
}

// pinnedFiles are the mappings that a snapshot of a compacted stream holds until it is closed.
type pinnedFiles struct {
	mu       sync.Mutex
	image    *basefile.Image
	stored   *schema.Schema   // the schema of the image's rows
	segments *[]*segment.File // a pointer, because Snapshot must remain a comparable type
}

// baseImage maps the snapshot's base file, which must exist.
func (snap *Snapshot) baseImage() (*basefile.Image, error) {
	p, b := &snap.pinned, snap.v.base
	p.mu.Lock()
	defer p.mu.Unlock()
	if snap.closed.Load() {
		return nil, ErrClosed
	}
	if p.image != nil {
		return p.image, nil
	}
	image, err := b.acquire(snap.gone.id)
	if errors.Is(err, errBaseMissing) {
		if changed := snap.gone.changed(); changed != nil {
			return nil, changed
		}
		if snap.gone.replacedBase(b.file.Path()) {
			return nil, &DroppedError{From: Seq(b.From), To: Seq(b.Horizon), Reason: metafile.ReasonCompacted}
		}
	}
	if err != nil {
		return nil, err
	}
	if p.stored = snap.Versions().StoredByTag(snap.gone.id, image.Tag); p.stored == nil ||
		image.Width != p.stored.Width() {
		b.file.Release()
		return nil, &CorruptError{Path: b.file.Path(), Offset: -1, Field: "tag", Detail: "of another schema"}
	}
	p.image = image
	return image, nil
}

func (snap *Snapshot) unpin() {
	if snap.gone.key == nil && snap.v.base == nil {
		return
	}
	p := &snap.pinned
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.image != nil {
		snap.v.base.file.Release()
	}
	if p.segments != nil {
		for _, f := range *p.segments {
			f.Release()
		}
	}
	p.image, p.segments = nil, nil
}

// pinsMax bounds the segments that a Reader's snapshot maps in advance.
const pinsMax = 1024

// pin mmaps the snapshot's files, so that they stay readable if compaction in another process unlinks them. It returns
// false if compaction has already unlinked any of them. Other errors are reported later, when the file is read.
func (snap *Snapshot) pin() bool {
	if snap.v.base != nil {
		if _, err := snap.baseImage(); errors.Is(err, ErrDropped) {
			return false
		}
	}
	var pinned []*segment.File
	snap.pinned.segments = &pinned
	for _, f := range snap.v.files[:min(len(snap.v.files), pinsMax)] {
		_, err := f.Acquire()
		if err == nil {
			pinned = append(pinned, f.File)
		} else if errors.Is(snap.gone.of(f.Header()), ErrDropped) {
			return false
		}
	}
	return true
}

// pinnedSnapshot takes a snapshot, and pins its files if the stream is compacted. The caller holds mu.
func (r *Reader) pinnedSnapshot() (*Snapshot, error) {
	for tries := 1; ; tries++ {
		snap, err := r.versions.snapshotIn(r.view, r.until(), &r.gone, r.o)
		if err != nil || r.info.Compaction.IsZero() || snap.pin() || tries == scansMax {
			return snap, err
		}
		if err := errors.Join(snap.Close(), r.rescan()); err != nil {
			return nil, err
		}
	}
}
