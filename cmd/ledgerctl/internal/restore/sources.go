package restore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// A backupDir is a directory that ledgerctl backup or cluster backup has written.
type backupDir struct {
	dir string
	backup.Contents

	single    bool              // dir is the copy of one stream or set
	lastNames map[string]string // by ID, of the streams that the store no longer had: see findLastNames
}

// AwaitBackups waits for the jobs that are writing the sources, and keeps later ones waiting until end is called. A
// restore would otherwise mix the files of two runs.
func AwaitBackups(ctx context.Context, o Options) (end func(), _ error) {
	var ends []func()
	end = func() {
		for _, f := range ends {
			f()
		}
	}
	for _, dir := range o.Backups {
		f, err := backup.BeginReading(ctx, dir, o.Warn)
		if err != nil {
			end()
			return nil, err
		}
		ends = append(ends, f)
	}
	return end, nil
}

// openBackup refuses what is no backup.
func (p *Plan) openBackup(dir string) (backupDir, error) {
	has := func(name string) bool {
		_, err := p.o.fsys.Stat(filepath.Join(dir, name))
		return err == nil
	}
	switch {
	case has(metafile.StreamFile), has(metafile.PartitionsFile):
		if has(filepath.Join("..", metafile.PartitionsFile)) {
			return backupDir{}, fmt.Errorf("%w: %s is one partition: give its set", stream.ErrOption, dir)
		}
		return backupDir{dir: dir, single: true}, nil
	case has(metafile.NodeDir):
		return backupDir{}, fmt.Errorf("%w: %s is a cluster's node: run ledgerctl cluster backup on it first",
			stream.ErrOption, dir)
	case has(metafile.UnfinishedBackup):
		p.warn("the last backup to %s is unfinished, so its streams end at different moments, and some may be "+
			"missing", dir)
	}
	c, err := backup.ReadContents(dir)
	if errors.Is(err, stream.ErrCorrupt) {
		p.unread = append(p.unread, unread{err: fmt.Errorf("%w; streams may be missing, and removed ones return", err)})
	} else if err != nil {
		return backupDir{}, err
	}
	return backupDir{dir: dir, Contents: c}, nil
}

// addBackup takes the streams that a backup lists, and all copies in it. Newer backups come first.
func (p *Plan) addBackup(b backupDir) error {
	if b.single {
		dir, err := filepath.Abs(b.dir) // the stream gets the directory's name
		if err != nil {
			return err
		}
		return p.addCopy(b, dir)
	}
	for _, name := range slices.Sorted(maps.Keys(b.Streams)) {
		it := p.itemFor(b.Streams[name], name, b.dir)
		it.seen, it.currentIn = later(it.seen, b.At), append(it.currentIn, b.dir)
	}
	dirs, err := p.folders(b.dir)
	if err != nil {
		return err
	}
	if len(dirs) == 0 && b.At.IsZero() {
		return fmt.Errorf("%w: %s has no streams; check that its share is mounted", stream.ErrNotFound, b.dir)
	}
	older, err := p.folders(filepath.Join(b.dir, backup.Older))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, folder := range older {
		kept, err := p.folders(folder)
		if err != nil {
			return err
		}
		if backup.IsHistory(folder) {
			p.histories = append(p.histories, kept...)
		} else {
			dirs = append(dirs, kept...)
		}
	}
	b.lastNames = p.findLastNames(b, dirs)
	for _, dir := range dirs {
		if err := p.addCopy(b, dir); err != nil {
			p.unread = append(p.unread, unread{filepath.Base(dir), fmt.Errorf("%s cannot be read: %w", dir, err)})
		}
	}
	return nil
}

// folders returns the paths in dir that may be streams.
func (p *Plan) folders(dir string) (paths []string, _ error) {
	entries, err := p.o.fsys.ReadDir(dir)
	for _, e := range entries {
		isFolder := e.Dir || e.Link
		if isFolder && !strings.HasPrefix(e.Name, ".") && e.Name != "lost+found" {
			paths = append(paths, filepath.Join(dir, e.Name))
		}
	}
	return paths, err
}

// addCopy takes the stream or set in dir.
func (p *Plan) addCopy(b backupDir, dir string) error {
	layout, err := partition.ReadLayout(dir)
	if err == nil {
		return p.addSet(b, dir, layout)
	}
	if !errors.Is(err, stream.ErrNotFound) {
		return err
	}
	c, err := readCopy(p.o.fsys, b.dir, dir, b.At)
	if errors.Is(err, stream.ErrNotFound) && p.holdsNoStream(dir) {
		return p.passOver(dir)
	}
	if err != nil {
		return err
	}
	it, renamed := p.itemOfCopy(b, c.settings.ID, dir)
	c.renamed = renamed
	b.expect(it, c)
	it.add(0, c)
	return nil
}

