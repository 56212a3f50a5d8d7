//go:build browser

package web

import (
	"path/filepath"
	"testing"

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
	b.shows(".tape th", "Time|Price|Quantity|client_order_id")
	b.shows(".tape td:last-child:not(.num)", "|"+markup)
}
