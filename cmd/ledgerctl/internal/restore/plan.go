package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// A Plan is what a restore will do.
type Plan struct {
	o        Options
	dest     *destination
	backups  []backupDir // newest first
	archives []*archive
	items    []*item
	removed  []*item // the destination records these, so that its backups free their names
	unread   []unread

	histories []string // the directories in which backups have kept records that their streams had lost
}

// An unread is a copy or a source that cannot be read.
type unread struct {
	name string // of the stream, if that is known
	err  error
}

// NewPlan reads the sources and the destination, and changes nothing.
func NewPlan(ctx context.Context, o Options) (*Plan, error) {
	if o.fsys == nil {
		o.fsys = disk.OS()
	}
	if o.openBucket == nil {
		o.openBucket = bucket.Open
	}
	dest, err := readDestination(o.fsys, o.Dest)
	if err != nil {
		return nil, err
	}
	p := &Plan{o: o, dest: dest}
	if err := p.readSources(ctx); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	slices.SortStableFunc(p.items, func(a, b *item) int {
		return cmp.Or(strings.Compare(a.name, b.name), b.latest().Compare(a.latest()))
	})
	if len(p.items) == 0 && len(p.unread) == 0 {
		return nil, fmt.Errorf("%w: the sources have no streams", stream.ErrNotFound)
	}
	p.decide()
	if err := p.choose(); err != nil {
		return nil, err
	}
	p.noteDoubts()
	for _, it := range p.with(Restore) {
		if err := p.prepare(it); err != nil {
			return nil, err
		}
	}
	p.warnOfHistories()
	p.warnOfRefusals()
	return p, nil
}

func (p *Plan) warn(format string, args ...any) { p.o.Warn(fmt.Sprintf(format, args...)) }

func (p *Plan) readSources(ctx context.Context) error {
	for _, dir := range p.o.Backups {
		if within(p.o.Dest, dir) {
			return fmt.Errorf("%w: %s is the backup %s, or lies in it", stream.ErrOption, p.o.Dest, dir)
		}
		b, err := p.openBackup(dir)
		if err != nil {
			return err
		}
		p.backups = append(p.backups, b)
	}
	slices.SortStableFunc(p.backups, func(a, b backupDir) int { return b.At.Compare(a.At) })
	for _, b := range p.backups {
		if err := p.addBackup(b); err != nil {
			return err
		}
	}
	for _, place := range p.o.Buckets {
		err := p.addArchive(ctx, place).err
		if errors.Is(err, tier.ErrUnavailable) && len(p.o.Backups)+len(p.o.Buckets) > 1 { // the others may be all
			p.unread = append(p.unread, unread{err: err})
		} else if err != nil {
			return err
		}
	}
	if !p.o.OnlyListed {
		p.addNamedArchives(ctx)
		for _, a := range p.archives[:len(p.o.Buckets)] {
			p.warnOfPrefixes(ctx, a)
		}
	}
	return nil
}

func within(path, dir string) bool {
	path, _ = filepath.Abs(path) // without a working directory, reading them fails
	dir, _ = filepath.Abs(dir)
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}

// itemFor returns the item with an ID, and adds it if it is new. One ID has several items only if one backup has it
// under several names, because the store had a stream and its copy.
func (p *Plan) itemFor(id, name, backup string) *item {
	if metafile.CheckName(name) != nil {
		name = id
	}
	var renamed *item
	for _, it := range p.items {
		if it.id == id && it.name == name {
			return it
		}
		if it.id == id && (backup == "" || it.origin != backup) {
			renamed = it
		}
	}
	if renamed != nil {
		return renamed
	}
	it := &item{id: id, name: name, origin: backup}
	p.items = append(p.items, it)
	return it
}

// setHistoriesApart takes the copies out of a part that their own backup has superseded: the stream lost its name, came
// back from an earlier state, and was backed up again.
func (p *Plan) setHistoriesApart(x *part) {
	all := slices.Clone(x.copies)
	x.copies = slices.DeleteFunc(x.copies, func(c *saved) bool {
		superseded := slices.ContainsFunc(all, func(next *saved) bool {
			return next.source == c.source && next.writtenAfter(c) && c.forkFrom(next) < c.end
		})
		if superseded {
			p.histories = append(p.histories, c.wholeDir())
		}
		return superseded
	})
}

// addRenamed lets the copies under a part's former names supply the records that it has dropped since.
func (p *Plan) addRenamed(x *part) {
	for _, c := range x.renamed {
		from := min(c.forkFrom(x.copies[0]), x.copies[0].end)
		x.forked = append(x.forked, c.before(from))
		if from < c.end {
			p.warn("the records [%d, %d) in %s are left out, because they are of another history than %s; to get them, "+
				"copy that directory", from, c.end, c.dir, x.name)
		}
	}
}

