package server

import (
	"context"

	"example.com/ledger/internal/text/listing"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

// otherStreams opens the streams that a query's arguments name, and writes the result for as long as
// the principal may read them.
type otherStreams struct {
	report.Writer
	d     *served
	names []string
	rows  int
}

// rowsPerCheck is the number of rows that are written between two checks of the role.
const rowsPerCheck = 256

func (o *otherStreams) open(ctx context.Context, name string) (report.Source, error) {
	other, err := store.New(o.d.backend).Open(ctx, name, store.OpenOptions{})
	if err != nil {
		return nil, err
	}
	o.names = append(o.names, name)
	return other.Source(), nil
}

// Listing implements listing.Wrapper, unless Write has roles to check.
func (o *otherStreams) Listing() listing.Writer {
	if inner, ok := o.Writer.(listing.Sender); ok && len(o.names) == 0 {
		return inner.Listing()
	}
	return nil
}

// AfterPiece implements listing.Sender. It is called only if there is a Listing.
func (o *otherStreams) AfterPiece() error { return o.Writer.(listing.Sender).AfterPiece() }

// Write implements report.Writer.
func (o *otherStreams) Write(row *report.Row) error {
	if o.rows%rowsPerCheck == 0 {
		for _, name := range o.names {
			if err := o.d.who.Check(RoleRead, name); err != nil {
				return err
			}
		}
	}
	o.rows++
	return o.Writer.Write(row)
}
