package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// NoBuckets is the Tiering of a program that links no S3 client. A Directory that has it refuses to open a tiered
// stream. Its methods matter if another process gives an open stream a bucket: then nothing is uploaded, so nothing
// is dropped.
type NoBuckets struct{}

var errNoBuckets = fmt.Errorf("%w: store/local cannot reach a bucket; open the directory with store/connect",
	errors.ErrUnsupported)

// checkTier refuses the settings of a tier that the directory could not serve.
func (b *Directory) checkTier(dir, tier string) error {
	if _, none := b.tiering.(NoBuckets); none && tier != "" {
		return fmt.Errorf("%s: a tiered stream: %w", dir, errNoBuckets)
	}
	return nil
}

// Serve implements Tiering.
func (n NoBuckets) Serve(*slog.Logger) func(*stream.Stream, stream.Tier) (stream.Tier, error) {
	return n.Attend()
}

// Attend implements Tiering.
func (NoBuckets) Attend() func(*stream.Stream, stream.Tier) (stream.Tier, error) {
	return func(*stream.Stream, stream.Tier) (stream.Tier, error) { return nil, errNoBuckets }
}

// Remote implements Tiering. Without a Remote, reading a record that has moved to a bucket is stream.ErrTiered.
func (NoBuckets) Remote(context.Context, string) Remote { return nil }

// Confirm implements Tiering.
func (NoBuckets) Confirm(context.Context, string, []retention.Dropped) ([]retention.Dropped, error) {
	return nil, errNoBuckets
}

// Removing implements Tiering.
func (NoBuckets) Removing(dir string) func(context.Context) error {
	info, _ := stream.ReadInfo(dir) // a set has none
	first, _ := stream.ReadInfo(partition.Dir(dir, 0))
	return func(context.Context) error {
		if info.Tier == "" && first.Tier == "" {
			return nil
		}
		return fmt.Errorf("the removal is not recorded in the bucket, so a restore may bring the stream back: %w",
			errNoBuckets)
	}
}

// Spared implements Tiering.
func (NoBuckets) Spared(context.Context, string) error { return nil }