// warnOfRefusals names the streams that the last run of a backup has not copied.
func (p *Plan) warnOfRefusals() {
	for _, b := range p.backups {
		for _, name := range slices.Sorted(maps.Keys(b.Refused)) {
			isWanted := slices.ContainsFunc(p.items, func(it *item) bool { return it.name == name })
			if isWanted || len(p.o.Streams) == 0 {
				p.warn("the last backup to %s has not copied %s, so its copy may be outdated, or of another stream: %s",
					b.dir, name, b.Refused[name])
			}
		}
	}
}

// warnOfHistories names the histories that backups have set aside. They fit into no restored stream.
func (p *Plan) warnOfHistories() {
	for _, dir := range p.histories {
		name := filepath.Base(dir)
		set := strings.TrimSuffix(name, filepath.Ext(name)) // if it is a partition's
		kept, _ := backup.Identify(p.o.fsys, dir)           // the stream may have another name by now
		isOwner := func(it *item) bool {
			hasID := slices.ContainsFunc(it.parts, func(x *part) bool { return x.has(kept.First) })
			return hasID || it.name == name || it.name == set
		}
		if slices.ContainsFunc(p.items, isOwner) {
			p.warn("%s has two histories: %s; the second is left out, and ledgerctl restore %s NEWDIR restores it", name,
				backup.Histories(dir), filepath.Dir(dir))
		}
	}
}

const archiveRemedy = "restore their objects, or pass --thin to leave them in the bucket"

// prepare orders an item's copies, and notes what they lack.
func (p *Plan) prepare(it *item) error {
	for _, x := range it.parts {
		if len(x.copies) == 0 { // no backup has succeeded since the rename
			x.copies, x.renamed = x.renamed, nil
		}
	}
	if len(it.copies()) == 0 {
		it.action = Missing
		it.problem("%s is not restored: the store had it, but no source has a copy that can be read", it.name)
		return nil
	}
	for _, x := range it.parts {
		p.setHistoriesApart(x)
	}
	if err := it.order(); err != nil {
		it.action = Ambiguous
		it.problem("%s is not restored: %w", it.name, err)
		return nil
	}
	var failed []*archive
	for _, x := range it.parts {
		if len(x.copies) == 0 {
			continue
		}
		p.addRenamed(x)
		a := p.archiveAt(it.settingsOf(x).bucket)
		if a != nil && a.err != nil && !slices.Contains(failed, a) {
			failed = append(failed, a)
			it.problem("%s may lack its newest records, because its bucket cannot be read: %w", it.name, a.err)
		}
		if c := x.copies[0]; c.unadopted {
			p.warn("%s comes from %s, to which a directory has uploaded that had moved, or was a test copy; check its "+
				"newest records", x.name, c.source)
		}
		if offline := x.offline(p.thinIn(it, x)); len(offline) > 0 {
			it.problem("the records %s of %s are in an archive storage class, and no other source has them: %s",
				rangesText(offline), x.name, archiveRemedy)
		}
		stranded := x.stranded()
		switch {
		case len(stranded) == 0:
		case a == nil && p.o.OnlyListed:
			p.warn("%s depends on its bucket for the records %s", x.name, rangesText(stranded))
		default:
			it.problem("the records %s of %s had moved to a bucket, and no source has them", rangesText(stranded), x.name)
		}
	}
	done, err := p.dest.check(it)
	if done {
		it.action = Done
	}
	return err
}

// thinIn returns the archive in which a part's records may stay, or nil.
func (p *Plan) thinIn(it *item, x *part) *archive {
	if !p.o.Thin {
		return nil
	}
	return p.archiveAt(it.settingsOf(x).bucket)
}

func (p *Plan) with(action Action) []*item {
	return slices.DeleteFunc(slices.Clone(p.items), func(it *item) bool { return it.action != action })
}

func (p *Plan) unreadErrors() (all []error) {
	for _, u := range p.unread {
		all = append(all, u.err)
	}
	return all
}

// Problems returns an error for each thing that is known not to be restorable.
func (p *Plan) Problems() []error {
	all := p.unreadErrors()
	for _, it := range p.items {
		if it.action != Removed && it.action != Replaced {
			all = append(all, it.problems...)
		}
	}
	return all
}

// A Step is one line of a plan: a stream, a partition, or a set that is left out.
type Step struct {
	Name   string
	ID     string // of the stream, or of the whole set
	Action Action
	Source string // of the newest copy
	End    uint64 // the sequence number after its last record
}

// Steps returns the plan by name.
func (p *Plan) Steps() (steps []Step) {
	for _, it := range p.items {
		if it.action != Restore && it.action != Done {
			steps = append(steps, Step{Name: it.name, ID: it.id, Action: it.action})
			continue
		}
		for _, x := range it.parts {
			s := Step{Name: x.name, ID: it.id, Action: Missing}
			if len(x.copies) > 0 {
				s.Action, s.Source, s.End = it.action, x.copies[0].source, x.copies[0].end
			}
			steps = append(steps, s)
		}
	}
	return steps
}
