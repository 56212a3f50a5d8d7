package iceberg

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func catalogOf(tr *tier.Tier) *catalog {
	return &catalog{o: tr.Objects(folder), folder: folder, owner: tr.CheckOwner}
}

// A fixture is a table of the records [0, 512), which two commits added.
type fixture struct {
	*testing.T
	dir    string
	memory *storetest.Memory
	tier   *tier.Tier
	mirror *mirror
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, dir: filepath.Join(t.TempDir(), "fills"), memory: new(storetest.Memory)}
	grow(t, f.dir, 1)
	f.tier = open(t, f.dir, f.memory, tier.Options{})
	f.mirror = &mirror{c: catalogOf(f.tier), tiers: []*tier.Tier{f.tier}, schema: schemaOf(fills, false),
		keep: snapshotsKept}
	for range 2 {
		f.grow()
		f.update()
	}
	return f
}

// grow adds one file to the bucket.
func (f *fixture) grow() {
	grow(f.T, f.dir, 256)
	upload(f.T, f.dir, f.tier)
}

func (f *fixture) update() Report {
	f.Helper()
	r, err := f.mirror.update(f.Context())
	check(f.T, err)
	return r
}

func (f *fixture) table() *table.Table {
	f.Helper()
	tbl, err := f.mirror.c.load(f.Context())
	check(f.T, err)
	return tbl
}

func (f *fixture) wantRecords(from, to stream.Seq) {
	f.Helper()
	if got, want := scanSums(f.T, f.table()), ledgerSums(f.T, f.dir, from, to); got != want {
		f.Fatalf("a scan has notional, volume and count %s, want %s", got, want)
	}
}

// A change is a commit of another engine.
type change func(context.Context, *table.Table, *table.Transaction) error

func (f *fixture) commit(changes ...change) {
	f.Helper()
	for _, c := range changes {
		d := &draft{c: f.mirror.c, base: f.table()}
		check(f.T, d.edit(func(tx *table.Transaction) error { return c(f.Context(), d.base, tx) }))
		if len(d.updates) == 0 {
			f.Fatal("the other engine changed nothing")
		}
		_, err := d.commit(f.Context())
		check(f.T, err)
	}
}

func compact(ctx context.Context, t *table.Table, tx *table.Transaction) error {
	tasks, err := t.Scan().PlanFiles(ctx)
	if err == nil {
		_, err = tx.RewriteDataFiles(ctx, []table.CompactionTaskGroup{{Tasks: tasks}}, table.RewriteDataFilesOptions{})
	}
	return err
}

func rewriteManifests(ctx context.Context, _ *table.Table, tx *table.Transaction) error {
	_, err := tx.RewriteManifests(ctx)
	return err
}

func set(key, value string) change {
	return func(_ context.Context, _ *table.Table, tx *table.Transaction) error {
		return tx.SetProperties(iceberg.Properties{key: value})
	}
}

func expireAll(ctx context.Context, t *table.Table, tx *table.Transaction) error {
	return errors.Join(set(table.GCEnabledKey, "true")(ctx, t, tx),
		tx.ExpireSnapshots(table.WithOlderThan(0), table.WithRetainLast(1)))
}

func rollBack(_ context.Context, t *table.Table, tx *table.Transaction) error {
	return tx.RollbackToSnapshot(*t.CurrentSnapshot().ParentSnapshotID)
}

func deleteBelow(seq int64) change {
	return func(ctx context.Context, _ *table.Table, tx *table.Transaction) error {
		return tx.Delete(ctx, iceberg.LessThan(iceberg.Reference("seq"), seq), nil)
	}
}

func appendCopy(ctx context.Context, t *table.Table, tx *table.Transaction) error {
	rows, err := t.Scan().ToArrowTable(ctx)
	if err != nil {
		return err
	}
	defer rows.Release()
	return tx.AppendTable(ctx, rows, 1024, nil)
}

