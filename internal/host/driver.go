package host

import (
	"context"

	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A Driver is one user's view of an open stream or set, in one version of the schema. It implements store.Driver,
// partly with the methods of its Holder.
type Driver struct {
	store.Extension
	Holder
	tiering Tiering
	history *schema.History
	schema  *schema.Schema
	first   store.Log // kept, so that an append to a plain stream does not allocate it
}

// NewDriver returns a driver in the newest version that all partitions have.
func NewDriver(h Holder, t Tiering) *Driver {
	var histories []*schema.History
	for i := range max(1, h.Layout().Partitions) {
		histories = append(histories, h.Settings(i).Versions())
	}
	history := store.CommonVersions(histories...)
	return newDriver(h, t, history, history.Newest().Schema)
}

func newDriver(h Holder, t Tiering, history *schema.History, version *schema.Schema) *Driver {
	d := &Driver{Holder: h, tiering: t, history: history, schema: version}
	d.first = log{d: d}
	return d
}

// Schema implements store.Driver.
func (d *Driver) Schema() *schema.Schema { return d.schema }

// Versions implements store.Driver.
func (d *Driver) Versions() *schema.History { return d.history }

// WithSchema implements store.Driver.
func (d *Driver) WithSchema(h *schema.History, s *schema.Schema) store.Driver {
	return newDriver(d.Holder, d.tiering, h, s)
}

// Log implements store.Driver.
func (d *Driver) Log(index int) store.Log {
	if index == 0 {
		return d.first
	}
	return log{d: d, index: index}
}

// Source implements store.Driver.
func (d *Driver) Source() report.Source { return d.Limit(Source{d: d, only: wholeSet}) }

// AlterSchema implements store.Driver.
func (d *Driver) AlterSchema(ctx context.Context, c stream.Change) (store.Config, error) {
	return d.Holder.AlterSchema(ctx, d, c)
}

// Grow implements store.Driver.
func (d *Driver) Grow(ctx context.Context, partitions int) error {
	return d.Holder.Grow(ctx, d, partitions)
}
