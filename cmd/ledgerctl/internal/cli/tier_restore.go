package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func newTierRestore(a *app) *cobra.Command {
	var f bucketFlags
	name, salvage, thin := "", false, false
	cmd := a.verb(&cobra.Command{
		Use:   "restore URL DEST [flags]",
		Short: "Restore streams from a bucket",
		Long: `Restore every stream in a bucket to DEST/NAME or, with --stream, one stream to
DEST itself. Rerun an interrupted restore to resume it; streams that already
exist are skipped. Partitions are restored as a set; NAME@3 selects one. If the
bucket has moved, the restored tier uses URL.

--thin fetches only the segments that the stream's retention would keep. The
others stay in the bucket, and are read from there.

A restored stream is readable and writable. It uploads nothing until you run
ledgerctl tier adopt, because the original may still be running.

If the restored streams lack inputs or state of a replay, a warning names them.

Objects hidden by delete markers are recovered, with a warning. If records or
the newest manifest are missing, the restore fails with exit code 3. --salvage
restores what is left, reports each loss, and still exits with 3.`,
		Example: `  ledgerctl tier restore s3://archive/venue data --region eu-central-1
  ledgerctl tier restore file:///mnt/archive data/fills --stream fills`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 || args[1] == "" {
				return usagef("expected two arguments: URL and DEST")
			}
			if thin && salvage {
				return usagef("--thin cannot be combined with --salvage, which must read every segment")
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}, func(ctx context.Context, args []string) error {
		b, err := bucket.Open(args[0], f.o)
		if errors.Is(err, bucket.ErrSettings) {
			return &usageError{err}
		}
		if err != nil {
			return err
		}
		list, err := tier.Streams(ctx, b, tier.Options{Logger: a.bucketLog()})
		if err != nil {
			return err
		}
		r := bucketRestore{a: a, bucket: b, source: tier.Settings{URL: args[0], Options: f.o}, salvage: salvage,
			thin: thin, reports: map[string]tier.RestoreReport{}}
		items := restoreItems(list, name)
		if len(items) == 0 { // a stream that has no readable root has no name
			i := slices.IndexFunc(list, func(s tier.StreamInfo) bool { return s.Name == "" && s.Err != nil })
			if i >= 0 {
				return fmt.Errorf("%q may be stream %s: %w", name, list[i].ID, list[i].Err)
			}
		}
		err = r.run(ctx, items, args[1], name)
		r.noteReplays(ctx)
		return err
	})
	f.add(cmd)
	cmd.Flags().StringVar(&name, "stream", "", "name or ID of a single stream to restore into DEST itself")
	cmd.Flags().BoolVar(&salvage, "salvage", false, "restore what is left of a corrupt archive")
	cmd.Flags().BoolVar(&thin, "thin", false, "leave in the bucket what retention would drop")
	return cmd
}

// A restoreItem is a stream, or a set with its name, ID and total size.
type restoreItem struct {
	tier.StreamInfo
	set *tier.SetInfo
}

// restoreItems returns the sets and streams with that name or ID, or all of them for "".
func restoreItems(list []tier.StreamInfo, name string) []restoreItem {
	var items []restoreItem
	for _, set := range tier.Sets(list) {
		if name != "" && name != set.Name && name != set.ID {
			continue
		}
		item := restoreItem{tier.StreamInfo{ID: set.ID, Name: set.Name}, &set}
		for _, s := range set.Members {
			item.Bytes += s.Bytes
		}
		items = append(items, item)
	}
	for _, s := range list {
		match := name == ""
		if s.Set != nil {
			match = name == partition.Name(s.Set.Name, s.Set.Index)
		}
		if match || name == s.Name || name == s.ID {
			items = append(items, restoreItem{StreamInfo: s})
		}
	}
	return items
}

type bucketRestore struct {
	a       *app
	bucket  bucket.Bucket
	source  tier.Settings
	salvage bool
	thin    bool
	reports map[string]tier.RestoreReport // by directory
}

// run restores the item of that name in dest, or all items below dest for "".
func (r bucketRestore) run(ctx context.Context, items []restoreItem, dest, name string) error {
	switch {
	case len(items) == 0:
		return fmt.Errorf("%w: %s", tier.ErrNone, r.bucket)
	case name != "" && len(items) > 1:
		return usagef("the bucket has several streams %q: name one by its id, such as %s or %s", name,
			items[0].ID, items[1].ID)
	case name != "":
		return r.restore(ctx, items[0], dest)
	}
	var errs []error
	for _, item := range items {
		base := item.Name
		rivals := slices.DeleteFunc(slices.Clone(items), func(x restoreItem) bool { return x.Name != item.Name })
		if metafile.CheckName(base) != nil {
			base = item.ID
		} else if len(rivals) > 1 {
			holder := r.onlyUnremoved(ctx, rivals)
			if holder != item.ID {
				base = item.ID
				r.a.warnTier("several streams were named %s, as after rm and create: %s is restored under its ID",
					item.Name, item.ID)
			}
			if holder == "" && item.ID == rivals[0].ID {
				errs = append(errs, fmt.Errorf("the bucket does not record which stream has the name %s: choose one, and "+
					"rename its directory to %s", item.Name, filepath.Join(dest, item.Name)))
			}
		}
		errs = append(errs, r.restore(ctx, item, filepath.Join(dest, base)))
	}
	return errors.Join(errs...)
}

// onlyUnremoved returns the ID of one of the items if the bucket proves that all others are removed, and otherwise "".
func (r bucketRestore) onlyUnremoved(ctx context.Context, items []restoreItem) string {
	removals, _ := tier.Removals(ctx, r.bucket, tier.Options{}) // without them nothing is proven
	left := slices.DeleteFunc(slices.Clone(items), func(item restoreItem) bool {
		members := []tier.StreamInfo{item.StreamInfo}
		if item.set != nil {
			members = item.set.Members
		}
		return !slices.ContainsFunc(members, func(s tier.StreamInfo) bool { return removals[s.ID].Root < max(1, s.Root) })
	})
	if len(left) != 1 {
		return ""
	}
	return left[0].ID
}

// errSalvaged ends a salvage that passed over a loss.
var errSalvaged = &hintedError{fmt.Errorf("%w: the archive is corrupt, and the restore may be incomplete",
	tier.ErrCorrupt), "the warnings name what is missing"}

func (r bucketRestore) restore(ctx context.Context, item restoreItem, dir string) error {
	err := r.fetch(ctx, item, dir)
	if err == nil || errors.Is(err, errSalvaged) {
		r.a.notePolicyOfCopy(dir)
		r.a.previewAdoption(ctx, dir)
	}
	if errors.Is(err, tier.ErrCorrupt) && r.thin {
		return &hintedError{err, "--salvage, in place of --thin, restores what is left"}
	}
	if errors.Is(err, tier.ErrCorrupt) && !r.salvage {
		return &hintedError{err, "--salvage restores what is left"}
	}
	return err
}

func (r bucketRestore) fetch(ctx context.Context, item restoreItem, dir string) error {
	restore, restoreSet := tier.Restore, tier.RestoreSet
	if r.salvage {
		restore, restoreSet = tier.Salvage, tier.SalvageSet
	} else if item.Err != nil {
		return fmt.Errorf("stream %s: %w", item.ID, item.Err)
	}
	bar := r.a.progress("bytes", item.Bytes, true)
	o := tier.Options{OnProgress: bar.add, Source: &r.source, Thin: r.thin, Logger: r.a.bucketLog()}
	if item.set != nil {
		reports, err := restoreSet(ctx, r.bucket, *item.set, dir, o)
		bar.end()
		for i := range item.set.Layout.Partitions {
			if report, ok := reports[i]; ok {
				r.note(ctx, partition.Dir(dir, i), report)
				if report.Damaged && err == nil {
					err = errSalvaged
				}
			}
		}
		return err
	}
	report, err := restore(ctx, r.bucket, item.ID, dir, o)
	bar.end()
	if err != nil {
		return err
	}
	r.note(ctx, dir, report)
	if item.UnknownSet() {
		r.a.warnTier("%s appears to be partition %s, but the bucket does not record the set's name, key or "+
			"partition count; docs/advisories.md shows how to rebuild the set", dir, item.Name)
	}
	if report.Damaged {
		return errSalvaged
	}
	return nil
}

func (r bucketRestore) note(ctx context.Context, dir string, report tier.RestoreReport) {
	r.reports[dir] = report
	r.a.note("%s: records %s in %s, %s", dir, seqRange(uint64(report.First), uint64(report.End)),
		plural(uint64(report.Segments), "segment"), units.FormatSize(report.Bytes))
	if report.Tiered > 0 {
		r.a.note("%s: left %s in the bucket", dir, plural(uint64(report.Tiered), "more segment"))
	} else if r.thin {
		r.a.note("%s: fetched all segments, because retention keeps them all", dir)
	}
	if report.OpenBatch > 0 {
		r.a.warnTier("%s may end inside a batch: no complete batch of a producer has the records %s, so a retry "+
			"would append them again", dir, seqRange(uint64(report.End)-report.OpenBatch, uint64(report.End)))
	}
	if report.Tail > 0 {
		r.a.note("%s: sealed %s from the tail", dir, plural(uint64(report.Tail), "record"))
	}
	if signed := signedEnd(ctx, dir); signed > uint64(report.End) {
		r.a.warnTier("%s lacks the signed records %s, so it cannot be signed or altered, and retention stops; "+
			"restore them, or run ledgerctl evidence new-generation before you append", dir,
			seqRange(uint64(report.End), signed))
	}
}

// noteReplays warns of what the replays among the restored streams have lost.
func (r bucketRestore) noteReplays(ctx context.Context) {
	losses, err := tier.CheckReplays(ctx, r.reports, tier.Options{Logger: r.a.bucketLog()})
	for _, loss := range losses {
		r.a.warnTier("%s", loss)
	}
	if err != nil {
		r.a.warnTier("cannot tell whether replays continue from the restored streams: %v", err)
	}
}

// signedEnd returns the end of a stream's signed records, or 0 if it has no evidence that can be read.
func signedEnd(ctx context.Context, dir string) uint64 {
	r, err := stream.OpenReader(dir)
	if err != nil {
		return 0
	}
	defer func() { _ = r.Close() }() // it was only read
	log, err := evidence.Open(r, evidence.Options{})
	if err != nil {
		return 0
	}
	status, _ := log.Status(ctx) // verify reports the error
	return status.SignedSeq
}
