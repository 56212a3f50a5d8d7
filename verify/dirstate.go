package verify

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A dirState is what one scan of a stream's directory found.
type dirState struct {
	dir     string
	entries []disk.Entry

	stream    metafile.Stream // as stored, or as far as the files tell
	streamErr error           // stream.json is missing or doesn't check out

	streamBytes  []byte
	tags         []uint32 // of sealed files, where streamErr is not nil
	known        bool     // id, schema and tag below are known
	id           [16]byte
	schema       *schema.Schema // the newest stored one
	history      *schema.History
	versionsLost bool // the schema has changed, and nothing says how
	tag          uint32

	cursorPage []byte
	cursor     metafile.Cursors // zero if the page doesn't count
	drops      metafile.Drops
	dropsBytes []byte
	dropsErr   error
	schemasErr error
	journals   []*journalFile
	segments   []*segmentFile
	base       *baseFile         // that drops names; nil if there is none
	sidecars   map[string][]byte // content, of those that are there
	consumers  []*consumerFile
	producers  []byte           // the file of producers, if there is one
	unread     map[string]error // small files that are there and can't be read, by name

	quarantined map[string][]byte // intact sidecars in quarantine, by path
	evidence    evidenceState
	keys        keysState

	lostStrings []string // the fields whose codes are in use, if the dictionary is missing
	isStateLost bool     // drops.json promises a kept.json, which is missing
}

// A segmentFile is one sealed file, walked through.
type segmentFile struct {
	name   string
	schema *schema.Schema // see schemaOf
	first  uint64         // as the name says
	size   int64
	raw    []byte // its header
	walk   *segmentWalk
	err    error // a failed read

	// Of a file whose header is damaged:
	count   uint64 // the records that it proves
	blank   bool   // it has no byte but zeros
	written bool   // something in it shows that it was a segment of the stream
}

// bad reports whether anything in the file is wrong.
func (f *segmentFile) bad() bool {
	return f.err != nil || slices.ContainsFunc(f.walk.ranges, func(r Range) bool { return r.Check == Bad })
}

// end is the number after the file's last record, if its header is right.
func (f *segmentFile) end() uint64 { return f.walk.header.First + f.walk.count }

// scanDir reads a stream's directory. The order is what makes it right alongside a
// writer: what is durable, then the journals, then the names, so that records
// which leave a journal meanwhile are seen in a file; and drops.json last, so
// that it explains what retention took meanwhile. before is an earlier scan,
// whose good files needn't be read again, or nil.
func scanDir(ctx context.Context, fsys disk.FS, dir string, before *dirState,
	progress func(done, total int64)) (*dirState, error) {
	v := &dirState{dir: dir, unread: map[string]error{}}
	if err := v.readStream(fsys); err != nil {
		return nil, err
	}
	var err error
	if v.cursorPage, err = v.readFile(fsys, metafile.CursorFile, streamdir.SmallMax); err != nil &&
		!notExist(err) && err != errUnread {
		return nil, err
	}
	if err := v.readJournals(ctx, fsys); err != nil {
		return nil, err
	}
	if v.entries, err = fsys.ReadDir(dir); notExist(err) {
		return nil, fmt.Errorf("%w: %w", ErrNotFound, err)
	} else if err != nil {
		return nil, err
	}
	if v.streamErr == nil && v.foreign(fsys) {
		v.streamErr = &disk.CorruptError{Offset: -1, Detail: "belongs to a different stream than all other files"}
		v.known = false
	}
	if v.streamErr != nil {
		if err := v.infer(fsys); err != nil {
			return nil, err
		}
	} else {
		v.detectOutdated(fsys)
	}
	v.scanJournals()
	if notExist(v.streamErr) && !v.hasRemains() {
		return nil, fmt.Errorf("%w: no stream in %s", ErrNotFound, dir)
	}
	if c, ok, err := metafile.DecodeCursors(v.cursorPage); ok && err == nil && c.ID == v.id {
		v.cursor = c
	}
	if err := v.readSegments(ctx, fsys, before, progress); err != nil {
		return nil, err
	}
	if v.evidence = scanEvidence(ctx, fsys, dir); ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err := v.readSidecars(fsys); err != nil {
		return nil, err
	}
	if err := v.readKeys(ctx, fsys); err != nil {
		return nil, err
	}
	if err := v.readSchemas(fsys); err != nil {
		return nil, err
	}
	if err := v.readConsumers(fsys); err != nil {
		return nil, err
	}
	if v.producers, err = v.readFile(fsys, metafile.ProducersFile, producer.SizeMax); err != nil &&
		!notExist(err) && err != errUnread {
		return nil, err
	}
	if err := v.readDrops(fsys); err != nil {
		return nil, err
	}
	v.isStateLost = statefile.IsLost(fsys, v.dir, v.drops)
	return v, v.readNamedBase(ctx, fsys)
}

