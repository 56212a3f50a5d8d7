package iceberg

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/tier/bucket"
)

// snapshotsKept is how long older snapshots stay that no ref names: queries may be reading them.
const snapshotsKept = 24 * time.Hour

var errCleanUp = errors.New("the commit succeeded, but old metadata was not deleted")

// A draft collects the changes of one commit. It commits only on top of the version that it began with,
// so any concurrent commit fails it, whatever that changed and whatever retries the table's properties allow.
type draft struct {
	c       *catalog
	base    *table.Table
	updates []table.Update
	expired []int64 // snapshots
}

func (d *draft) add(updates ...table.Update) { d.updates = append(d.updates, updates...) }

// view returns a table with updates applied to m.
func (c *catalog) view(m table.Metadata, updates ...table.Update) (*table.Table, error) {
	m, err := table.UpdateTableMetadata(m, updates, "")
	if err != nil {
		return nil, err
	}
	return table.New(identifier, m, "", c.fs, nil), nil
}

// edit adds the changes that f makes in a transaction on the draft's state.
func (d *draft) edit(f func(*table.Transaction) error) error {
	now, err := d.c.view(d.base.Metadata(), d.updates...)
	if err != nil {
		return err
	}
	tx := now.NewTransaction()
	if err := f(tx); err != nil {
		return err
	}
	changes, err := tx.TableCommit()
	d.add(changes.Updates...)
	return err
}

// addSafeguards sets the safeguards that the table lacks.
func (d *draft) addSafeguards() {
	for key, value := range safeguards {
		if _, ok := d.base.Properties()[key]; !ok {
			d.add(table.NewSetPropertiesUpdate(iceberg.Properties{key: value}))
		}
	}
}

// moved reports whether the table was written at another URL.
func (d *draft) moved() bool { return canonical(d.base.Location()) != d.c.o.URL(d.c.folder) }

// lastAdded names, in an update, the schema or the partition spec of the one before.
const lastAdded = -1

// setSchema gives the table the schema s, unless it has that.
func (d *draft) setSchema(s *iceberg.Schema) {
	if !d.base.Schema().Equals(s) {
		added := iceberg.NewSchemaWithIdentifiers(0, s.IdentifierFieldIDs, s.Fields()...) // the library sets its ID
		d.add(table.NewAddSchemaUpdate(added), table.NewSetCurrentSchemaUpdate(lastAdded),
			table.NewRemovePropertiesUpdate([]string{table.DefaultNameMappingKey}))
	}
}

// reset empties the table and gives it the schema s. Earlier snapshots stay, unless the table has moved or
// their files cannot be read with s: a rollback or a branch would then give wrong values.
func (d *draft) reset(s *iceberg.Schema) {
	if d.base.CurrentSnapshot() != nil {
		d.add(table.NewRemoveSnapshotRefUpdate(table.MainBranch))
	}
	if !d.base.Spec().IsUnpartitioned() {
		d.add(table.NewAddPartitionSpecUpdate(iceberg.UnpartitionedSpec, false),
			table.NewSetDefaultSpecUpdate(lastAdded))
	}
	d.setSchema(s)
	if d.moved() {
		d.add(table.NewSetLocationUpdate(d.c.o.URL(d.c.folder)),
			table.NewRemoveSnapshotsUpdate(snapshotIDs(d.base), false))
	} else if !readsFilesOf(s, d.base.Schema()) {
		d.expired = snapshotIDs(d.base)
		d.add(table.NewRemoveSnapshotsUpdate(d.expired, false))
	}
}

func snapshotIDs(t *table.Table) (ids []int64) {
	for _, s := range t.Metadata().Snapshots() {
		ids = append(ids, s.SnapshotID)
	}
	return ids
}

// allowCleanup lifts a safeguard in memory only. Ledger's own cleanup deletes no records: see files.Remove.
func allowCleanup() table.Update {
	return table.NewSetPropertiesUpdate(iceberg.Properties{table.GCEnabledKey: "true"})
}

// expire drops the snapshots that are older than age. The base's current snapshot stays, whatever its age.
func (d *draft) expire(age time.Duration) error {
	if d.moved() || len(d.expired) > 0 {
		return nil // reset has dropped them all
	}
	before, err := d.c.view(d.base.Metadata(), allowCleanup())
	if err != nil {
		return err
	}
	tx := before.NewTransaction()
	if err := tx.ExpireSnapshots(table.WithOlderThan(age), table.WithRetainLast(1)); err != nil {
		return err
	}
	after, err := tx.StagedTable()
	if err != nil {
		return err
	}
	d.expired = slices.DeleteFunc(snapshotIDs(before), func(id int64) bool { return after.SnapshotByID(id) != nil })
	if len(d.expired) > 0 {
		d.add(table.NewRemoveSnapshotsUpdate(d.expired, false))
	}
	return nil
}

// commit stores the next version, if anything changed, and returns the URL of the table's version.
// After an error other than table.ErrCommitFailed the version may be stored or not.
func (d *draft) commit(ctx context.Context) (url string, err error) {
	if url = d.base.MetadataLocation(); len(d.updates) == 0 {
		return url, nil
	}
	next, err := table.UpdateTableMetadata(d.base.Metadata(), d.updates, url)
	if err != nil {
		return "", err
	}
	n := versionOf(url) + 1
	if err := d.c.put(ctx, n, next); err != nil {
		return "", err
	}
	if err = d.cleanUp(ctx, next); err != nil {
		err = fmt.Errorf("%w: %w", errCleanUp, err)
	}
	return d.c.o.URL(d.c.versionKey(n)), err
}

// cleanUp deletes the versions and manifests that next no longer refers to.
func (d *draft) cleanUp(ctx context.Context, next table.Metadata) error {
	var errs []error
	if next.Properties().GetBool(table.MetadataDeleteAfterCommitEnabledKey, false) {
		kept := slices.Collect(next.PreviousFiles())
		for old := range d.base.Metadata().PreviousFiles() {
			if !slices.Contains(kept, old) {
				errs = append(errs, d.c.files(ctx).Remove(old.MetadataFile))
			}
		}
	}
	if len(d.expired) > 0 {
		after, err := d.c.view(next, allowCleanup())
		if err == nil {
			err = table.NewRemoveSnapshotsUpdate(d.expired, true).PostCommit(ctx, d.base, after)
		}
		if !errors.Is(err, bucket.ErrNotFound) { // a snapshot from before a rebuild may lack its manifests
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
