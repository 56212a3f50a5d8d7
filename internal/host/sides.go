package host

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// DeclareSides implements store.Driver.
func (d *Driver) DeclareSides(ctx context.Context) error { return d.Holder.DeclareSides(ctx, d) }

// DeclareSides implements Holder.
func (*held) DeclareSides(ctx context.Context, d *Driver) error { return d.AlterSides(ctx) }

// AlterSides is DeclareSides with the rights of the driver's own user.
func (d *Driver) AlterSides(ctx context.Context) error {
	source := Source{d: d, only: wholeSet}
	v, err := source.View(ctx)
	if err != nil {
		return err
	}
	h := v.Snapshots[0].Versions()
	hasHadRecords := slices.ContainsFunc(v.Snapshots, func(snap *stream.Snapshot) bool {
		return snap.End() > snap.Oldest() || snap.GoneUntil(0) != math.MinInt64
	})
	v.Close()
	if hasHadRecords { // their numbers may follow another convention
		return nil
	}
	names, err := source.Dictionary(ctx)
	if err != nil {
		return err
	}
	r := roles.Resolve(h, h.Newest().Schema, names, nil)
	if !r.AwaitsSides() {
		return nil
	}
	change := stream.Change{Meanings: h.Meanings().Clone()}
	change.Meanings.Values[h.Original(r.Field(roles.Side))] = map[string]string{"0": "buy", "1": "sell"}
	if d.Layout().Partitions == 0 {
		_, err = d.Log(0).Alter(ctx, change)
		return err
	}
	change.Schema = new(schema.Change)
	_, err = d.AlterSchema(ctx, change)
	return err
}

// IsImported reports whether an import has written to a stream at any location, and so has converted its sides.
func IsImported(ctx context.Context, s *store.Stream) bool {
	files, _ := s.Imports(ctx) // a failure leaves the sides unstated
	return slices.ContainsFunc(files, func(content []byte) bool { return len(content) > 0 })
}
