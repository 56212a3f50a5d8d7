package verify

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// FileBase is the file kind that Inspect reports for a base file, which holds the records that compaction has kept.
const FileBase = "base"

// A baseFile is the result of reading and checking a base file, which holds the records that compaction has kept.
type baseFile struct {
	path   string
	header basefile.Header
	errs   []error // one for each corrupt block, or one for the whole file
}

func readBase(ctx context.Context, fsys disk.FS, path string) *baseFile {
	b, f := &baseFile{path: path}, basefile.NewFile(fsys, path)
	image, err := f.Acquire()
	if err != nil {
		b.errs = append(b.errs, err)
		return b
	}
	defer f.Evict()
	defer f.Release()
	if b.header = image.Header; image.Name() != filepath.Base(path) {
		b.errs = append(b.errs, &disk.CorruptError{Offset: -1, Detail: "its header belongs to " + image.Name()})
	}
	for i := 0; i < image.Blocks() && ctx.Err() == nil; i++ {
		if _, err := image.AppendRows(nil, i, 0, 0); err != nil {
			b.errs = append(b.errs, err)
		}
	}
	return b
}

// readNamedBase reads the stream's current file of compacted records (base file), which drops.json names.
func (d *dirState) readNamedBase(ctx context.Context, fsys disk.FS) error {
	if named := d.drops.Base; named != nil {
		d.base = readBase(ctx, fsys, filepath.Join(d.dir, basefile.Name(named.Horizon, named.Checksum)))
	}
	return ctx.Err()
}

// ownsBase reports whether a file of compacted records belongs to this stream and uses one of its schema versions.
func (d *dirState) ownsBase(h basefile.Header) bool {
	stored := d.stream.Versions().StoredByTag(d.id, h.Tag)
	return h.ID == d.id && stored != nil && stored.Width() == h.Width
}

// auditBase checks the file of compacted records that drops.json names, and adds a note for each other such file.
func (a *audit) auditBase() {
	name := ""
	if a.base != nil {
		name = filepath.Base(a.base.path)
	}
	for _, e := range a.entries {
		if e.Regular && basefile.IsName(e.Name) && e.Name != name {
			a.note(e.Name, "a base file that drops.json does not name; the next writer removes it")
		}
	}
	if a.base == nil {
		return
	}
	named, h := a.drops.Base, a.base.header
	whole := Problem{File: name, Offset: -1, FromSeq: named.From, ToSeq: named.Horizon}
	a.report.Records += h.Count
	for _, err := range a.base.errs {
		p := whole
		p.Kind, p.Detail = KindRead, detailOf(err)
		if corrupt, ok := errors.AsType[*disk.CorruptError](err); ok {
			if p.Kind, p.Offset = KindRecords, corrupt.Offset; corrupt.To > corrupt.From {
				p.FromSeq, p.ToSeq = corrupt.From, corrupt.To
			}
		} else if notExist(err) {
			p.Kind, p.Detail = KindMissing, "drops.json names this base file"
		}
		a.problem(p)
	}
	if len(a.base.errs) == 0 && a.known && (!a.ownsBase(h) || h.From != named.From || h.Purge != named.Purge) {
		whole.Kind, whole.Detail = KindForeign, "not the base file of this stream"
		a.problem(whole)
	}
}

// planBase chooses the base file for the repaired stream. If the file that drops.json names is bad, or drops.json is
// lost, it takes the newest intact base file from the stream or the backup. Records that were compacted after that file
// was written count as missing.
func (r *planner) planBase() error {
	if r.base != nil {
		name := filepath.Base(r.base.path)
		if !slices.ContainsFunc(r.report.Problems, func(p Problem) bool { return p.File == name }) {
			return nil
		}
	}
	best, err := r.newestBase()
	if err != nil || r.base == nil && best == nil {
		return err
	}
	if r.dropsErr != nil {
		r.drops = metafile.Drops{}
	}
	r.drops.Ranges, r.drops.Base = slices.DeleteFunc(slices.Clone(r.drops.Ranges), metafile.Drop.Compacted), nil
	if best != nil {
		if err := r.takeBase(best); err != nil {
			return err
		}
	}
	if r.base != nil && !notExist(errors.Join(r.base.errs...)) {
		r.aside(filepath.Base(r.base.path), 0, 0, "a corrupt base file; its intact blocks are still in it")
	}
	r.gone, r.returned = streamdir.Dropped(r.drops), true
	return nil
}

