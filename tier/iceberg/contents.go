package iceberg

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// Properties of Ledger's snapshots: the files have the records from the one to below the other. In the
// table of a set, a point and the partition follow the name. The table's properties hold a copy of
// the latest values, which outlasts the expiry of snapshots.
const (
	firstProperty = "ledger.first"
	endProperty   = "ledger.end"
)

// A source is what the newest root of a stream or partition lists.
type source struct {
	tier   *tier.Tier
	o      *tier.Objects
	suffix string // of its properties
	list   []tier.Table
	floor  uint64 // the records below have expired
}

// bounds returns the range of the listed files.
func (s source) bounds() (first, end uint64) {
	if len(s.list) == 0 {
		return s.floor, s.floor
	}
	return s.list[0].First, s.list[len(s.list)-1].End
}

// reached returns the range that p records for the source; zeros if it has none.
func (s source) reached(p iceberg.Properties) (first, end uint64) {
	first, _ = strconv.ParseUint(p[firstProperty+s.suffix], 10, 64)
	end, _ = strconv.ParseUint(p[endProperty+s.suffix], 10, 64)
	return first, end
}

// progress returns the properties of a table that has all listed files.
func progress(sources []source) iceberg.Properties {
	p := iceberg.Properties{}
	for _, s := range sources {
		first, end := s.bounds()
		p[firstProperty+s.suffix], p[endProperty+s.suffix] = strconv.FormatUint(first, 10), strconv.FormatUint(end, 10)
	}
	return p
}

// history returns the properties of Ledger's last commit to the current branch, and the last snapshot
// since then that is not a compaction, if any.
func history(t *table.Table, s source) (last iceberg.Properties, change *table.Snapshot) {
	if t.CurrentSnapshot() == nil {
		return nil, nil
	}
	for _, snap := range table.AncestorsOf(t.CurrentSnapshot().SnapshotID, t.SnapshotByID) {
		if snap.Summary == nil {
			continue
		}
		if snap.Summary.Properties[endProperty+s.suffix] != "" {
			return snap.Summary.Properties, change
		}
		if change == nil && snap.Summary.Operation != table.OpReplace {
			change = &snap
		}
	}
	return t.Properties(), change
}

// liveFiles returns the data files of the current snapshot by canonical URL. A file that is listed twice,
// a delete file and a missing manifest are ErrChanged.
func (c *catalog) liveFiles(ctx context.Context, t *table.Table) (map[string]iceberg.DataFile, error) {
	live, fs := make(map[string]iceberg.DataFile), c.files(ctx)
	if t.CurrentSnapshot() == nil {
		return live, nil
	}
	manifests, err := t.CurrentSnapshot().Manifests(fs)
	if err != nil {
		return nil, manifestError(err)
	}
	for _, m := range manifests {
		for entry, err := range m.Entries(fs, true) {
			if err != nil {
				return nil, manifestError(err)
			}
			f := entry.DataFile()
			url := canonical(f.FilePath())
			if f.ContentType() != iceberg.EntryContentData {
				return nil, fmt.Errorf("%w: rows are deleted by %s", ErrChanged, url)
			}
			if live[url] != nil {
				return nil, fmt.Errorf("%w: it lists %s twice", ErrChanged, url)
			}
			live[url] = f
		}
	}
	return live, nil
}

// manifestError adds ErrChanged to the error of a manifest that was deleted or hidden.
func manifestError(err error) error {
	if errors.Is(err, bucket.ErrNotFound) {
		return fmt.Errorf("%w: %w", ErrChanged, err)
	}
	return err
}

// checkShape returns ErrChanged unless files with the schema want can be added to the table.
// Other engines may add optional columns.
func (d *draft) checkShape(want *iceberg.Schema) error {
	if d.moved() {
		return fmt.Errorf("%w: its location is %s", ErrChanged, d.base.Location())
	}
	if !d.base.Spec().IsUnpartitioned() {
		return fmt.Errorf("%w: it is partitioned", ErrChanged)
	}
	for _, w := range want.Fields() {
		if f, ok := d.base.Schema().FindFieldByID(w.ID); !ok || f.Name != w.Name || !f.Type.Equals(w.Type) {
			return fmt.Errorf("%w: column %s was dropped, renamed or given another type", ErrChanged, w.Name)
		}
	}
	for _, f := range d.base.Schema().Fields() {
		if _, ok := want.FindFieldByID(f.ID); !ok && f.Required {
			return fmt.Errorf("%w: it requires the column %s, which the records lack", ErrChanged, f.Name)
		}
	}
	return nil
}