// readSidecars reads the files next to the engine's.
func (d *dirState) readSidecars(fsys disk.FS) error {
	d.readQuarantined(fsys)
	d.findLostDictionary(fsys)
	d.sidecars = map[string][]byte{}
	for _, e := range d.entries {
		if !metafile.Sidecar(e.Name) || !e.Regular {
			continue
		}
		b, err := d.readFile(fsys, e.Name, metafile.SidecarMax)
		switch {
		case notExist(err), err == errUnread: // removed meanwhile, or a problem by itself
		case err != nil:
			return err
		default:
			d.sidecars[e.Name] = b
		}
	}
	return nil
}

func (d *dirState) readStream(fsys disk.FS) error {
	b, err := d.readFile(fsys, metafile.StreamFile, streamdir.SmallMax)
	switch {
	case notExist(err), err == errUnread:
		d.streamErr = err
		return nil
	case err != nil:
		return err
	}
	d.streamBytes = b
	if d.stream, d.streamErr = metafile.DecodeStream(metafile.StreamFile, b); d.streamErr != nil {
		return nil
	}
	if d.streamErr = checkStream(d.stream); d.streamErr == nil {
		d.setStream(d.stream)
	}
	return nil
}

// checkStream reports whether a stream can be what a stream.json says.
func checkStream(m metafile.Stream) error {
	_, err := segment.ParseLayout(m.Layout)
	switch {
	case err != nil:
		return err
	case !slices.Contains(streamdir.Durabilities[:], m.Durability):
		return fmt.Errorf("durability %q", m.Durability)
	case m.Capacity > streamdir.CapacityMax:
		return fmt.Errorf("capacity %d is above %d", m.Capacity, streamdir.CapacityMax)
	}
	if err := streamdir.CheckCapacity(m.Capacity, m.Schema.Width()); err != nil {
		return err
	}
	return m.Retention.Validate()
}

func (d *dirState) setStream(m metafile.Stream) {
	d.stream, d.schema, d.known = m, m.Schema, true
	d.history = m.Versions()
	d.id, _ = metafile.ParseID(m.ID)
	d.tag = d.schema.Tag(d.id)
}

// commit reports whether numbers go on at the place where the journals stop.
func (d *dirState) commit() bool {
	return d.stream.Durability == streamdir.Durabilities[modeCommit] ||
		d.stream.Durability == streamdir.Durabilities[modeReplicated]
}

// readSegments walks through every sealed file.
func (d *dirState) readSegments(ctx context.Context, fsys disk.FS, before *dirState,
	progress func(done, total int64)) error {
	var total, done int64
	for _, e := range d.entries {
		if first, ok := segment.ParseName(e.Name); ok && e.Regular {
			d.segments = append(d.segments, &segmentFile{name: e.Name, first: first, size: e.Size,
				schema: d.schemaOf(nil, first)})
			total += e.Size
		}
	}
	type outcome struct {
		file *segmentFile
		err  error
	}
	var kept []*segmentFile
	err := parallel.Ordered(ctx, runtime.GOMAXPROCS(0), len(d.segments), func(_, i int) outcome {
		return outcome{d.segments[i], d.readSegment(ctx, fsys, d.segments[i], before)}
	}, func(o outcome) error {
		switch {
		case o.err == nil:
			kept = append(kept, o.file)
		case notExist(o.err): // retired meanwhile
		default:
			return o.err
		}
		done += o.file.size
		if progress != nil {
			progress(done, total)
		}
		return nil
	})
	if err != nil {
		return err
	}
	d.segments = kept
	for _, f := range d.segments {
		if f.err == nil && !f.walk.headOK {
			if err := d.readDamaged(fsys, f); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

func (d *dirState) readSegment(ctx context.Context, fsys disk.FS, f *segmentFile, before *dirState) error {
	path := filepath.Join(d.dir, f.name)
	file, err := fsys.Open(path)
	if err != nil && !notExist(err) && aboutFile(fsys, path, err) {
		f.err = err
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	if f.size, err = file.Size(); err != nil {
		return err
	}
	src := &source{ctx: ctx, r: file, size: f.size}
	f.raw = make([]byte, min(f.size, headerSize))
	if f.err = src.read(f.raw, 0); f.err == nil {
		f.schema = d.schemaOf(f.raw, f.first)
		if before != nil {
			if o := before.file(f.name); o != nil && o.size == f.size && bytes.Equal(o.raw, f.raw) && !o.bad() {
				f.walk = o.walk
				return nil
			}
		}
		f.walk = &segmentWalk{src: src, name: f.name, schema: f.schema, quiet: true}
		f.err = f.walk.run()
		f.walk.src = nil
	}
	return ctx.Err()
}

// file returns the sealed file of that name, or nil.
func (d *dirState) file(name string) *segmentFile {
	i, ok := slices.BinarySearchFunc(d.segments, name,
		func(f *segmentFile, name string) int { return strings.Compare(f.name, name) })
	if !ok {
		return nil
	}
	return d.segments[i]
}

func (d *dirState) readDrops(fsys disk.FS) error {
	b, err := d.readFile(fsys, metafile.DropsFile, streamdir.SmallMax)
	switch {
	case notExist(err):
		return nil
	case err == errUnread:
		d.dropsErr = err
		return nil
	case err != nil:
		return err
	}
	d.dropsBytes = b
	d.drops, d.dropsErr = metafile.DecodeDrops(metafile.DropsFile, b)
	return nil
}
