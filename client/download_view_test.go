package client

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestDownloadFindsAmendments(t *testing.T) {
	f := newFixture(t, 0)
	s := must(stream.Create(filepath.Join(f.host.root, "trades"),
		stream.Options{Schema: shapes.TradeSchema(), Capacity: 1024, Durability: stream.Os}))
	for i, trade := range []shapes.Trade{{Trade: 1, Qty: 1}, {Trade: 2, Qty: 2}, {Trade: 3, Qty: 4},
		{Trade: 1, Flags: shapes.FlagBust}, {Trade: 2, Qty: 8, Flags: shapes.FlagCorrect}} {
		trade.TS = int64(i)
		_, _, err := must(stream.Bind[shapes.Trade](s)).Append([]shapes.Trade{trade})
		wantError(t, err, nil)
		wantError(t, s.Seal(), nil)
	}
	wantError(t, s.Close(), nil)
	remote := must(f.db.Open(f.ctx, "trades", store.OpenOptions{}))
	for _, c := range [][3]string{{"until", "2ns", "8"}, {"since", "1ns", "12"}, {"from", "2", "4"}, {"to", "4", "6"}} {
		args := report.Args{c[0]: c[1], "raw": "1", "where": "qty >= 0"}
		want := must(remote.Query(f.ctx, "levels", args))
		args["where"], f.notes = args["where"]+tooLong, nil
		got := must(remote.Query(f.ctx, "levels", args))
		if !reflect.DeepEqual(got, want) || cell(got, "volume") != c[2] || len(f.notes) == 0 {
			t.Errorf("%v: got %+v, want %+v; notes %q", c, got, want, f.notes)
		}
	}
	// The bust comes after the selected times, but concerns a trade within them.
	got := must(remote.Query(f.ctx, "query", report.Args{"until": "2ns", "where": "qty >= 0" + tooLong}))
	if len(got.Notes) != 0 || cell(got, "count") != "1" {
		t.Errorf("an aggregate of downloaded records: %+v", got)
	}
}

func TestDownloadKeepsLineage(t *testing.T) {
	f := newFixture(t, 0)
	dir := filepath.Join(f.host.root, "orders")
	s := must(stream.Create(dir, stream.Options{Schema: shapes.OrderSchema(), Capacity: 1024, Durability: stream.Os}))
	wantError(t, s.Close(), nil)
	wantError(t, os.Remove(filepath.Join(dir, metafile.CursorFile)), nil) // as in a backup
	remote := must(f.db.Open(f.ctx, "orders", store.OpenOptions{}))
	must(must(store.Bind[shapes.Order](remote)).Append(f.ctx, []shapes.Order{{Order: 1, Qty: 5, Kind: shapes.Limit}}))
	want := must(remote.Query(f.ctx, "book", report.Args{"where": "sym == 0", "save": "1"}))
	got := must(remote.Query(f.ctx, "book",
		report.Args{"where": "sym == 0" + tooLong, "save": "1", "opening": string(want.State)}))
	if !reflect.DeepEqual(got, want) || len(got.Rows) != 1 || len(f.notes) == 0 {
		t.Errorf("got %v and %s, want %v and %s; notes %q", got.Rows, got.State, want.Rows, want.State, f.notes)
	}
}

// cell returns a column of the first row.
func cell(t *report.Table, column string) string {
	return t.Rows[0][slices.IndexFunc(t.Columns, func(c report.Column) bool { return c.Name == column })]
}
