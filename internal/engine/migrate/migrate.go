// Package migrate copies a stream into one of another schema, capacity or layout.
//
// All records keep their numbers; ranges that are gone stay gone, with their reasons.
// Named consumers, producers' numbers, texts and how far imports have come go along, so
// that programs go on with the new stream where they were with the old one.
//
// A migration works alongside the old stream's writer, and can be run again: after an
// interruption, and to bring what has been appended since. The directory becomes a stream
// when everything in it has been compared with the old one.
package migrate

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Options are what is different in the new stream. The zero value changes nothing.
//
// An ID field of Schema takes its values from the old field of its name, which may be an ID of any kind or
// a field with strings, or else from the two halves of a UUID in NAME_hi and NAME_lo.
type Options struct {
	Schema   *schema.Schema    // nil is the old one
	Renamed  map[string]string // new fields whose values come from an old one of another name
	Values   map[string]int64  // of fields that have the same one in all records, as bits
	Capacity int               // records a segment; 0 is the old one
	Layout   *segment.Layout   // nil is the old one

	// Quick compares only what this run has copied. It is for the last run, while the
	// old stream's writer is stopped.
	Quick bool
	// Remote returns where records are that retention has dropped from the disk of a tiered
	// stream, which is in a directory: tier.NewRemote does. The new stream has them on its
	// disk. nil is for streams that have no such records.
	Remote func(dir string) stream.Remote
	// SkipStranded omits the records in a bucket that was turned off or replaced. It does not
	// excuse a failure of the current bucket.
	SkipStranded bool
	// WithoutEvidence allows a stream with tamper evidence to be migrated. The new stream has none: after the last
	// run, start its evidence with the old stream's last checkpoint as evidence.Start.Previous.
	WithoutEvidence bool
	// Progress, if not nil, is called after each segment with how many records have been
	// copied or compared, and how many are to be.
	Progress func(done, total uint64)
}

// A Report has what a migration did.
type Report struct {
	FirstSeq, EndSeq stream.Seq // the new stream has records within [FirstSeq, EndSeq)
	Copied, Compared uint64     // records
	Info             stream.Info
}

// ErrOther: the destination holds something else than an unused migration of this stream
// with these options.
var ErrOther = fmt.Errorf("ledger: the destination is in use: %w", stream.ErrExists)

// ErrRemote: records of the stream are in its bucket only, and Options.Remote is nil.
var ErrRemote = errors.New("ledger: records are in a bucket, and no access to it was configured")

// ErrBucket means that the stream's current bucket cannot be read.
var ErrBucket = errors.New("cannot read the bucket")

// Run migrates the stream in dir to the directory dest, which is made if it isn't there.
// The old stream isn't changed. When it returns nil the new one is on disk and may be
// opened. After an error dest is no stream yet, or as it was, and Run goes on from there
// with the same options. Errors: ErrOther, ErrValue, ErrRemote, ErrBucket, schema.ErrSchema, stream.ErrOption,
// ErrEvidence, ErrCorrupt where the old stream is damaged, stream.ErrTiered for records in a bucket that is no
// longer the stream's, those of the disk.
func Run(ctx context.Context, dir, dest string, o Options) (Report, error) {
	r, err := runOn(ctx, disk.OS(), dir, dest, o)
	if err != nil {
		return r, fmt.Errorf("ledger: migrate %s: %w", dir, err)
	}
	return r, nil
}

// A migration is one run.
type migration struct {
	ctx       context.Context
	fsys      disk.FS
	dir, dest string
	o         Options
	convert   *converter
	old       stream.Info
	origin    string          // names what is copied
	meta      metafile.Stream // of the new stream
	seg       segment.Meta
	drops     metafile.Drops           // of the old stream
	base      *metafile.Base           // of the new stream, if it has one
	firsts    []uint64                 // of the segments in dest, sorted
	have      map[uint64]*segment.File // the same, by first number
	fresh     map[uint64]bool          // those of them that this run has written
	done      uint64
	report    Report

	oldRows, newRows []byte // scratch
}

func runOn(ctx context.Context, fsys disk.FS, dir, dest string, o Options) (Report, error) {
	m := &migration{ctx: ctx, fsys: fsys, dir: dir, dest: filepath.Clean(dest), o: o,
		have: make(map[uint64]*segment.File), fresh: make(map[uint64]bool)}
	r, err := stream.OpenReaderWith(dir, stream.ReadOptions{FS: fsys})
	if err != nil {
		return m.report, err
	}
	defer r.Close()
	if _, err := needsBucket(fsys, dir, o); err != nil {
		return m.report, err
	}
	m.old = r.Info()
	if m.old.Durability == stream.Replicated {
		return m.report, backup.Refuse("the stream belongs to a cluster, and a copy of it would lack the producers: "+
			"run ledgerctl cluster backup and ledgerctl restore, and migrate the restored stream", stream.ErrOption)
	}
	if err := o.checkEvidence(m.old); err != nil {
		return m.report, err
	}
	m.origin = metafile.FormatID(m.old.ID)
	if err := makeDest(fsys, m.dest); err != nil {
		return m.report, err
	}
	lock, err := disk.LockStream(fsys, m.dest)
	if err != nil {
		return m.report, err
	}
	defer lock.Close()
	err = m.run(r)
	return m.report, err
}