// passOver warns of a directory that is no stream, and fails if it holds some.
func (p *Plan) passOver(dir string) error {
	nested, err := backup.Nested(dir)
	if err != nil {
		return err
	}
	for _, stream := range nested {
		isParent := func(source string) bool { return within(source, filepath.Dir(stream)) && within(stream, source) }
		if !slices.ContainsFunc(p.o.Backups, isParent) {
			err := fmt.Errorf("%s is not restored, because it lies in a subdirectory; give %s as a SOURCE", stream,
				filepath.Dir(stream))
			p.unread = append(p.unread, unread{filepath.Base(stream), err})
		}
	}
	if len(nested) == 0 {
		p.warn("%s is not a stream, so nothing of it is restored", dir)
	}
	return nil
}

// expect counts the records that the backup has recorded among those of a copy, so that their loss is named.
func (b backupDir) expect(it *item, c *saved) {
	path, _ := filepath.Rel(b.dir, c.dir) // it was joined to b.dir
	path = filepath.ToSlash(path)
	if name, _, _ := strings.Cut(path, "/"); b.Streams[name] == it.id {
		c.held = c.held.Add(c.end, max(c.end, b.Ends[path]))
	}
}

// holdsNoStream reports whether dir has neither the remains of a stream nor partitions.
func (p *Plan) holdsNoStream(dir string) bool {
	entries, err := p.o.fsys.ReadDir(dir)
	return err == nil && !slices.ContainsFunc(entries, func(e disk.Entry) bool {
		return streamdir.Owns(e.Name) || e.Name == partition.Dir("", 0)
	})
}

func (p *Plan) addSet(b backupDir, dir string, layout partition.Layout) error {
	it, renamed := p.itemOfCopy(b, metafile.FormatID(layout.ID), dir)
	it.grow(layout)
	for i := range partition.Max { // an interrupted backup may have more partitions than its layout
		part := partition.Dir(dir, i)
		c, err := readCopy(p.o.fsys, b.dir, part, b.At)
		switch {
		case err == nil:
			c.renamed = renamed
			b.expect(it, c)
			it.add(i, c)
		case i >= layout.Partitions:
			return nil
		default:
			it.problem("%s cannot be read: %w", part, err)
		}
	}
	return nil
}

// itemOfCopy returns the item of a copy in a backup, and whether the stream was renamed after that copy.
func (p *Plan) itemOfCopy(b backupDir, id, dir string) (it *item, renamed bool) {
	name := filepath.Base(dir)
	for _, other := range slices.Sorted(maps.Keys(b.Streams)) {
		if b.Streams[other] == id && b.Streams[name] != id {
			return p.itemFor(id, other, b.dir), true
		}
	}
	if last, known := b.lastNames[id]; known && last != name {
		return p.itemFor(id, last, b.dir), true
	}
	it = p.itemFor(id, name, b.dir)
	it.unrecorded = it.unrecorded || (b.At.IsZero() && !b.single)
	if !within(dir, filepath.Join(b.dir, backup.Older)) {
		it.currentIn = append(it.currentIn, b.dir)
	}
	return it, false
}

// An archive is a bucket with a prefix.
type archive struct {
	place    tier.Settings
	bucket   bucket.Bucket
	removals map[string]tierapi.Removal
	former   []tier.Settings // where its streams say that it is; other than place if it has moved
	err      error           // why it cannot be read
}

// listPatience bounds the first requests, because the bucket of an old copy may be gone for good.
const listPatience = 20 * time.Second

// addArchive takes the streams of a bucket.
func (p *Plan) addArchive(ctx context.Context, place tier.Settings) *archive {
	a := &archive{place: place}
	p.archives = append(p.archives, a)
	if a.bucket, a.err = p.o.openBucket(place.URL, place.Options); a.err != nil {
		return a
	}
	hasty := tier.Options{Logger: p.o.Logger, Patience: listPatience}
	a.removals, a.err = tier.Removals(ctx, a.bucket, hasty)
	if a.err != nil {
		return a
	}
	streams, err := tier.Streams(ctx, a.bucket, tier.Options{Logger: p.o.Logger})
	a.err = err
	for _, s := range streams {
		if err := p.addUploaded(ctx, a, s); err != nil {
			p.unread = append(p.unread, unreadIn(a, s, err))
		}
	}
	return a
}

