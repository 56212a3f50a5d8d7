// Package tiering implements host.Tiering with package tier. It is apart from host because it links the S3 client.
package tiering

import (
	"context"
	"log/slog"

	"example.com/ledger/internal/host"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// Buckets reaches each stream's bucket with default options.
type Buckets struct{}

// Carrier returns the stream.Carrier that also reads the records in buckets.
func Carrier() host.Carrier { return host.Carrier{Remote: Buckets{}.Remote} }

// Serve implements host.Tiering.
func (Buckets) Serve(log *slog.Logger) func(*stream.Stream, stream.Tier) (stream.Tier, error) {
	return tier.Serve(tier.Options{Logger: log})
}

// Attend implements host.Tiering.
func (Buckets) Attend() func(*stream.Stream, stream.Tier) (stream.Tier, error) {
	return tier.Attend(tier.Options{})
}

// Remote implements host.Tiering.
func (Buckets) Remote(ctx context.Context, dir string) host.Remote {
	return tier.NewRemote(ctx, dir, tier.Options{})
}

// Confirm implements host.Tiering.
func (Buckets) Confirm(ctx context.Context, dir string, plan []retention.Dropped) ([]retention.Dropped, error) {
	t, _, err := tier.OpenStream(dir, tier.Options{})
	if err != nil {
		return nil, err
	}
	return t.Confirm(ctx, plan)
}

// Removing implements host.Tiering.
func (Buckets) Removing(dir string) func(context.Context) error {
	return tier.Removing(dir)
}

// Spared implements host.Tiering.
func (Buckets) Spared(ctx context.Context, dir string) error {
	return tier.Spared(ctx, dir)
}