// newestBase returns the usable, intact base file (compacted records) that covers the most of the stream, or nil.
func (r *planner) newestBase() (best *baseFile, _ error) {
	dirs := []string{r.dir}
	if r.do.backup != nil {
		dirs = append(dirs, r.do.backup.dir)
	}
	for _, dir := range dirs {
		entries, err := r.do.fsys.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if !e.Regular || !basefile.IsName(e.Name) {
				continue
			}
			b := readBase(r.ctx, r.do.fsys, filepath.Join(dir, e.Name))
			if h := b.header; len(b.errs) == 0 && r.ownsBase(h) && r.needs(h) &&
				(best == nil || cmp.Or(cmp.Compare(h.Horizon, best.header.Horizon),
					cmp.Compare(h.Purge, best.header.Purge)) > 0) {
				best = b
			}
		}
	}
	return best, r.ctx.Err()
}

// needs reports whether the repaired stream needs the base file (compacted records) with header h. The file is not
// needed if drops.json names no base file and a segment still starts at h.From, where the base file starts.
func (r *planner) needs(h basefile.Header) bool {
	return r.base != nil || !slices.ContainsFunc(r.segments, func(f *segmentFile) bool { return f.first == h.From })
}

// takeBase plans to record b as the base file in drops.json, and to copy the file if it comes from the backup.
func (r *planner) takeBase(b *baseFile) error {
	h := b.header
	r.drops = r.drops.Without(h.From, h.Horizon).WithBase(metafile.Base{From: h.From, Horizon: h.Horizon,
		Purge: h.Purge, Checksum: h.Checksum, Settings: r.stream.Compaction}, r.do.now, 0)
	if b.path == filepath.Join(r.dir, h.Name()) {
		return nil
	}
	data, err := streamdir.Read(r.do.fsys, b.path, h.Size())
	if err != nil {
		return err
	}
	r.made[h.Name()] = true
	r.do.metadata = append(r.do.metadata, rewrite{at: -1, data: data,
		Op: OpRebuild, File: h.Name(), FromSeq: h.From, ToSeq: h.Horizon, Detail: "from " + b.path})
	return nil
}

// withBase takes d, a drops.json that is being rebuilt, and adds the base file that planner.planBase has chosen. It
// returns d unchanged if there is no base file, or if r.returned is false: planBase sets that flag when it picks one.
func (r *planner) withBase(d metafile.Drops) metafile.Drops {
	if r.drops.Base == nil || !r.returned {
		return d
	}
	return d.WithBase(*r.drops.Base, r.do.now, 0)
}

// recoverCompaction restores the compaction settings in a rebuilt stream.json, and returns text for the repair report.
func (r *planner) recoverCompaction(m *metafile.Stream) string {
	if named := r.drops.Base; named != nil {
		c := named.Settings
		if _, err := compaction.Parse(m.Versions().Version(1).Schema, c.Key, c.Tombstone); err == nil {
			m.Compaction = c
			return "; compacted by " + c.Key + ", as " + metafile.DropsFile + " says"
		}
	}
	if r.drops.Base != nil || slices.ContainsFunc(r.entries, func(e disk.Entry) bool { return basefile.IsName(e.Name) }) {
		m.Compaction = metafile.Compaction{Key: metafile.KeyLost, Manual: true}
	} else if !bytes.Contains(r.streamBytes, []byte(`"`+metafile.FeatureCompaction+`"`)) {
		return ""
	}
	return "; the compaction settings are lost, so the records stay readable but are no longer compacted"
}

// describeBase returns the labelled byte ranges of a file of compacted records, for Inspect.
func describeBase(b []byte) []Range {
	image, err := basefile.Decode("", b)
	if err != nil {
		return []Range{{Length: int64(len(b)), Meaning: "base file", Class: Meta, Check: Bad, Detail: detailOf(err)}}
	}
	ranges := []Range{{Length: basefile.HeaderSize, Meaning: "header", Class: Meta, Check: OK,
		Value: fmt.Sprintf("%d records of [%d, %d), purge point %d", image.Count, image.From, image.Horizon, image.Purge)}}
	offset := int64(basefile.HeaderSize)
	for i := range image.Blocks() {
		from, to := image.BlockRange(i)
		rows := min(basefile.BlockRows, int64(image.Count)-int64(i)*basefile.BlockRows)
		r := Range{Offset: offset, Length: rows * int64(image.Width), Meaning: fmt.Sprint("block ", i), Class: Data,
			Check: OK, Value: fmt.Sprintf("%d records of [%d, %d)", rows, from, to)}
		if _, err := image.AppendRows(nil, i, 0, 0); err != nil {
			r.Check, r.Detail = Bad, detailOf(err)
		}
		ranges, offset = append(ranges, r), offset+r.Length
	}
	if offset < image.Size() {
		ranges = append(ranges, Range{Offset: offset, Length: image.Size() - offset, Meaning: "index",
			Class: Meta, Check: OK})
	}
	return ranges
}
