package cli

import (
	"context"

	"github.com/spf13/cobra"

	"example.com/ledger/store"
)

func newSeal(a *app) *cobra.Command {
	return a.streamVerb(&cobra.Command{
		Use:   "seal DIR",
		Short: "Seal the active segment now",
		Long: `Seal the active segment before it is full: write the records in the write-ahead
log to an immutable segment file. Then apply the retention policy, and print
what it drops.`,
		Example: `  ledgerctl seal data/fills`,
	}, func(ctx context.Context, args []string) (err error) {
		reportDrops := a.watchDrops(args[0])
		defer reportDrops()
		return a.eachPart(ctx, args[0], func(part *store.Stream, location string) error {
			sealed, err := part.Seal(ctx)
			if err != nil {
				return err
			}
			if r := sealed[0]; r.First < r.End {
				a.note("sealed records %s of %s", seqRange(uint64(r.First), uint64(r.End)), location)
			} else {
				a.note("nothing to seal in %s", location)
			}
			return nil
		})
	})
}
