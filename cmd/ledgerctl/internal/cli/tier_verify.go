package cli

import (
	"context"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/units"
	"example.com/ledger/tier"
)

func newTierVerify(a *app) *cobra.Command {
	var o tier.VerifyOptions
	cmd := a.verb(&cobra.Command{
		Use:   "verify DIR [flags]",
		Short: "Check that the bucket has what it lists",
		Long: `Ask the bucket for the size and the checksum of every object that its newest
root lists. Problems are reported on standard error; the exit code is 3 then.`,
		Example:           "  ledgerctl tier verify data/fills --deep",
		Args:              a.oneStream,
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		var bar *progress
		watch := tier.Options{OnProgress: func(n int64) { bar.add(n) }}
		return eachTier(args[0], watch, func(t tierTarget) error {
			st, err := t.Status(ctx)
			if err != nil {
				return err
			}
			bar = a.progress("bytes", st.Bytes, true)
			defer bar.end()
			r, err := t.Verify(ctx, o)
			bar.end()
			if err != nil {
				return err
			}
			for _, x := range r.Orphans {
				a.note(t.label+"no root needs %s, %s", x.Key, units.FormatSize(x.Size))
			}
			for _, p := range r.Problems {
				a.complain(p, "")
			}
			if len(r.Problems) > 0 {
				return errDamage
			}
			a.note(t.label+"root %d and its %s, %s, are there", r.Root, plural(uint64(r.Segments), "segment"),
				units.FormatSize(r.Bytes))
			return nil
		})
	})
	cmd.Flags().BoolVar(&o.Deep, "deep", false, "read all objects, and compare their bytes: as much traffic as a restore")
	cmd.Flags().BoolVar(&o.Orphans, "orphans", false, "list objects that no root needs, of uploads that were interrupted")
	return cmd
}

func newTierHeal(a *app) *cobra.Command {
	dry := false
	cmd := a.verb(&cobra.Command{
		Use:   "heal DIR [flags]",
		Short: "Bring back damaged segments from the bucket",
		Long: `Bring back from the bucket the segments that are damaged or missing on this
disk. What retention dropped stays there. Nobody may have the stream open for
writing.`,
		Example:           "  ledgerctl tier heal data/fills --dry-run",
		Args:              a.oneStream,
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		return eachTier(args[0], tier.Options{}, func(t tierTarget) error {
			r, err := t.Heal(ctx, dry)
			for _, x := range r.Healed {
				word := "brought back"
				if dry {
					word = "would bring back"
				}
				a.note(t.label+"%s records %s", word, seqRange(uint64(x.From), uint64(x.To)))
			}
			if err == nil && len(r.Healed) == 0 {
				a.note(t.label + "nothing is damaged here that the bucket has")
			}
			return err
		})
	})
	cmd.Flags().BoolVarP(&dry, "dry-run", "n", false, "only say what would be brought")
	return cmd
}
