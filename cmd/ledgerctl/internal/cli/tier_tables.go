package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/tier"
)

func newTierTables(a *app) *cobra.Command {
	var o tables.Options
	cmd := a.streamVerb(&cobra.Command{
		Use:   "tables DIR [flags]",
		Short: "Write Parquet copies of the archived segments",
		Long: `Write Parquet files to the bucket, so that DuckDB, ClickHouse, Trino, Spark and
Polars can read the stream as one table. Only uploaded segments are included.
Records that do not fill a file wait for the next run, unless you pass
--remainder.

The files hold dictionary codes. Join them with names/FIELD.parquet for symbol
names. ts is in microseconds; the exact time of a nanosecond stream is in ts_ns.

The files keep their columns when the schema changes. --newest-schema rewrites
them with the new columns, in another folder.

ledger-iceberg maintains an Iceberg table over the files: see docs/sql.md.`,
		Example: `  ledgerctl tier tables data/fills --remainder
  duckdb -c "select sym_name, sum(qty)
    from 's3://archive/venue/ID/parquet/*.parquet'
    left join 's3://archive/venue/ID/names/sym.parquet' using (sym) group by 1"`,
	}, func(ctx context.Context, args []string) error {
		if o.Records == 0 {
			return usagef("--records must be at least 1")
		}
		archive, err := tables.Open(args[0], tier.Options{})
		if err != nil {
			return err
		}
		result, err := archive.Update(ctx, o)
		for i, report := range result.Streams {
			label := ""
			if archive.IsSet() {
				label = fmt.Sprintf("partition %d: ", i)
			}
			a.noteTables(label, report)
		}
		for _, url := range result.Names {
			a.note("names: %s", url)
		}
		if v := result.Version; v.Number < v.Newest {
			a.note("the files have schema version %d; --newest-schema writes them again in version %d", v.Number, v.Newest)
		}
		return err
	})
	cmd.Flags().Uint64Var(&o.Records, "records", tables.Records,
		"records per file; smaller files appear sooner but scan more slowly")
	cmd.Flags().BoolVar(&o.Remainder, "remainder", false, "also write the records that do not fill a file")
	cmd.Flags().BoolVar(&o.NewestSchema, "newest-schema", false,
		"after a schema change, write all files again with the new columns")
	return cmd
}

// noteTables reports the files of one stream.
func (a *app) noteTables(label string, r tables.StreamResult) {
	if r.Folder == "" { // the bucket could not be read
		return
	}
	for _, gap := range r.Gaps {
		a.warnTier("%sthe tables lack records %s: %s", label, seqRange(uint64(gap.From), uint64(gap.To)), gap.Reason)
	}
	for _, field := range r.NullsAsNumbers {
		a.warnTier("%sthe older files have the null of %s as a number; use nullif on it, or pass --newest-schema after "+
			"the next schema change", label, field)
	}
	a.note("%swrote %s, %s; they have the records below %d", label, plural(uint64(r.Files), "file"),
		units.FormatSize(r.Bytes), r.End)
	if r.Waiting > 0 {
		a.note("%s%s of the bucket in no file yet; --remainder writes them", label, plural(r.Waiting, "record"))
	}
	a.note("%sfiles: %s/*.parquet", label, r.Folder)
}
