package cli

import (
	"context"
	"errors"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/store"
)

// reading prints how queries read a stream.
func (a *app) reading(_ context.Context, part *store.Stream, l *listFlags) error {
	reading := roles.Read(roles.Resolve(part.Versions(), part.Schema(), nil, nil))
	var undecided []string
	for _, role := range reading.Undecided() {
		undecided = append(undecided, roles.Word(role))
	}
	var row listing.Row
	row.Text(reading.FormName())
	row.Text(reading.SpellRoles())
	row.Text(strings.Join(reading.Spare(), " "))
	row.Text(strings.Join(undecided, " "))
	w := a.listing(l, []listing.Column{{Name: "form"}, {Name: "roles", Null: true}, {Name: "spare", Null: true},
		{Name: "undecided", Null: true}})
	return errors.Join(w.Write(&row), w.Close())
}
