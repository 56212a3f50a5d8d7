package terminal

import (
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/internal/text/listing"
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

// tableOf prints one column. The cell "flush" stands for a pause of the input.
func tableOf(t *testing.T, column listing.Column, o Options, cells ...string) string {
	t.Helper()
	var out strings.Builder
	w := New(&out, listing.Table, []listing.Column{column}, o)
	for _, cell := range cells {
		var err error
		if cell == "flush" {
			err = w.Flush()
		} else {
			var row listing.Row
			row.Text(cell)
			err = w.Write(&row)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestTablesDropNeedlessZeros(t *testing.T) {
	computed := listing.Column{Name: "x", Kind: listing.Exact, Type: "decimal:6"}
	stored := listing.Column{Name: "x", Kind: listing.Exact}
	tests := []struct {
		name    string
		column  listing.Column
		options Options
		cells   []string
		want    []string
	}{
		{name: "averages", column: computed,
			cells: []string{"10.475000", "-50.000000", "0.000001"},
			want:  []string{" 10.475", "-50.00", "  0.000001"}},
		{name: "cents", column: stored,
			cells: []string{"64123.50", "100.00"},
			want:  []string{"64123.50", "  100.00"}},
		{name: "fewer decimals than cents", column: computed,
			cells: []string{"1000", "10.0"},
			want:  []string{"1000", "  10.0"}},
		{name: "rates of a generous scale", column: stored,
			cells: []string{"1.08500000", "1.08513000"},
			want:  []string{"1.08500", "1.08513"}},
		{name: "a later row needs more decimals", column: computed,
			cells: []string{"10.500000", "flush", "10.333333"},
			want:  []string{"10.50", "10.333333"}},
		{name: "text", column: listing.Column{Name: "x"},
			cells: []string{"1.5000"},
			want:  []string{"1.5000"}},
		{name: "raw values", column: computed, options: Options{Raw: true},
			cells: []string{"3000.0000"},
			want:  []string{"3000.0000"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, got, _ := strings.Cut(tableOf(t, test.column, test.options, test.cells...), "\n")
			if want := strings.Join(test.want, "\n") + "\n"; got != want {
				t.Errorf("got\n%swant\n%s", got, want)
			}
		})
	}
}