// addAgain does what an older release did after another engine's commit.
func addAgain(ctx context.Context, t *table.Table, tx *table.Transaction) error {
	tasks, err := t.Scan().PlanFiles(ctx)
	if err != nil {
		return err
	}
	return tx.AddFiles(ctx, []string{tasks[0].File.FilePath()}, iceberg.Properties{endProperty: "512"}, true)
}

func alter(f func(*table.UpdateSchema) *table.UpdateSchema) change {
	return func(_ context.Context, _ *table.Table, tx *table.Transaction) error {
		return f(tx.UpdateSchema(true, true)).Commit()
	}
}

var (
	addColumn = alter(func(u *table.UpdateSchema) *table.UpdateSchema {
		return u.AddColumn([]string{"note"}, iceberg.PrimitiveTypes.String, "", false, nil)
	})
	dropColumn = alter(func(u *table.UpdateSchema) *table.UpdateSchema { return u.DeleteColumn([]string{"qty"}) })
)

func TestHarmlessCommits(t *testing.T) {
	for name, changes := range map[string][]change{
		"compaction":              {compact},
		"compaction, expiry":      {compact, expireAll},
		"compaction, rollback":    {compact, rollBack},
		"manifests":               {rewriteManifests},
		"manifests, expiry":       {rewriteManifests, expireAll},
		"rollback":                {rollBack},
		"rollback, expiry":        {rollBack, expireAll},
		"delete that is undone":   {deleteBelow(100), rollBack},
		"retries and merges":      {set(table.CommitNumRetriesKey, "4"), set(table.ManifestMinMergeCountKey, "2")},
		"progress property wrong": {set(endProperty, "0")},
		"optional column":         {addColumn},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.commit(changes...)
			f.update()
			f.wantRecords(0, 512)
			f.grow()
			if r := f.update(); r.Added != 1 || r.Removed != 0 {
				t.Errorf("%+v, want one more file", r)
			}
			f.wantRecords(0, 768)
			_, err := f.tier.Expire(t.Context(), tier.ExpireOptions{Before: 1_790_000_000_000_000_000 + 300*1e9})
			check(t, err)
			f.update()
			f.wantRecords(256, 768)
		})
	}
}

func TestRefusedCommits(t *testing.T) {
	mergeOnRead := set("write.delete.mode", "merge-on-read")
	partitionBySide := func(_ context.Context, _ *table.Table, tx *table.Transaction) error {
		return tx.UpdateSpec(true).AddIdentity("side").Commit()
	}
	for name, c := range map[string]struct {
		reason  string
		changes []change
	}{
		"delete of a file":  {"added or removed rows", []change{deleteBelow(256)}},
		"delete of rows":    {"added or removed rows", []change{deleteBelow(100)}},
		"delete file":       {"rows are deleted by", []change{mergeOnRead, deleteBelow(100)}},
		"hidden delete":     {"412 rows in place of 512", []change{deleteBelow(100), compact, expireAll}},
		"append":            {"(append) added or removed rows", []change{appendCopy}},
		"hidden append":     {"1024 rows in place of 512", []change{appendCopy, compact, expireAll}},
		"file listed twice": {"twice", []change{addAgain}},
		"dropped column":    {"column qty", []change{dropColumn}},
		"partitioning":      {"partitioned", []change{partitionBySide}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.commit(c.changes...)
			f.grow()
			before := f.table().MetadataLocation()
			_, err := f.mirror.update(t.Context())
			if !errors.Is(err, ErrChanged) || !strings.Contains(err.Error(), c.reason) {
				t.Errorf("%v, want ErrChanged with %q", err, c.reason)
			}
			if after := f.table().MetadataLocation(); after != before {
				t.Errorf("a refused update committed %s", after)
			}
			f.mirror.rebuild = true
			f.update()
			f.wantRecords(0, 768)
			f.mirror.rebuild = false
			f.grow()
			f.update()
			f.wantRecords(0, 1024)
		})
	}
}