// needsBucket reports whether some records are only in a bucket. It returns ErrRemote if o cannot read them.
func needsBucket(fsys disk.FS, dir string, o Options) (bool, error) {
	d, err := readDrops(fsys, dir)
	if err != nil || !slices.ContainsFunc(d.Ranges, metafile.Drop.Tiered) {
		return false, err
	}
	if o.Remote == nil {
		return true, ErrRemote
	}
	return true, nil
}

// snapshot returns a snapshot that includes the records in a bucket. It checks for them after taking
// the local snapshot, because a live writer may move its first segment there at any time.
func snapshot(fsys disk.FS, r *stream.Reader, o Options) (*stream.Snapshot, error) {
	local, err := r.Snapshot()
	if err != nil {
		return nil, err
	}
	needed, err := needsBucket(fsys, r.Info().Dir, o)
	if err == nil && !needed && len(local.Tiered()) == 0 { // drops.json does not show expired records that are back
		return local, nil
	}
	if err == nil && o.Remote == nil {
		err = ErrRemote
	}
	if err = errors.Join(err, local.Close()); err != nil {
		return nil, err
	}
	dir := r.Info().Dir
	withBucket, err := stream.OpenReaderWith(dir, stream.ReadOptions{FS: fsys, Remote: o.Remote(dir)})
	if err != nil {
		return nil, err
	}
	defer withBucket.Close()
	if withBucket.Info().ID != r.Info().ID {
		return nil, fmt.Errorf("%w: %s", stream.ErrStreamChanged, dir)
	}
	whole, err := withBucket.Snapshot()
	if err != nil {
		return nil, err
	}
	if _, err := whole.TieredSegments(); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: %w", ErrBucket, err), whole.Close())
	}
	return whole, nil
}

// makeDest is makeDir for the directory of a new stream or set.
func makeDest(fsys disk.FS, dir string) error {
	if err := backup.CheckNesting(fsys, dir); err != nil {
		return err
	}
	return makeDir(fsys, dir)
}

