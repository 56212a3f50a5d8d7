// Package terminal writes listings as tables that fit a terminal.
package terminal

import (
	"io"

	"example.com/ledger/internal/text/listing"
)

// Options are for tables.
type Options struct {
	Width int  // of the terminal, in cells; 0 if rows may be as long as they like
	Color bool // escape sequences are welcome
	Raw   bool // cells are printed as they are, without names, and with their decimals untouched
	// Hint tells how to get what a table leaves out to fit the terminal. Without a hint, nothing is left out.
	Hint string
	// Names, unless nil, returns what to show in place of some cells of a column, such as names for codes.
	Names func(column string) map[string]string
}

// New is listing.New with support for listing.Table.
func New(w io.Writer, f listing.Format, columns []listing.Column, o Options) listing.Writer {
	if f == listing.Table {
		return newTable(w, columns, o)
	}
	return listing.New(w, f, columns)
}
