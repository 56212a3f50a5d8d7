package cli

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/host/dirbackup"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func newBackup(a *app) *cobra.Command {
	var o stream.BackupOptions
	var order []string
	cmd := a.verb(&cobra.Command{
		Use:   "backup DIR DEST [flags]",
		Short: "Create or update a backup of a stream, or of all in a directory",
		Long: `Copy the stream in DIR, with its consumers, to the directory DEST and verify the
copy. The writer can keep running. You can read the backup like any stream, and
ledgerctl restore makes a stream that you can write.

Later runs are incremental. Records that retention has since dropped from the
stream stay in the backup, until you run ledgerctl retain on DEST. Each run
verifies the whole backup unless you pass --quick. A corrupt segment in the
backup is copied again, and the exit code is then 3.

The backup of a tiered stream depends on the bucket for records that are only
there. --self-contained copies those records too, and omits the settings for the
bucket and for retention.

If DIR is a directory of streams, all of them are copied in an order that lets a
replay continue from the copy: snapshots first, then outputs, then inputs. Use
--order for streams that other programs derive from each other. The copy of a
removed stream is kept, and moves to DEST/.older/ID when its name is used again.

A backup belongs to the directory that it was made from, and refuses a restored,
copied or rolled-back directory. When one of those goes into service, pass
--adopt once. docs/reference/restore.md has the exact rules.`,
		Example: `  ledgerctl backup data/fills /mnt/backup/fills
  ledgerctl verify /mnt/backup/fills
  ledgerctl backup data /mnt/backup/data`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 || args[0] == "" || args[1] == "" {
				return usagef("expected two arguments: DIR and DEST")
			}
			a.stream = args[0]
			return nil
		},
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string,
			cobra.ShellCompDirective) {
			if len(args) > 1 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return nil, cobra.ShellCompDirectiveFilterDirs
		},
	}, func(ctx context.Context, args []string) error {
		if holdsStreams(ctx, args[0]) {
			return a.backUpAll(ctx, args[0], args[1], o, order)
		}
		if order != nil {
			return usagef("--order needs a directory of streams")
		}
		return a.runBackup(ctx, args[0], args[1], o, a.note)
	})
	cmd.Flags().BoolVar(&o.Quick, "quick", false, "do not verify segments that are already in the backup")
	cmd.Flags().BoolVar(&o.SelfContained, "self-contained", false, "also copy the records that are only in the bucket")
	addDestinationFlags(cmd, &o.Adopt, &o.StartOver)
	cmd.Flags().StringSliceVar(&order, "order", nil, "copy this `list` of streams in order, outputs before their inputs")
	return cmd
}

// addDestinationFlags adds the flags that overrule the refusal of a backup's destination.
func addDestinationFlags(cmd *cobra.Command, adopt, startOver *bool) {
	cmd.Flags().BoolVar(adopt, "adopt", false, "become the owner of DEST, after a restore; never in a drill")
	cmd.Flags().BoolVar(startOver, "start-over", false, "begin a new backup if an earlier one is missing from DEST")
}

// holdsStreams reports whether dir is no stream or set itself, and contains some, or has had them.
func holdsStreams(ctx context.Context, dir string) bool {
	if _, err := stream.ReadInfo(dir); !errors.Is(err, stream.ErrNotFound) || isPartitions(dir) {
		return false
	}
	names, _ := dirbackup.Names(ctx, dir)             // the backup of one stream reports the error
	if slices.Contains(names, partition.Dir("", 0)) { // partitions without their settings are a damaged set
		return false
	}
	return len(names) > 0 || len(backup.Removals(dir)) > 0
}

// backUpAll reports on each stream once, in the round that does most of the work.
func (a *app) backUpAll(ctx context.Context, dir, dest string, o stream.BackupOptions, order []string) error {
	summary := func(format string, args ...any) {
		if a.errTerminal { // a timer's output is mailed or logged, and should mean that something needs attention
			a.note(format, args...)
		}
	}
	copyOne := func(name string, options stream.BackupOptions, again bool) error {
		from, to := filepath.Join(dir, name), filepath.Join(dest, name)
		if !again {
			return a.runBackup(ctx, from, to, options, summary)
		}
		_, _, err := a.copyWithBucket(ctx, from, to, options)
		return err
	}
	note := func(text string) { a.warnTier("%s", text) }
	return dirbackup.Backup{Dir: dir, Dest: dest, First: order, Options: o, Copy: copyOne, Note: note}.Run(ctx)
}

// copyWithBucket is copyLocation with access to the stream's bucket.
func (a *app) copyWithBucket(ctx context.Context, dir, dest string,
	o stream.BackupOptions) (stream.BackupReport, string, error) {
	remote := tier.NewRemote(ctx, dir, tier.Options{})
	o.Remote = remote
	r, holds, err := a.copyLocation(ctx, dir, dest, o)
	return r, holds, cmp.Or(err, remote.Close())
}

// runBackup copies a stream or a set, and reports whether the copy depends on a bucket.
// note receives what a healthy run has to say.
func (a *app) runBackup(ctx context.Context, dir, dest string, o stream.BackupOptions,
	note func(format string, args ...any)) error {
	wasTiered := backup.DependsOnBucket(dest)
	r, holds, err := a.copyWithBucket(ctx, dir, dest, o)
	if err != nil {
		return err
	}
	note("%s holds %s: %s copied, %d kept, %s written", dest, holds, plural(uint64(r.Copied), "segment"),
		r.Kept, units.FormatSize(r.Bytes))
	if r.Tiered > 0 && !wasTiered {
		a.warnTier("%s depends on the bucket for %s; --self-contained copies them too", dest,
			plural(r.Tiered, "record"))
	} else if o.SelfContained {
		note("%s is self-contained; a tier and its retention policy are not copied", dest)
	}
	return nil
}

func (a *app) warnOlder(kept string) {
	if kept != "" {
		a.warnTier("%s", backup.OlderNote(kept))
	}
}

// copyLocation returns the totals of a backup and a description of its content.
func (a *app) copyLocation(ctx context.Context, dir, dest string,
	o stream.BackupOptions) (sum stream.BackupReport, holds string, err error) {
	if !isPartitions(dir) {
		sum, err = stream.BackupWith(ctx, dir, dest, o)
		a.warnOlder(sum.Older)
		return sum, "records " + seqRange(uint64(sum.FirstSeq), uint64(sum.EndSeq)), err
	}
	reports, err := partition.BackupWith(ctx, dir, dest, o)
	for _, r := range reports {
		a.warnOlder(r.Older)
		sum.Copied += r.Copied
		sum.Kept += r.Kept
		sum.Bytes += r.Bytes
		sum.Tiered += r.Tiered
	}
	return sum, plural(uint64(len(reports)), "partition"), err
}
