package server

import (
	"context"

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
