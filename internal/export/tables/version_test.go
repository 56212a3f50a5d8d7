package tables_test

import (
	"errors"
	"strings"
	"testing"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

const (
	firstColumns  = "seq ts ts_ns sym px id venue_ts venue_ts_ns side"
	secondColumns = "seq ts ts_ns symbol px id venue_ts venue_ts_ns side fee"
)

// alteredFixture has 100 records, calls before, changes the schema in every way, and has 100 more.
func alteredFixture(t *testing.T, before func(*fixture)) *fixture {
	f := newFixture(t, nil, schema.Field{Name: "side", Kind: schema.U8})
	f.grow(100)
	before(f)
	_, err := stream.Alter(f.dir, stream.Change{Schema: &schema.Change{
		Widen: []schema.Field{{Name: "side", Kind: schema.U64}}, Retire: []string{"id"},
		Rename: []schema.Rename{{From: "sym", To: "symbol"}},
		Add:    []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I32}, Default: 7}},
	}}, stream.OpenOptions{})
	check(t, err)
	f.grow(100)
	return f
}

func (f *fixture) wantSecondVersion(end int) {
	f.Helper()
	f.wantColumns("parquet-v2/", secondColumns)
	f.wantColumns("names/symbol", "symbol symbol_name")
	_, rows := f.read("parquet-v2/")
	for i, row := range rows {
		if row[0].Int64() != int64(i) || row[9].Int32() != 7 {
			f.Fatalf("row %d is %v", i, row)
		}
	}
	if len(rows) != end {
		f.Errorf("%d rows, want %d", len(rows), end)
	}
	report, err := f.tier.Verify(f.Context(), tier.VerifyOptions{Deep: true, Orphans: true})
	if check(f.T, err); len(report.Problems)+len(report.Orphans) > 0 {
		f.Errorf("verify reports %+v", report)
	}
}

func TestTableKeepsItsSchemaVersion(t *testing.T) {
	f := alteredFixture(t, func(f *fixture) { f.update(remainder) })
	f.update(remainder)
	f.wantRecords(200)
	f.wantColumns("parquet/", firstColumns)

	report := f.update(tables.Options{Records: 64, NewestSchema: true})
	if !strings.HasSuffix(report.Folder, "/parquet-v2") {
		t.Errorf("the files are in %s", report.Folder)
	}
	f.wantSecondVersion(200) // with the remainder that the old files had
	f.wantRecords(200)       // they stay for their readers
	f.grow(10)
	if report := f.update(tables.Options{Records: 64, NewestSchema: true}); report.Files != 0 {
		t.Errorf("a second run wrote %d files", report.Files)
	}
	if err := f.tier.AddTable(t.Context(), 200, 210, strings.NewReader("old")); !errors.Is(err, stream.ErrRange) {
		t.Errorf("a file of the old version: got %v, want ErrRange", err)
	}
}

func TestTableThatBeginsAfterSchemaChange(t *testing.T) {
	f := alteredFixture(t, func(f *fixture) { f.update(tables.Options{}) }) // no file is due
	f.update(remainder)
	f.wantSecondVersion(200)
	f.wantRecords(0)
}

func TestAnyRunFinishesNewSchemaVersion(t *testing.T) {
	f := alteredFixture(t, func(f *fixture) { f.update(remainder) })
	check(t, f.tier.RestartTables(t.Context(), 2))
	f.update(tables.Options{})
	f.wantSecondVersion(200)
}

func TestWidenedValueStopsOldTable(t *testing.T) {
	f := alteredFixture(t, func(f *fixture) { f.update(remainder) })
	h, err := f.tier.Versions()
	check(t, err)
	s := h.Newest().Stored
	st, err := stream.Open(f.dir, stream.OpenOptions{Schema: s})
	check(t, err)
	rec := make([]byte, s.Width())
	check(t, errors.Join(s.PutUint(rec, 4, 256), s.PutInt(rec, 5, 7)))
	_, _, err = st.Append(rec)
	check(t, errors.Join(err, st.Close()))
	f.grow(0)
	if _, err := f.try(remainder); !errors.Is(err, stream.ErrSchemaChanged) {
		t.Errorf("got %v, want ErrSchemaChanged", err)
	}
	f.wantRecords(128) // up to the file with the value
	f.update(tables.Options{Remainder: true, NewestSchema: true})
	f.wantSecondVersion(201)
}
