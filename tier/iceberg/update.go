// Package iceberg makes an Apache Iceberg table of the Parquet files that package tables writes
// next to a stream's segments: Spark, Trino, DuckDB and others see one table that grows, and that
// nobody has to be told of new files for.
//
// The table's metadata is in the bucket, in the folder iceberg below the ID of the stream or set. It is
// of version 2, without partitions, and needs no catalog service: the newest vN.metadata.json is the
// table. Each run compares the table's files with those that the bucket's newest root lists. Another
// engine may compact the table; if it changes rows or columns, updates fail with ErrChanged.
//
// This is a module of its own, as the libraries for Iceberg are large.
package iceberg

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// ErrChanged means that the table's rows, columns, manifests or location are not those that Ledger gave it. Nothing
// was committed. Roll the change back with the other engine, or use Options.Rebuild.
var ErrChanged = errors.New("the table was changed outside Ledger")

// attempts is how often an update starts again because another writer committed first.
const attempts = 5

// Options are those of UpdateArchive.
type Options struct {
	// Rebuild makes the table list exactly the bucket's files, with Ledger's columns. It discards what other
	// engines changed. Their snapshots stay until they expire.
	Rebuild bool
}

// A Report is what Update did.
type Report struct {
	Added, Removed int        // files
	First, End     stream.Seq // the table has the records from First to below End; zero for a set
	Metadata       string     // URL of the newest version
}

// A Result is what UpdateArchive did.
type Result struct {
	Report
	Names []string // URLs of the newest versions of the name tables that changed
}

// Update brings the table up to the files that the bucket's newest root lists: new ones are
// appended, those that have expired are taken out, and old snapshots are forgotten after a day.
// s is the stream's schema, and is replaced by the table's version if that has changed; name is not stored.
// Only the copy of the stream that owns the
// bucket may: others get tier.ErrFenced. If other writers commit first five times in a row, the error is
// table.ErrCommitFailed. After every error but ErrChanged the next call goes on.
//
// UpdateArchive also accepts a set, and keeps the tables of names.
func Update(ctx context.Context, t *tier.Tier, s *schema.Schema, name string) (Report, error) {
	v, err := tables.VersionOf(ctx, t)
	if err != nil {
		return Report{}, err
	}
	if v.Newest > 1 {
		s = v.Schema
	}
	allNanos, err := tables.AllNanos(ctx, s, t)
	if err != nil {
		return Report{}, err
	}
	nullable, err := nullableColumns(s, []*tier.Tier{t})
	if err != nil {
		return Report{}, err
	}
	m := &mirror{c: &catalog{o: t.Objects(folder), folder: folder, owner: t.CheckOwner}, tiers: []*tier.Tier{t},
		schema: schemaOf(s, allNanos), nullable: nullable, version: v.Number, keep: snapshotsKept}
	return m.update(ctx)
}

// UpdateArchive is Update for a stream or a set. The table of a set has the files of all partitions, which
// must be in one bucket. Each name file of the archive becomes a table, too, in the folder of the file's name.
func UpdateArchive(ctx context.Context, a *tables.Archive, o Options) (Result, error) {
	m, err := mirrorOf(ctx, a, o)
	if err != nil {
		return Result{}, err
	}
	names, namesErr := updateNames(ctx, a) // first, so that every visible code has its name
	report, err := m.update(ctx)
	return Result{report, names}, errors.Join(err, namesErr)
}

// A mirror keeps a table equal to the files of some streams.
type mirror struct {
	c        *catalog
	tiers    []*tier.Tier
	isSet    bool
	schema   *iceberg.Schema
	nullable []string // the columns of schema in which the stream declares a null
	version  int      // of the stream's schema
	rebuild  bool
	keep     time.Duration // how long old snapshots stay
}

func mirrorOf(ctx context.Context, a *tables.Archive, o Options) (*mirror, error) {
	tiers, err := a.Tiers()
	if err != nil {
		return nil, err
	}
	c := &catalog{o: a.Objects(folder), folder: folder, owner: a.CheckOwner}
	if a.IsSet() {
		for i, t := range tiers {
			if t.Objects(folder).Bucket() != c.o.Bucket() {
				return nil, fmt.Errorf("%w: partitions 0 and %d have different buckets; run tier set on the set",
					bucket.ErrSettings, i)
			}
			c.others = append(c.others, t.Objects(folder))
		}
	}
	v, err := tables.VersionOf(ctx, tiers...)
	if err != nil {
		return nil, err
	}
	nullable, err := nullableColumns(v.Schema, tiers)
	if err != nil {
		return nil, err
	}
	allNanos, err := tables.AllNanos(ctx, v.Schema, tiers...)
	return &mirror{c: c, tiers: tiers, isSet: a.IsSet(), schema: schemaOf(v.Schema, allNanos), version: v.Number,
		nullable: nullable, rebuild: o.Rebuild, keep: snapshotsKept}, err
}

