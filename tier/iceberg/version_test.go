package iceberg

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// alterFills changes the schema in every way. Iceberg cannot promote side from int to decimal.
func alterFills(t *testing.T, dir string) {
	_, err := stream.Alter(dir, stream.Change{Schema: &schema.Change{
		Widen: []schema.Field{{Name: "side", Kind: schema.U64}}, Retire: []string{"id"},
		Rename: []schema.Rename{{From: "side", To: "direction"}},
		Add:    []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I32}, Default: 7}},
	}}, stream.OpenOptions{})
	check(t, err)
}

func sumOfFees(t *testing.T, tbl *table.Table) (sum int) {
	_, records, err := tbl.Scan(table.WithSelectedFields("fee")).ToArrowRecords(t.Context())
	check(t, err)
	for rec, err := range records {
		check(t, err)
		for _, fee := range rec.Column(0).(*array.Int32).Int32Values() {
			sum += int(fee)
		}
	}
	return sum
}

func TestSchemaChange(t *testing.T) {
	f := newFixture(t)
	update := func() error {
		_, err := Update(t.Context(), f.tier, fills, "fills")
		return err
	}
	before := f.table().Schema()
	alterFills(t, f.dir)
	f.grow()
	check(t, update())
	f.wantRecords(0, 768)
	old := f.table().CurrentSnapshot().SnapshotID

	check(t, f.tier.RestartTables(t.Context(), 2))
	if err := update(); !errors.Is(err, stream.ErrBusy) || !f.table().Schema().Equals(before) {
		t.Fatalf("before the new files exist: %v, %v", err, f.table().Schema())
	}
	f.wantRecords(0, 768)
	for _, end := range []stream.Seq{1024, 1280, 1536} {
		f.grow()
		check(t, update())
		if f.table().SnapshotByID(old) != nil {
			t.Error("a rollback could put the old files under the new columns")
		}
		f.wantRecords(0, end)
		if got := sumOfFees(t, f.table()); got != 7*int(end) {
			t.Errorf("the fees of %d records add up to %d", end, got)
		}
	}
	for _, was := range before.Fields() {
		now, _ := f.table().Schema().FindFieldByID(was.ID)
		if now.Name != strings.Replace(was.Name, "side", "direction", 1) {
			t.Errorf("field ID %d was %s and is %s", was.ID, was.Name, now.Name)
		}
	}
}

// Iceberg allows a rename, so the snapshots stay. The next run undoes a rollback to the old files.
func TestRollbackAfterRename(t *testing.T) {
	f := newFixture(t)
	update := func() {
		f.grow()
		_, err := Update(t.Context(), f.tier, fills, "fills")
		check(t, err)
	}
	rename := schema.Change{Rename: []schema.Rename{{From: "side", To: "direction"}}}
	_, err := stream.Alter(f.dir, stream.Change{Schema: &rename}, stream.OpenOptions{})
	check(t, err)
	update()
	old := f.table().CurrentSnapshot().SnapshotID
	check(t, f.tier.RestartTables(t.Context(), 2))
	update()
	d := &draft{c: f.mirror.c, base: f.table()}
	d.add(table.NewSetSnapshotRefUpdate(table.MainBranch, old, table.BranchRef, 0, 0, 0))
	_, err = d.commit(t.Context())
	check(t, err)
	update()
	f.wantRecords(0, 1280)
	if _, ok := f.table().Schema().FindFieldByName("direction"); !ok {
		t.Errorf("the table has the columns %v", f.table().Schema())
	}
}

func TestPyIcebergAfterSchemaChange(t *testing.T) {
	command, err := exec.LookPath("pyiceberg")
	python := filepath.Join(filepath.Dir(command), "python")
	if err != nil || exec.Command(python, "-c", "import pyiceberg, pyarrow").Run() != nil {
		t.Skip("needs PyIceberg with PyArrow on the PATH")
	}
	b, err := bucket.Open(fileBucket(t).URL, bucket.Options{})
	check(t, err)
	dir := filepath.Join(t.TempDir(), "fills")
	grow(t, dir, 300)
	tr := open(t, dir, b, tier.Options{})
	var result Result
	for _, alter := range []bool{true, false} {
		upload(t, dir, tr)
		r, err := stream.OpenReader(dir)
		check(t, err)
		_, err = tables.Update(t.Context(), tr, r, tables.Options{Records: 256, NewestSchema: true})
		check(t, err)
		result, err = UpdateArchive(t.Context(), tables.Of(tr, r), Options{})
		check(t, errors.Join(err, r.Close()))
		if alter {
			alterFills(t, dir)
			grow(t, dir, 300)
		}
	}
	const script = `
import sys
from pyiceberg.table import StaticTable
rows = StaticTable.from_metadata(sys.argv[1]).scan(row_filter="fee = 7").to_arrow().to_pylist()
print(len(rows), sum(r["fee"] for r in rows), sum(r["direction"] for r in rows))
`
	out, err := exec.Command(python, "-c", script, result.Metadata).CombinedOutput()
	if want := "512 3584 256"; err != nil || strings.TrimSpace(string(out)) != want {
		t.Errorf("PyIceberg reads %s, %v, want %s", out, err, want)
	}
}
