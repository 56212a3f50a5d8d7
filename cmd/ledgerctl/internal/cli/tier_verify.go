package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/units"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func newTierVerify(a *app) *cobra.Command {
	var o tier.VerifyOptions
	cmd := a.verb(&cobra.Command{
		Use:   "verify DIR [flags]",
		Short: "Check that the bucket has what it lists",
		Long: `Ask the bucket for the size and the checksum of every object that its newest
root lists. Also find delete markers, lost roots, archived objects, and records
that this directory stored and the root lacks. Problems are reported on standard
error; the exit code is 3 then. Damage that affects no record is a warning.`,
		Example:           "  ledgerctl tier verify data/fills --deep",
		Args:              a.oneStream,
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		var bar *progress
		watch := tier.Options{OnProgress: func(n int64) { bar.add(n) }, Logger: a.retryLog()}
		return eachTier(args[0], watch, func(t tierTarget) error {
			st, err := t.Status(ctx)
			if err != nil && !errors.Is(err, tier.ErrCorrupt) { // Verify describes damage
				return err
			}
			bar = a.progress("bytes", st.Bytes, true)
			r, err := t.Verify(ctx, o)
			bar.end()
			if err != nil {
				return err
			}
			for _, x := range r.Orphans {
				a.note(t.label+"no root needs %s, %s", printable(x.Key), units.FormatSize(x.Size))
			}
			if err := a.showFindings(t, r); err != nil {
				if o.Orphans {
					a.note("%sorphans are not listed until the damage is repaired", t.label)
				}
				return err
			}
			a.note(t.label+"root %d and its %s, %s, are there", r.Root, plural(uint64(r.Segments), "segment"),
				units.FormatSize(r.Bytes))
			return nil
		})
	})
	cmd.Flags().BoolVar(&o.Deep, "deep", false,
		"read all objects, and compare their bytes: as much traffic as a restore")
	cmd.Flags().BoolVar(&o.Orphans, "orphans", false,
		"list objects that neither a root nor an unfinished upload needs")
	return cmd
}

// showFindings prints the warnings and problems of a report. It is errDamage if there are problems.
func (a *app) showFindings(t tierTarget, r tier.VerifyReport) error {
	for _, w := range r.Warnings {
		a.warnTier("%s%s", t.label, printable(oneLine(w)))
	}
	for _, p := range r.Problems {
		a.complain(errors.New(t.label+printable(oneLine(p))), "")
	}
	if len(r.Problems) > 0 {
		return errDamage
	}
	return nil
}

// auditTier reports the damage that a listing of the bucket shows. An empty bucket is not damage.
func (a *app) auditTier(ctx context.Context, t tierTarget) error {
	r, err := t.Verify(ctx, tier.VerifyOptions{Quick: true})
	if errors.Is(err, tier.ErrNone) {
		return nil
	}
	if err != nil {
		return err
	}
	return a.showFindings(t, r)
}

func newTierHeal(a *app) *cobra.Command {
	dry, inBucket := false, false
	cmd := a.verb(&cobra.Command{
		Use:   "heal DIR [flags]",
		Short: "Bring back damaged segments from the bucket",
		Long: `Bring back from the bucket the segments that are damaged or missing on this
disk. What retention dropped stays there. Nobody may have the stream open for
writing.

With --bucket, repair the bucket instead, alongside a live writer: replace lost
roots and small files, upload missing segments that this disk still has, and
list the segments of a hole again.

The exit code is 3 if the bucket is damaged afterwards.`,
		Example: `  ledgerctl tier heal data/fills --dry-run
  ledgerctl tier heal data/fills --bucket`,
		Args:              a.oneStream,
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		heal := a.healDisk
		if inBucket {
			heal = a.healBucket
		}
		return eachTier(args[0], tier.Options{Logger: a.retryLog()}, func(t tierTarget) error {
			if err := heal(ctx, t, dry); err != nil {
				return err
			}
			return a.auditTier(ctx, t)
		})
	})
	cmd.Flags().BoolVarP(&dry, "dry-run", "n", false, "only say what would be brought")
	cmd.Flags().BoolVar(&inBucket, "bucket", false, "repair the bucket instead of this disk")
	return cmd
}

func (a *app) healDisk(ctx context.Context, t tierTarget, dry bool) error {
	r, err := t.Heal(ctx, dry)
	a.noteRanges(t, dry, "brought back", "would bring back", r.Healed)
	if err == nil && len(r.Healed) == 0 {
		a.note("%snothing is damaged here that the bucket has", t.label)
	}
	return err
}

func (a *app) healBucket(ctx context.Context, t tierTarget, dry bool) error {
	r, err := t.repair(ctx, dry)
	if err != nil {
		return err
	}
	a.noteRanges(t, dry, "uploaded", "would upload", r.Uploaded)
	a.noteRanges(t, dry, "relisted", "would relist", r.Relisted)
	switch {
	case r.Root > 0 && dry:
		a.note("%swould commit root %d", t.label, r.Root)
	case r.Root > 0:
		a.note("%scommitted root %d", t.label, r.Root)
	default:
		a.note("%sno new root is needed", t.label)
	}
	return nil
}

func (a *app) noteRanges(t tierTarget, dry bool, did, would string, ranges []stream.Range) {
	if dry {
		did = would
	}
	for _, x := range ranges {
		a.note("%s%s records %s", t.label, did, seqRange(uint64(x.From), uint64(x.To)))
	}
}
