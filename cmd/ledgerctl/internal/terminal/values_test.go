package terminal

import (
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/internal/listing"
	"example.com/ledger/shapes"
)

func TestLaterNamesDoNotShiftColumns(t *testing.T) {
	var out strings.Builder
	columns := []listing.Column{{Name: "kind", Kind: listing.Number}, {Name: "qty", Kind: listing.Number}}
	names := func(column string) map[string]string {
		byCode := map[string]string{}
		for code, name := range shapes.NamesOf(column) {
			byCode[strconv.Itoa(code)] = name
		}
		return byCode
	}
	w := New(&out, listing.Table, columns, Options{Names: names})
	for _, kind := range []shapes.Kind{shapes.IOC, shapes.PostOnly} {
		var row listing.Row
		row.Int(int64(kind))
		row.Int(100)
		if err := w.Write(&row); err != nil {
			t.Fatal(err)
		}
		if err := w.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	if want := "kind       qty\nioc        100\npost-only  100\n"; out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}