// Another engine commits between the plan and its commit.
func TestRacingCommit(t *testing.T) {
	for name, c := range map[string]struct {
		change change
		want   error
	}{
		"compaction": {compact, nil}, "rollback": {rollBack, nil},
		"schema": {dropColumn, ErrChanged}, "delete": {deleteBelow(100), ErrChanged},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.commit(set(table.CommitNumRetriesKey, "4"))
			f.grow()
			f.mirror.c.owner = func(context.Context) error {
				f.mirror.c.owner = f.tier.CheckOwner
				f.commit(c.change)
				return nil
			}
			if _, err := f.mirror.update(t.Context()); !errors.Is(err, c.want) {
				t.Fatalf("%v, want %v", err, c.want)
			}
			if c.want == nil {
				f.wantRecords(0, 768)
			}
		})
	}
}

// Spark writes its own spelling of URLs, and may compress a version.
func TestVersionOfHadoop(t *testing.T) {
	for url, want := range map[string]string{"s3a://b/k": "s3://b/k", "file:/d/k": "file:///d/k", "/d/k": "file:///d/k",
		"file:///d/k": "file:///d/k", "s3://b/k": "s3://b/k"} {
		if got := canonical(url); got != want {
			t.Errorf("%s is %s, want %s", url, got, want)
		}
	}
	f := newFixture(t)
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	check(t, errors.Join(json.NewEncoder(w).Encode(f.table().Metadata()), w.Close()))
	check(t, f.mirror.c.o.Put(t.Context(), folder+"/metadata/v4.gz.metadata.json", b.Bytes()))
	f.grow()
	if r := f.update(); versionOf(r.Metadata) != 5 {
		t.Errorf("committed %s, want version 5", r.Metadata)
	}
	f.wantRecords(0, 768)
}

func TestHintIsRetriedAndMended(t *testing.T) {
	f := newFixture(t)
	c := f.mirror.c
	wantHint := func() {
		t.Helper()
		want := strconv.Itoa(versionOf(f.update().Metadata))
		if hint, err := c.o.Get(t.Context(), c.hintKey(), 0, 32); err != nil || string(hint) != want {
			t.Errorf("hint %q, %v, want %s", hint, err, want)
		}
	}
	failed := false
	f.memory.Decide = func(_ int, op, key string) storetest.Fate {
		if strings.EqualFold(op, "put") && strings.HasSuffix(key, c.hintKey()) && !failed {
			failed = true
			return storetest.Lost
		}
		return storetest.Fine
	}
	f.grow()
	if wantHint(); !failed {
		t.Error("no request failed")
	}
	for _, stale := range []string{"1", "99", "nonsense"} {
		check(t, c.o.Replace(t.Context(), c.hintKey(), []byte(stale)))
		wantHint()
	}
}

// A table of an older release gets the safeguards, even if no file is new.
func TestSafeguards(t *testing.T) {
	const vectorized = "read.parquet.vectorization.enabled"
	f := newFixture(t)
	for range 2 {
		if p := f.table().Properties(); p[vectorized] != "false" || p["gc.enabled"] != "false" {
			t.Errorf("properties %v", p)
		}
		f.commit(func(_ context.Context, _ *table.Table, tx *table.Transaction) error {
			return tx.RemoveProperties([]string{vectorized, "gc.enabled"})
		})
		f.update()
	}
	f.commit(set(vectorized, "true"))
	if f.update(); f.table().Properties()[vectorized] != "true" {
		t.Error("a user's setting was replaced")
	}
}

func TestOldMetadataIsDeleted(t *testing.T) {
	f := newFixture(t)
	f.commit(set(table.MetadataPreviousVersionsMaxKey, "1"))
	f.mirror.keep = 0
	for range 2 {
		f.grow()
		f.update()
	}
	for prefix, want := range map[string]int{"v": 3, "snap-": 2} { // two versions and the hint; two snapshots
		if keys, err := f.mirror.c.o.List(t.Context(), folder+"/metadata/"+prefix); err != nil || len(keys) != want {
			t.Errorf("%v, %v, want %d objects", keys, err, want)
		}
	}
	f.wantRecords(0, 1024)
}
