//go:build browser

package web

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// TestTapeShowsIDs checks that the tape of a market has its IDs, as text.
func TestTapeShowsIDs(t *testing.T) {
	const markup = "<b>0001</b>"
	fields, err := schema.New(0, schema.Field{Name: "client_order_id", Kind: schema.Char24},
		schema.Field{Name: "px", Kind: schema.I64}, schema.Field{Name: "qty", Kind: schema.I64})
	must(t, err)
	root := t.TempDir()
	s, err := stream.Create(filepath.Join(root, "fills"), stream.Options{Schema: fields, Durability: stream.Os})
	must(t, err)
	rows := make([]byte, 2*fields.Width())
	copy(fields.MemberOf(0).Bytes(rows), markup)
	_, _, err = s.Append(rows)
	must(t, err)
	must(t, s.Close())

	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/fills", tapeReady)
	b.shows(".tape th", "Time|Price|Quantity|Client order ID")
	b.shows(".tape td:last-child:not(.num)", "|"+markup)
}

// TestSymbolFilterWithIDs chooses symbols that are IDs: one that looks like a number, and none.
func TestSymbolFilterWithIDs(t *testing.T) {
	fields, err := schema.New(0, schema.Field{Name: "sym", Kind: schema.Char16},
		schema.Field{Name: "px", Kind: schema.I64}, schema.Field{Name: "qty", Kind: schema.I64})
	must(t, err)
	root := t.TempDir()
	s, err := stream.Create(filepath.Join(root, "fills"), stream.Options{Schema: fields, Durability: stream.Os})
	must(t, err)
	qty, _ := fields.Index("qty")
	for i, symbol := range []string{"0001", "1", "", "0001", "1", "0001"} {
		record := make([]byte, fields.Width())
		copy(fields.MemberOf(0).Bytes(record), symbol)
		must(t, fields.PutInt(record, qty, int64(i+1)))
		_, _, err = s.Append(record)
		must(t, err)
	}
	must(t, s.Close())

	const quantities = ".tape td:nth-child(3)"
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/fills", tapeReady)
	b.shows("#symbol option", "0001|1|none|all")
	b.shows(quantities, "6|4|1")
	for i, want := range []string{"5|2", "3", "6|5|4|3|2|1"} {
		const choose = `{ const s = document.querySelector('#symbol');
			s.selectedIndex = %d; s.dispatchEvent(new Event('change')); }`
		b.do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(choose, i+1)))
		b.shows(quantities, want)
	}
}
