package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/text/units"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func newTierVerify(a *app) *cobra.Command {
	var o tier.VerifyOptions
	cmd := a.streamVerb(&cobra.Command{
		Use:   "verify DIR [flags]",
		Short: "Check the integrity of a stream's bucket",
		Long: `Check the size and checksum of every object in the newest manifest. Also detect
delete markers, lost manifests, objects in archive storage classes, and uploaded
records that the manifest lacks.

Problems are reported on standard error, and the exit code is then 3. Corruption
that affects no record is a warning.`,
		Example: "  ledgerctl tier verify data/fills --deep",
	}, func(ctx context.Context, args []string) error {
		var bar *progress
		watch := tier.Options{OnProgress: func(n int64) { bar.add(n) }, Logger: a.retryLog()}
		return eachTier(args[0], watch, func(t tierTarget) error {
			st, err := t.Status(ctx)
			if err != nil && !errors.Is(err, tier.ErrCorrupt) && !errors.Is(err, tier.ErrUnavailable) { // Verify says more
				return err
			}
			bar = a.progress("bytes", st.Bytes, true)
			r, err := t.Verify(ctx, o)
			bar.end()
			if err != nil {
				return err
			}
			for _, x := range r.Orphans {
				a.note(t.label+"no manifest needs %s, %s", printable(x.Key), units.FormatSize(x.Size))
			}
			if err := a.showFindings(t, r); err != nil {
				if o.Orphans {
					a.note("%sorphans are not listed until the corruption is repaired", t.label)
				}
				return err
			}
			a.note(t.label+"manifest %d and its %s, %s, are present", r.Root, plural(uint64(r.Segments), "segment"),
				units.FormatSize(r.Bytes))
			return nil
		})
	})
	cmd.Flags().BoolVar(&o.Deep, "deep", false,
		"download and check every object; as much traffic as a restore")
	cmd.Flags().BoolVar(&o.Orphans, "orphans", false,
		"list objects that neither a manifest nor an unfinished upload needs")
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
// Without quick, it also compares the objects' checksums.
func (a *app) auditTier(ctx context.Context, t tierTarget, quick bool) error {
	r, err := t.Verify(ctx, tier.VerifyOptions{Quick: quick})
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
	cmd := a.streamVerb(&cobra.Command{
		Use:   "heal DIR [flags]",
		Short: "Repair local segments from the bucket, or the reverse",
		Long: `Replace corrupt or missing local segments with their copies in the bucket.
Segments that retention dropped are not downloaded. Stop the writer first.

With --bucket, repair the bucket instead: replace lost manifests and metadata
files, upload missing and corrupt segments that are still on disk, and add
unlisted segments back to the manifest. It reads the objects of all local
segments. The writer can keep running.

The exit code is 3 if the bucket is corrupt afterwards.`,
		Example: `  ledgerctl tier heal data/fills --dry-run
  ledgerctl tier heal data/fills --bucket`,
	}, func(ctx context.Context, args []string) error {
		heal := a.healDisk
		if inBucket {
			heal = a.healBucket
		}
		return eachTier(args[0], tier.Options{Logger: a.retryLog()}, func(t tierTarget) error {
			if err := heal(ctx, t, dry); err != nil {
				return err
			}
			return a.auditTier(ctx, t, !inBucket)
		})
	})
	cmd.Flags().BoolVarP(&dry, "dry-run", "n", false, "only print what would be repaired")
	cmd.Flags().BoolVar(&inBucket, "bucket", false, "repair the bucket instead of this disk")
	return cmd
}

func (a *app) healDisk(ctx context.Context, t tierTarget, dry bool) error {
	r, err := t.Heal(ctx, dry)
	a.noteRanges(t, dry, "restored", "would restore", r.Healed)
	if r.Warning != "" {
		a.note("%swarning: %s", t.label, r.Warning)
	}
	if err == nil && len(r.Healed) == 0 {
		a.note("%sno local segment needs repair from the bucket", t.label)
	}
	return err
}

func (a *app) healBucket(ctx context.Context, t tierTarget, dry bool) error {
	_, before := t.Status(ctx)
	r, err := a.repairTier(ctx, t, dry)
	if err != nil {
		return err
	}
	if errors.Is(before, tier.ErrUnavailable) {
		a.warnTier("%s%s has lost the stream; the repair starts a new archive there", t.label, t.settings.URL)
	}
	a.noteRanges(t, dry, "uploaded", "would upload", r.Uploaded)
	a.noteRanges(t, dry, "relisted", "would relist", r.Relisted)
	switch {
	case r.Root > 0 && dry:
		a.note("%swould commit manifest %d", t.label, r.Root)
	case r.Root > 0:
		a.note("%scommitted manifest %d", t.label, r.Root)
	default:
		a.note("%sno new manifest is needed", t.label)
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
