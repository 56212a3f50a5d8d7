package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"example.com/ledger/report"
	"example.com/ledger/store"
)

type tailFlags struct {
	recordFlags
	ranges report.Args
	lines  uint64
	follow bool
	spin   bool
}

func newTail(a *app) *cobra.Command {
	f := &tailFlags{}
	cmd := &cobra.Command{
		Use:   "tail DIR [flags]",
		Short: "Print the last records, then new ones as they arrive",
		Long: `Print the last records of a stream. With --follow, keep printing new records as
they arrive, until Ctrl-C, which exits with 0.

--where filters both old and new records. With --follow, the filter may name a
string that is not in the dictionary yet.`,
		Example: `  ledgerctl tail data/fills
  ledgerctl tail data/fills -n 100 --columns ts,px,qty
  ledgerctl tail data/fills --since 10m
  ledgerctl tail data/fills --follow --where 'sym == "ACME" && qty >= 1000'
  ledgerctl tail data/fills -f --format jsonl | while read -r x; do …; done`,
	}
	a.streamVerb(cmd, func(ctx context.Context, args []string) error {
		a.anyAge = true // a tail is how one looks at a cluster without a quorum
		return a.withStream(ctx, args[0], func(s *store.Stream) error {
			r, err := a.scanRequest(f.ranges, s)
			if err != nil {
				return err
			}
			r.Spin = f.spin
			if r.Follow = f.follow; r.Since == nil || cmd.Flags().Changed("lines") {
				r.Last = &f.lines
			}
			return a.printRecords(ctx, s, r, &f.recordFlags)
		})
	})
	cmd.Flags().Uint64VarP(&f.lines, "lines", "n", 10, "begin with the last `n` records")
	cmd.Flags().BoolVarP(&f.follow, "follow", "f", false, "continue with new records as they arrive")
	cmd.Flags().BoolVar(&f.spin, "spin", false, "with --follow, wait in a busy loop, which occupies a core")
	f.ranges = addParams(cmd, slices.DeleteFunc(scanParams(),
		func(p report.Param) bool { return p.Name != "since" && p.Name != "where" && p.Name != "amendments" }))
	f.addFormat(cmd)
	f.add(cmd)
	f.addPartial(cmd)
	return cmd
}
