package cli

import (
	"context"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/units"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/tables"
)

func newTierTables(a *app) *cobra.Command {
	var o tables.Options
	cmd := a.verb(&cobra.Command{
		Use:   "tables DIR [flags]",
		Short: "Write Parquet files next to the segments",
		Long: `Write Parquet files next to the segments of the bucket, for engines that know
nothing of Ledger: DuckDB, ClickHouse, Trino, Spark and Polars read them as one
table. What isn't enough for a file waits for the next run.

ledger-iceberg keeps an Iceberg table of them: see docs/tier.md.`,
		Example: `  ledgerctl tier tables data/fills
  duckdb -c "select count(*) from 's3://archive/venue/*/parquet/*.parquet'"`,
		Args:              a.oneStream,
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		if o.Records == 0 {
			return usagef("a file needs records: --records is at least 1")
		}
		return eachTier(args[0], tier.Options{}, func(t tierTarget) error {
			remote := tier.NewRemote(ctx, t.dir, tier.Options{})
			defer func() { _ = remote.Close() }() // it only removes a cache
			return readTierDir(t.dir, remote, func(r *stream.Reader) error {
				report, err := tables.Update(ctx, t.Tier, r, o)
				if err == nil || report.Files > 0 {
					a.note(t.label+"wrote %s, %s; they have the records below %d",
						plural(uint64(report.Files), "file"),
						units.FormatSize(report.Bytes), report.End)
				}
				return err
			})
		})
	})
	cmd.Flags().Uint64Var(&o.Records, "records", tables.Records, "records of a file: fewer are there sooner, and scan slower")
	return cmd
}
