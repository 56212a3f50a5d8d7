package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/cmd/ledgerctl/internal/restore"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

const restoreHelp = `Rebuild the directory DEST, from which a server or a new cluster can start. A
SOURCE is the backup of a directory, a cluster or one stream, or the URL of a
bucket. The command also reads the buckets that the streams in a backup name,
unless you pass --only-listed.

Each stream and partition gets its newest records and state, and the older
records that any source has. A removed stream is left out with a warning, unless
--stream names it. docs/reference/restore.md says what happens if sources
disagree.

The command prints its plan, and verifies what it restores. Rerun it after an
interruption. If it cannot restore something, it names that, restores the rest,
and exits with 1, or with 3 after corruption.

Before the restored streams can update their backup, run ledgerctl backup
--adopt. Before a tiered stream can upload, run ledgerctl tier adopt.`

func newRestore(a *app) *cobra.Command {
	var o restore.Options
	var f bucketFlags
	var l listFlags
	dryRun := false
	cmd := a.verb(&cobra.Command{
		Use:   "restore SOURCE... DEST [flags]",
		Short: "Restore all streams of a store from backups and buckets",
		Long:  restoreHelp,
		Example: `  ledgerctl restore /mnt/backup/data data --dry-run
  ledgerctl restore /mnt/backup/data s3://archive/venue data --thin
  ledgerctl restore /mnt/backup/data recovered --stream fills`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) < 2 || slices.Contains(args, "") {
				return usagef("expected at least one SOURCE, and DEST")
			}
			return nil
		},
		ValidArgsFunction: directories(false),
	}, func(ctx context.Context, args []string) error {
		if err := setSources(&o, args, f.o); err != nil {
			return &usageError{err}
		}
		o.Logger = a.bucketLog()
		o.Warn = func(text string) { a.warnTier("%s", oneLine(errors.New(text))) }
		end, err := restore.AwaitBackups(ctx, o)
		if err != nil {
			return err
		}
		defer end()
		plan, err := restore.NewPlan(ctx, o)
		if errors.Is(err, stream.ErrNotFound) {
			return &hintedError{err, "--dry-run without --stream lists what the sources have"}
		}
		if err != nil {
			return asUsage(err)
		}
		err = a.printRestorePlan(&l, plan.Steps())
		if err != nil && !errors.Is(err, errPipe) { // a closed pipe must not pass for a finished restore
			return err
		}
		for _, line := range plan.LeftOut() {
			o.Warn(line)
		}
		if dryRun {
			return a.reportUnrestored(plan.Problems())
		}
		return a.runRestore(ctx, plan, o)
	})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "print the plan, and change nothing")
	cmd.Flags().StringSliceVar(&o.Streams, "stream", nil, "restore only this `list` of names or IDs")
	cmd.Flags().BoolVar(&o.Thin, "thin", false, "leave in the bucket what retention would drop")
	cmd.Flags().BoolVar(&o.OnlyListed, "only-listed", false, "read no bucket that is not a SOURCE")
	f.add(cmd)
	l.addFormat(cmd)
	return cmd
}

// setSources sorts the arguments of restore into backups, buckets and the destination.
func setSources(o *restore.Options, args []string, s3 bucket.Options) error {
	o.Dest = args[len(args)-1]
	if err := localArg.check(o.Dest); err != nil {
		return fmt.Errorf("DEST: %w", err)
	}
	usesFlags := false
	for _, source := range args[:len(args)-1] {
		if !urlPattern.MatchString(source) {
			o.Backups = append(o.Backups, source)
			continue
		}
		s := tier.Settings{URL: source}
		if !strings.HasPrefix(source, "file:") {
			s.Options, usesFlags = s3, true
		}
		if err := s.Validate(); err != nil {
			return err
		}
		o.Buckets = append(o.Buckets, s)
	}
	if !usesFlags && s3 != (bucket.Options{}) {
		return errors.New("--endpoint, --region and --path-style need a SOURCE that is an s3:// URL")
	}
	return nil
}

func (a *app) printRestorePlan(l *listFlags, steps []restore.Step) error {
	w := a.listing(l, []listing.Column{{Name: "stream"}, {Name: "id"}, {Name: "action"},
		{Name: "next_seq", Kind: listing.Exact}, {Name: "source"}})
	var row listing.Row
	err := writeRows(w, &row, steps, func(s restore.Step) {
		row.Text(s.Name)
		row.Text(s.ID)
		row.Text(string(s.Action))
		row.UintIf(s.Source != "", s.End)
		row.Text(s.Source)
	})
	return cmp.Or(err, a.out.Flush())
}

func (a *app) runRestore(ctx context.Context, plan *restore.Plan, o restore.Options) error {
	if _, err := os.Stat(o.Dest); err != nil && os.Geteuid() == 0 {
		a.note("%s gets the owner of its parent directory; for a service with another user, run chown -R on it", o.Dest)
	}
	result, err := plan.Run(ctx, func(name string, n, of int, bytes int64) (func(int64), func()) {
		a.note("restoring %s, %d of %d, up to %s", name, n, of, units.FormatSize(bytes))
		bar := a.progress("bytes", bytes, true)
		return bar.add, bar.end
	})
	fetched := bucketRestore{a: a, reports: map[string]tier.RestoreReport{}}
	for _, dir := range slices.Sorted(maps.Keys(result.Reports)) {
		fetched.note(ctx, dir, result.Reports[dir])
	}
	if ctx.Err() == nil {
		for _, dir := range result.Restored {
			a.notePolicyOfCopy(dir)
			a.previewAdoption(ctx, dir)
		}
		fetched.noteReplays(ctx)
	}
	unrestored := a.reportUnrestored(result.Problems)
	if err != nil {
		return err
	}
	if unrestored == nil {
		a.note("restored and verified %s in %s", plural(uint64(len(result.Restored)), "stream"), o.Dest)
		if len(o.Backups) > 0 {
			a.note("unless this is a drill, pass --adopt to the next backup of %s", o.Dest)
		}
	}
	return unrestored
}

// reportUnrestored prints each problem as an error, and returns one that only sets the exit code.
func (a *app) reportUnrestored(problems []error) error {
	for _, problem := range problems {
		a.complain(problem, "")
	}
	switch {
	case len(problems) == 0:
		return nil
	case errors.Is(errors.Join(problems...), stream.ErrCorrupt):
		return errDamage
	}
	return errShown
}
