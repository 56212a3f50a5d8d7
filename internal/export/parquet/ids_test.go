package parquet

import (
	"bytes"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/parquet-go/parquet-go"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/schema"
)

func TestIDs(t *testing.T) {
	s := schematest.WithIDs(t)
	many := longtest.Short(5000, groupRecords+100)
	for n, o := range map[int]Options{1: {}, 300: {Raw: true}, many: {Portable: true}} {
		rows, want := schematest.RandomIDs(s, uint64(n), n)
		wantIDs(t, write(t, s, rows, o), want)
	}
	none := make([]byte, s.Width())
	wantIDs(t, write(t, s, none, Options{}), map[string][]string{"id": {""}, "sym": {""}})
}

// wantIDs checks the values of ID columns, and the statistics of their row groups.
func wantIDs(t *testing.T, file []byte, want map[string][]string) {
	t.Helper()
	all := table(t, file)
	defer all.Release()
	f, err := parquet.OpenFile(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		t.Fatal(err)
	}
	for name, texts := range want {
		column, row := all.Schema().FieldIndices(name)[0], 0
		for _, chunk := range all.Column(column).Data().Chunks() {
			for i := range chunk.Len() {
				if got := chunk.(*array.String).Value(i); got != texts[row] || chunk.IsNull(i) != (got == "") {
					t.Fatalf("%s of row %d is %q, want %q", name, row, chunk.ValueStr(i), texts[row])
				}
				row++
			}
		}
		if row != len(texts) {
			t.Fatalf("%s has %d rows, want %d", name, row, len(texts))
		}
		for g, group := range slices.Collect(slices.Chunk(texts, groupRecords)) {
			present := slices.DeleteFunc(slices.Clone(group), func(text string) bool { return text == "" })
			low, high := "", ""
			if len(present) > 0 {
				low, high = slices.Min(present), slices.Max(present)
			}
			got := f.Metadata().RowGroups[g].Columns[column].MetaData.Statistics
			nulls := int64(len(group) - len(present))
			if string(got.MinValue) != low || string(got.MaxValue) != high || got.NullCount != nulls {
				t.Errorf("%s in group %d: %+v, want %q to %q and %d nulls", name, g, got, low, high, nulls)
			}
		}
	}
}

func TestNanosNameAvoidsID(t *testing.T) {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "ts_ns", Kind: schema.Char24})
	if err != nil {
		t.Fatal(err)
	}
	if name, displaced := NanosName(s, "ts"); name != "ts_ns_" || !displaced {
		t.Errorf("got %s, %v", name, displaced)
	}
}