// change calls f, again if another writer commits first, and then corrects the hint.
func (c *catalog) change(ctx context.Context, f func() error) error {
	err := f()
	for n := 1; n < attempts && errors.Is(err, table.ErrCommitFailed); n++ {
		err = f()
	}
	if err == nil || errors.Is(err, ErrChanged) || errors.Is(err, errCleanUp) {
		err = errors.Join(err, c.mendHint(ctx))
	}
	if err != nil {
		return fmt.Errorf("iceberg: %s: %w", c.o.URL(c.folder), err)
	}
	return nil
}

func (m *mirror) update(ctx context.Context) (report Report, err error) {
	err = m.c.change(ctx, func() (err error) {
		report, err = m.try(ctx)
		return err
	})
	return report, err
}

func (m *mirror) sources(ctx context.Context) ([]source, error) {
	sources := make([]source, len(m.tiers))
	for i, t := range m.tiers {
		list, first, _, err := t.Tables(ctx)
		if err != nil {
			return nil, err
		}
		if sources[i] = (source{tier: t, o: t.Objects(folder), list: list, floor: uint64(first)}); m.isSet {
			sources[i].suffix = fmt.Sprintf(".%d", i)
		}
	}
	return sources, nil
}

// try updates the table in one commit.
func (m *mirror) try(ctx context.Context) (report Report, err error) {
	base, err := m.c.open(ctx, withOptional(m.schema, m.nullable))
	if err != nil {
		return report, err
	}
	sources, err := m.sources(ctx) // after the table, so that it has no file that is newer than the roots
	if err != nil {
		return report, err
	}
	replace, err := m.replacesFiles(ctx, base, sources)
	if err != nil {
		return report, err
	}
	d := &draft{c: m.c, base: base}
	d.addSafeguards()
	var p plan
	if m.rebuild || replace {
		d.reset(withOptional(m.schema, m.nullable))
		p = compare(nil, sources, nil).plan
	} else if err = d.checkShape(m.schema); err == nil {
		d.setSchema(withOptional(base.Schema(), m.nullable))
		p, err = m.c.planFor(ctx, base, sources)
	}
	if err == nil {
		err = p.apply(ctx, d, m.withVersion(progress(sources)))
	}
	if err == nil && len(d.updates) > 0 {
		err = d.expire(m.keep)
	}
	if err != nil {
		return report, err
	}
	if report.Metadata, err = d.commit(ctx); report.Metadata != "" {
		report.Added, report.Removed = len(p.add), len(p.remove)
		if first, end := sources[0].bounds(); !m.isSet {
			report.First, report.End = stream.Seq(first), stream.Seq(end)
		}
	}
	return report, err
}

// versionProperty of a snapshot is the version of the stream's schema that its files have. Version 1 omits it.
const versionProperty = "ledger.schema"

// withVersion adds the mirror's schema version to the properties of a snapshot.
func (m *mirror) withVersion(p iceberg.Properties) iceberg.Properties {
	if m.version > 1 {
		p[versionProperty] = strconv.Itoa(m.version)
	}
	return p
}

// replacesFiles reports whether the table has files of an earlier schema version than the sources. One commit then
// replaces its columns and all its files, so no engine reads a file without one of the table's columns. Until
// the new files have all of the table's records, the error is stream.ErrBusy.
func (m *mirror) replacesFiles(ctx context.Context, base *table.Table, sources []source) (bool, error) {
	version := max(1, m.version)
	for _, s := range sources {
		state, err := s.tier.TableState(ctx) // after the list, so the list is not of a later version
		if err != nil {
			return false, err
		}
		_, end := s.bounds()
		if state.Begun && state.Version != version || end < uint64(state.Due) ||
			len(s.list) > 0 && max(1, s.list[0].Schema) != version {
			return false, fmt.Errorf("%w: the files of a new schema version are not all written; the table stays "+
				"as it is until a later run", stream.ErrBusy)
		}
	}
	last, _ := history(base, sources[0])
	return m.version > 1 && last[versionProperty] != strconv.Itoa(m.version), nil
}
