package iceberg

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/iceberg-go"

	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// idsPython prints the columns of a table, after it has checked that no file's bounds exclude one of its IDs.
const idsPython = `
import json, sys
import pyarrow.parquet
from pyiceberg.table import StaticTable
table = StaticTable.from_metadata(sys.argv[1])
ids = [f for f in table.schema().fields if str(f.field_type) == "string"]
for task in table.scan().plan_files():
    file = task.file
    rows = pyarrow.parquet.read_table(file.file_path)
    for f in ids:
        texts = [text.encode() for text in rows[f.name].to_pylist() if text]
        assert file.null_value_counts[f.field_id] == len(rows) - len(texts), f
        assert all(file.lower_bounds.get(f.field_id, t) <= t <= file.upper_bounds.get(f.field_id, t) for t in texts), f
rows = table.scan().to_arrow().sort_by("seq")
print(json.dumps({f.name: rows[f.name].to_pylist() for f in ids}))
`

func TestPyIcebergReadsIDs(t *testing.T) {
	command, err := exec.LookPath("pyiceberg")
	if err != nil {
		t.Skip("PyIceberg isn't on the PATH")
	}
	b, err := bucket.Open("file:///"+strings.TrimPrefix(filepath.ToSlash(t.TempDir()), "/"), bucket.Options{})
	check(t, err)
	dir, first := filepath.Join(t.TempDir(), "orders"), schematest.WithIDs(t)
	s, err := stream.Create(dir, stream.Options{Schema: first, Capacity: 256, Durability: stream.Os})
	check(t, err)
	rows, want := schematest.RandomIDs(first, 1, 1024)
	for batch := range slices.Chunk(rows, 256*first.Width()) {
		_, _, err = s.Append(batch)
		check(t, err)
	}
	check(t, s.Seal())
	check(t, s.Close())
	tr := open(t, dir, b, tier.Options{})
	compare := func() {
		upload(t, dir, tr)
		r, err := Update(t.Context(), tr, first, "orders")
		check(t, err)
		python := filepath.Join(filepath.Dir(command), "python")
		out, err := exec.CommandContext(t.Context(), python, "-c", idsPython, r.Metadata).CombinedOutput()
		var got map[string][]string
		if err != nil || json.Unmarshal(out, &got) != nil || len(got) != len(want) {
			t.Fatalf("%v: %.2000s", err, out)
		}
		for name, texts := range want {
			if !slices.Equal(got[name], texts) {
				t.Errorf("%s differs", name)
			}
		}
	}
	compare()

	_, err = stream.Alter(dir, stream.Change{Schema: &changeOfIDs}, stream.OpenOptions{})
	check(t, err)
	check(t, tr.RestartTables(t.Context(), 2))
	want["order"], want["exec_id"] = want["id"], make([]string, 1024)
	delete(want, "id")
	compare()
}

var changeOfIDs = schema.Change{
	Rename: []schema.Rename{{From: "id", To: "order"}}, Retire: []string{"client_order_id"},
	Add: []schema.NewField{{Field: schema.Field{Name: "exec_id", Kind: schema.Char16}}},
}

func TestFieldIDsSurviveChangeOfIDs(t *testing.T) {
	h, err := schema.NewHistory(schematest.WithIDs(t)).With(changeOfIDs, 0)
	check(t, err)
	got := schemaOf(h.Newest().Stored, false)
	for id, name := range map[int]string{3: "order", 5: "client_order_id", 6: "sym", 7: "exec_id"} {
		f, _ := got.FindFieldByID(id)
		if f.Name != name || f.Required || !f.Type.Equals(iceberg.PrimitiveTypes.String) {
			t.Errorf("field %d is %v, want the optional string %s", id, f, name)
		}
	}
}