// makeDir makes the destination; its parent must be there.
func makeDir(fsys disk.FS, dir string) error {
	if err := backup.CheckWritable(fsys, dir); err != nil {
		return err
	}
	if err := fsys.Mkdir(dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return fsys.SyncDir(filepath.Dir(dir))
}

func (m *migration) run(r *stream.Reader) error {
	if err := checkNoState(m.fsys, m.dir); err != nil {
		return err
	}
	if err := m.settle(); err != nil {
		return err
	}
	// In this order nothing that goes along is ahead of the records, and no record has a
	// text that the copy lacks.
	consumers, err := readConsumers(m.fsys, m.dir)
	if err != nil {
		return err
	}
	imports, err := readSidecar(m.fsys, m.old, metafile.ImportsFile)
	if err != nil {
		return err
	}
	n, err := snapshot(m.fsys, r, m.o)
	if err != nil {
		return err
	}
	defer n.Close()
	if err := m.convert.loadStrings(m.old.Versions(), m.texts); err != nil {
		return err
	}
	if err := m.begin(); err != nil {
		return err
	}
	if err := m.copyBase(n); err != nil {
		return err
	}
	if err := m.list(); err != nil {
		return err
	}
	ranges, err := m.copy(n)
	if err != nil {
		return err
	}
	if err := m.compare(n); err != nil {
		return err
	}
	if err := m.writeDrops(n, ranges); err != nil {
		return err
	}
	if err := m.carry(uint64(n.End()), consumers, imports); err != nil {
		return err
	}
	return m.finish()
}

// settle decides what the new stream is: as an earlier run did, if there was one.
func (m *migration) settle() error {
	to := m.o.Schema
	if to == nil {
		to = m.old.Schema
	}
	var err error
	if m.convert, err = newConverter(m.old.Schema, to, m.o.Renamed, m.o.Values); err != nil {
		return err
	}
	m.meta = metafile.Stream{Schema: to, Capacity: m.old.Capacity, Durability: m.old.Durability.String(),
		Layout: m.old.Layout.String(), SyncEvery: m.old.SyncEvery, Retention: m.old.Retention,
		Backlog:    metafile.Backlog(m.old.Backlog),
		AppendTime: m.old.AppendTime,
		Tier:       json.RawMessage(m.old.Tier),
		CreatedAt:  m.old.CreatedAt,
		Origin:     &metafile.Origin{ID: m.origin, Renamed: m.o.Renamed, Values: m.o.Values}}
	if m.old.Durability == stream.Replicated { // no cluster writes the copy
		m.meta.Durability = stream.Commit.String()
	}
	if m.old.Journals > stream.JournalsMin {
		m.meta.Journals = m.old.Journals
	}
	if m.o.Capacity != 0 {
		m.meta.Capacity = m.o.Capacity
	}
	if err := streamdir.CheckCapacity(m.meta.Capacity, m.meta.Schema.Width()); err != nil {
		return fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	if m.o.Layout != nil {
		m.meta.Layout = m.o.Layout.String()
	}
	if at := m.meta.Retention.BeforeTime; at != nil {
		ts, err := m.convert.time.signed(*at)
		if err != nil {
			return fmt.Errorf("retention before %d: %w", *at, err)
		}
		m.meta.Retention.BeforeTime = &ts
	}
	if m.meta.Meanings, err = m.convert.meanings(m.old.Versions()); err != nil {
		return fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	if err := m.settleCompaction(); err != nil {
		return err
	}
	var id [16]byte
	was, found, err := m.earlier()
	switch {
	case err != nil:
		return err
	case found && !m.same(was):
		return fmt.Errorf("%w: %s was made from another stream, or with other options", ErrOther, m.dest)
	case found:
		m.meta.ID, m.meta.Origin, m.meta.Version = was.ID, was.Origin, was.Version
		id, _ = metafile.ParseID(was.ID) // it was decoded
	default:
		_, _ = rand.Read(id[:]) // never fails
		m.meta.ID = metafile.FormatID(id)
	}
	m.seg = segment.Meta{ID: id, Capacity: uint32(m.meta.Capacity), Schema: to}
	return nil
}

// same reports whether an earlier run wanted the same.
func (m *migration) same(was metafile.Stream) bool {
	o := was.Origin
	return o != nil && o.ID == m.meta.Origin.ID && was.Schema.Equal(m.meta.Schema) &&
		maps.Equal(was.Meanings.Clone().Null, m.meta.Meanings.Clone().Null) &&
		was.Capacity == m.meta.Capacity && was.Layout == m.meta.Layout &&
		maps.Equal(o.Renamed, m.o.Renamed) && maps.Equal(o.Values, m.o.Values)
}

// earlier returns what an earlier run has left: a stream that nobody has opened for
// writing, or one that isn't complete.
func (m *migration) earlier() (was metafile.Stream, found bool, err error) {
	entries, err := m.fsys.ReadDir(m.dest)
	if err != nil {
		return was, false, err
	}
	for _, e := range entries {
		if _, isJournal := journal.ParseName(e.Name); isJournal {
			return was, false, fmt.Errorf("%w: %s was opened for writing", ErrOther, m.dest)
		}
		if e.Name == metafile.PartitionsFile {
			return was, false, fmt.Errorf("%w: %s holds partitions", ErrOther, m.dest)
		}
	}
	if err := m.refuseEvidence(); err != nil {
		return was, false, err
	}
	for _, name := range []string{metafile.MigrationFile, metafile.StreamFile} {
		path := filepath.Join(m.dest, name)
		b, err := streamdir.Read(m.fsys, path, streamdir.SmallMax)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			was, err = metafile.DecodeStream(path, b)
		}
		return was, err == nil, err
	}
	for _, e := range entries {
		if _, isSegment := segment.ParseName(e.Name); isSegment {
			return was, false, fmt.Errorf("%w: %s has segments of something else", ErrOther, m.dest)
		}
	}
	return was, false, nil
}

// begin makes the destination a migration that isn't complete. At no instant it has neither of
// the two files.
func (m *migration) begin() error {
	if err := m.replace(metafile.MigrationFile, m.meta.Encode); err != nil {
		return err
	}
	return m.remove(metafile.StreamFile)
}

// remove removes a file of the destination, if it is there.
func (m *migration) remove(name string) error {
	err := m.fsys.Remove(filepath.Join(m.dest, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return m.fsys.SyncDir(m.dest)
}

// finish makes the destination a stream.
func (m *migration) finish() error {
	id, _ := metafile.ParseID(m.meta.ID) // it was formatted or decoded
	if err := streamdir.WriteSchemas(m.fsys, m.dest, id, m.meta.Versions()); err != nil {
		return err
	}
	if err := m.replace(metafile.StreamFile, m.meta.Encode); err != nil {
		return err
	}
	if err := m.remove(metafile.MigrationFile); err != nil {
		return err
	}
	r, err := stream.OpenReaderWith(m.dest, stream.ReadOptions{FS: m.fsys})
	if err != nil {
		return err
	}
	m.report.Info = r.Info()
	return r.Close()
}

// progress reports n more records.
func (m *migration) progress(n int, total uint64) {
	m.done += uint64(n)
	if m.o.Progress != nil {
		m.o.Progress(min(m.done, total), total)
	}
}

// now is when a range was given up.
func now() time.Time { return time.Now().UTC() }