func unreadIn(a *archive, s tier.StreamInfo, err error) unread {
	name := s.Name
	if s.Set != nil {
		name = s.Set.Name
	}
	return unread{name, fmt.Errorf("stream %s %q in %s cannot be read: %w", s.ID, name, a.place.URL, err)}
}

func (p *Plan) addUploaded(ctx context.Context, a *archive, s tier.StreamInfo) error {
	found, err := tier.Preview(ctx, a.bucket, s.ID, tier.Options{})
	if err != nil {
		return err
	}
	c := &saved{source: a.place.URL, archive: a, at: found.At, held: found.Held, expired: found.Expired,
		end: found.End, bytes: s.Bytes, evidence: found.Evidence, offline: found.Offline, unadopted: found.Unadopted}
	if err := c.decode(found.Files); err != nil {
		return err
	}
	a.former = append(a.former, c.bucket())
	it, index := p.holderOf(s)
	if it == nil {
		return errors.New("it appears to be a partition, but the bucket does not record its set; restore it with " +
			"ledgerctl tier restore --stream, as docs/advisories.md describes")
	}
	if s.Set != nil && s.Set.ID == it.id {
		it.grow(tier.Sets([]tier.StreamInfo{s})[0].Layout)
	}
	it.add(index, c)
	it.unrecorded = it.unrecorded || !found.RecordsRemovals
	removal, recorded := a.removals[s.ID]
	switch {
	case !recorded, removal.Owner == tierapi.Owner{}:
		it.uploaded = later(it.uploaded, found.At)
		delete(a.removals, s.ID)
	case removal.Owner != found.Owner: // it was restored and adopted since
		it.seen = later(it.seen, found.At)
		delete(a.removals, s.ID)
	case removal.Overtaken(found):
		it.overtaken, it.uploaded = true, later(it.uploaded, found.At)
	}
	if found.Damaged {
		it.problem("%w: %s has lost objects of %s, so its newest records or state may be missing", tier.ErrCorrupt,
			a.place.URL, it.name)
	}
	return nil
}

// holderOf returns the item that a bucket's stream belongs to, and its partition. It is nil if the set is unknown.
func (p *Plan) holderOf(s tier.StreamInfo) (*item, int) {
	if s.Set != nil {
		return p.itemFor(s.Set.ID, s.Set.Name, ""), s.Set.Index
	}
	if !s.UnknownSet() {
		return p.itemFor(s.ID, s.Name, ""), 0
	}
	for _, it := range p.items {
		if i := slices.IndexFunc(it.parts, func(x *part) bool { return x.has(s.ID) }); i >= 0 {
			return it, i
		}
	}
	return nil, 0
}

// archiveAt returns the archive that tier settings mean, even if it has moved, or nil.
func (p *Plan) archiveAt(s tier.Settings) *archive {
	if s.URL == "" {
		return nil
	}
	i := slices.IndexFunc(p.archives, func(a *archive) bool { return a.place.SameBucket(s) })
	if i < 0 {
		i = slices.IndexFunc(p.archives, func(a *archive) bool { return slices.ContainsFunc(a.former, s.SameBucket) })
	}
	if i < 0 {
		return nil
	}
	return p.archives[i]
}

// addNamedArchives takes the other buckets that the copies in backups name.
func (p *Plan) addNamedArchives(ctx context.Context) {
	for _, it := range p.items {
		for _, c := range it.copies() {
			if place := c.bucket(); place.URL != "" && c.archive == nil && p.archiveAt(place) == nil {
				p.addArchive(ctx, place)
			}
		}
	}
}

// warnOfPrefixes names the archives directly below a bucket's prefix that are no source. They may be another store's.
func (p *Plan) warnOfPrefixes(ctx context.Context, a *archive) {
	lister, ok := a.bucket.(bucket.FolderLister)
	if a.err != nil || !ok {
		return
	}
	names, _ := lister.Folders(ctx) // the credentials may be for some streams only
	for _, name := range names {
		if _, err := metafile.ParseID(name); err == nil {
			continue
		}
		place := a.place
		place.URL = strings.TrimSuffix(place.URL, "/") + "/" + url.PathEscape(name)
		b, err := p.o.openBucket(place.URL, place.Options)
		if err != nil || p.archiveAt(place) != nil {
			continue
		}
		quiet := tier.Options{Logger: slog.New(slog.DiscardHandler), Patience: -1}
		if streams, _ := tier.Streams(ctx, b, quiet); len(streams) > 0 { // a folder that fails may be anything
			p.warn("%s is an archive of its own, and is not read; if it belongs to this store, add its URL", place.URL)
		}
	}
}
