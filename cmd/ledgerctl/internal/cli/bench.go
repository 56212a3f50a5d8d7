package cli

import (
	"context"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/cmd/ledgerctl/internal/benchmark"
	"example.com/ledger/internal/text/listing"
)

func newBench(a *app) *cobra.Command {
	f, d := &listFlags{}, durationFlag()
	d.v = time.Second
	cmd := a.verb(&cobra.Command{
		Use:   "bench [DIR] [flags]",
		Short: "Measure appends and scans on this machine's disk",
		Long: `Measure appends, group commits and scans on the disk that holds DIR (default:
the current directory). Each result is compared with a baseline of raw disk or
memory speed. The test streams are temporary.

  median_us    median latency of one append or scan, in microseconds
  floor        the baseline
  times_floor  speed relative to the baseline: 0.9 is 90% of it

The results are approximate: other programs and the disk's cache affect them.`,
		Example: `  ledgerctl bench /var/lib/ledger
  ledgerctl bench --duration 5s --format json`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usagef("expected at most one directory, got %d", len(args))
			}
			return nil
		},
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		dir := "."
		if len(args) == 1 {
			dir = args[0]
		}
		if d.v <= 0 {
			return usagef("--duration must be greater than 0")
		}
		return a.bench(ctx, dir, d.v, f)
	})
	cmd.Flags().Var(d, "duration", "duration of each measurement (1s)")
	f.addFormat(cmd)
	return cmd
}

func (a *app) bench(ctx context.Context, dir string, d time.Duration, f *listFlags) error {
	w := a.listing(f, []listing.Column{{Name: "what"},
		{Name: "records_per_s", Kind: listing.Number}, {Name: "mib_per_s", Kind: listing.Number},
		{Name: "median_us", Kind: listing.Number}, {Name: "floor"}, {Name: "times_floor",
			Kind: listing.Number}})
	var row listing.Row
	number := func(v float64, digits int) {
		row.Buf = strconv.AppendFloat(row.Buf, v, 'f', digits, 64)
		row.End()
	}
	if err := benchmark.Run(ctx, dir, d, func(r benchmark.Result) error {
		row.Reset()
		row.Text(r.Name)
		number(r.Records, 0)
		number(r.Bytes/(1<<20), 2)
		number(float64(r.Median.Nanoseconds())/1e3, 1)
		row.Text(r.Floor)
		number(r.Ratio, 2)
		return w.Write(&row)
	}); err != nil {
		return err
	}
	return w.Close()
}
