package iceberg

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/tier"
)

// A plan is the files to add to a table and to remove from it, by URL.
type plan struct{ add, remove []string }

// A listed is one file of a root.
type listed struct {
	source *source
	tier.Table
}

func (l listed) url() string { return l.source.o.URL(l.Key()) }

// A difference is how a table's files differ from those that the roots list.
type difference struct {
	plan                 // new and expired files
	absent      []listed // files that Ledger added and the table no longer has
	foreign     []string // files that another engine wrote
	foreignRows int64    // in these
	expiredSpan int64    // sequence numbers that expired since Ledger's last commit
}

func compare(live map[string]iceberg.DataFile, sources []source, last iceberg.Properties) (d difference) {
	rest := maps.Clone(live)
	for i, s := range sources {
		first, end := s.reached(last)
		if now, _ := s.bounds(); first < min(now, end) {
			d.expiredSpan += int64(min(now, end) - first)
		}
		for _, b := range s.list {
			switch l := (listed{&sources[i], b}); {
			case rest[l.url()] != nil:
				delete(rest, l.url())
			case b.First < end:
				d.absent = append(d.absent, l)
			default:
				d.add = append(d.add, l.url())
			}
		}
	}
	for url, f := range rest {
		if slices.ContainsFunc(sources, func(s source) bool { return s.hasExpired(url) }) {
			d.remove = append(d.remove, f.FilePath())
		} else {
			d.foreign, d.foreignRows = append(d.foreign, f.FilePath()), d.foreignRows+f.Count()
		}
	}
	return d
}

// hasExpired reports whether url is a file of the source whose records have all expired.
func (s source) hasExpired(url string) bool {
	key, inside := s.o.Key(url)
	b, ok := tier.ParseTableKey(key)
	return inside && ok && b.End <= s.floor
}

// absentRows returns the rows of the absent files. It reads no footer if their ranges explain the foreign rows.
func (d difference) absentRows(ctx context.Context) (rows int64, err error) {
	for _, l := range d.absent {
		rows += int64(l.End - l.First)
	}
	if rows == d.foreignRows {
		return rows, nil
	}
	rows = 0
	for _, l := range d.absent {
		n, err := tables.Rows(ctx, l.source.tier, l.Table)
		if err != nil {
			return 0, err
		}
		rows += n
	}
	return rows, nil
}

// planFor returns the changes that give t each listed record once. It is ErrChanged if t has other rows
// than Ledger gave it.
func (c *catalog) planFor(ctx context.Context, t *table.Table, sources []source) (plan, error) {
	live, err := c.liveFiles(ctx, t)
	if err != nil {
		return plan{}, err
	}
	last, change := history(t, sources[0])
	d := compare(live, sources, last)
	if len(d.absent)+len(d.foreign) == 0 {
		return d.plan, nil
	}
	if change != nil {
		return plan{}, fmt.Errorf("%w: snapshot %d (%s) added or removed rows", ErrChanged, change.SnapshotID,
			change.Summary.Operation)
	}
	rows, err := d.absentRows(ctx)
	switch {
	case err != nil:
		return plan{}, err
	case d.foreignRows == rows: // a compaction
		return d.plan, nil
	case d.foreignRows < rows || d.foreignRows > rows+d.expiredSpan:
		return plan{}, fmt.Errorf("%w: files of another engine have %d rows in place of %d", ErrChanged,
			d.foreignRows, rows)
	}
	// Compacted files hold expired records, so the original files of the other records take their place.
	d.remove = append(d.remove, d.foreign...)
	for _, l := range d.absent {
		d.add = append(d.add, l.url())
	}
	return d.plan, nil
}

// apply adds the plan's snapshot to a draft.
func (p plan) apply(ctx context.Context, d *draft, reached iceberg.Properties) error {
	if len(p.add)+len(p.remove) == 0 {
		return nil
	}
	return d.edit(func(tx *table.Transaction) (err error) {
		if len(p.remove) > 0 {
			err = tx.ReplaceDataFiles(ctx, p.remove, p.add, reached)
		} else {
			err = tx.AddFiles(ctx, p.add, reached, true) // the plan has no file that the table has
		}
		if err != nil {
			return err
		}
		return tx.SetProperties(reached)
	})
}
