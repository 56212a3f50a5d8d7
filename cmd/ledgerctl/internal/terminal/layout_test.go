package terminal

import (
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"example.com/ledger/internal/text/listing"
)

// pageByLibrary lays out the rows at hand with go-pretty's tables, which take twenty times as long.
func pageByLibrary(t *tableWriter, band []layout) string {
	style := table.StyleDefault
	style.Options = table.OptionsNoBordersAndSeparators
	style.Box.PaddingLeft, style.Box.PaddingRight = "", gap
	style.Format.Header = text.FormatDefault
	style.Color = table.ColorOptions{}
	if t.o.Color {
		style.Color.Header = text.Colors{text.Bold}
	}
	var configs []table.ColumnConfig
	var header table.Row
	for i, c := range t.columns {
		width := band[i].width
		config := table.ColumnConfig{Number: i + 1, WidthMin: width, WidthMax: width, WidthMaxEnforcer: Wrap}
		if (c.Kind == listing.Number || c.Kind == listing.Exact) && t.names[i] == nil {
			config.Align, config.AlignHeader = text.AlignRight, text.AlignRight
		}
		configs, header = append(configs, config), append(header, c.Name)
	}
	p := table.NewWriter()
	p.SetStyle(style)
	p.SuppressTrailingSpaces()
	p.SetColumnConfigs(configs)
	p.AppendHeader(header)
	for _, row := range t.rows {
		var cells table.Row
		for _, cell := range row {
			cells = append(cells, cell)
		}
		p.AppendRow(cells)
	}
	return p.Render() + "\n"
}

// randomText joins some pieces, of which the first eight are printable ASCII.
func randomText(random *rand.Rand, plain bool) string {
	pieces := []string{
		" ", "0", "-12.50", "word", "a,b", "quite-a-long-identifier", "2026-10-12T09:30:00.123456789-04:00", "  ",
		"é", "e\u0301", "東京証券", "👩\u200d💻", "🇩🇪", "\u00a0", "\u3000", "\t", "\n", "\r", "\x1b[31m", "\x7f", "\xff",
	}
	if plain {
		pieces = pieces[:8]
	}
	var b strings.Builder
	for range random.IntN(4) {
		b.WriteString(pieces[random.IntN(len(pieces))])
	}
	return b.String()
}

func TestLayoutAgainstLibrary(t *testing.T) {
	kinds := []listing.Kind{listing.Text, listing.Number, listing.Exact, listing.Bool}
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		some := func() string { return randomText(random, seed%2 == 0 || random.IntN(3) > 0) }
		columns := make([]listing.Column, 1+random.IntN(4))
		for i := range columns {
			columns[i] = listing.Column{Name: "c" + some(), Kind: kinds[random.IntN(len(kinds))]}
		}
		o := Options{Width: random.IntN(100), Color: seed%3 == 0}
		if seed%5 == 0 {
			o.Names = func(string) map[string]string { return map[string]string{"0": some()} }
		}
		w := newTable(io.Discard, columns, o)
		for range random.IntN(5) {
			var row listing.Row
			for range columns {
				row.Text(some())
			}
			if err := w.Write(&row); err != nil {
				t.Fatal(err)
			}
		}
		w.measure()
		p := w.choosePlan()
		if len(p.bands) > 1 { // which the library does not have
			continue
		}
		band := p.bands[0]
		for i, c := range columns {
			widest := text.StringWidth(c.Name)
			for _, row := range w.rows {
				widest = max(widest, text.StringWidth(row[i]))
			}
			if band[i].width > widest || (o.Width == 0 && band[i].width < widest) {
				t.Fatalf("seed %d: column %d has the width %d, and its widest cell %d", seed, i, band[i].width, widest)
			}
		}
		want := pageByLibrary(w, band)
		if got := string(w.appendRows(w.appendHeader(nil, p), p)); got != want {
			t.Fatalf("seed %d:\n%q, want\n%q", seed, got, want)
		}
	}
}
