// Ledger-iceberg keeps Apache Iceberg tables of tiered streams: alongside ledgerctl serve, or in a timer.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/partition"
	"example.com/ledger/tier"
	"example.com/ledger/tier/iceberg"
)

const usage = `usage: ledger-iceberg [flags] DIR...

Keeps an Apache Iceberg table of each tiered stream or set of partitions in DIR...,
in its bucket: writes the Parquet files that are missing, and lists them. Records
that do not fill a file wait, unless you pass --remainder. Each field with a
dictionary gets a table of names. Runs alongside ledgerctl serve, with the same
credentials. docs/sql.md shows how Spark, Trino and DuckDB open the tables.

  ledger-iceberg data/fills
  ledger-iceberg --every 1m --records 1048576 data/fills data/orders

`

func main() {
	flags := flag.NewFlagSet("ledger-iceberg", flag.ContinueOnError)
	flags.Usage = func() {
		fmt.Fprint(flags.Output(), usage)
		flags.PrintDefaults()
	}
	every := flags.Duration("every", 0, "go on, and look for new records so often; at least 1s (once)")
	records := flags.Uint64("records", tables.Records, "records of a file; smaller files are there sooner, and scan slower")
	remainder := flags.Bool("remainder", false, "also write the records that do not fill a file")
	newest := flags.Bool("newest-schema", false, "after a schema change, write all files again with the new columns")
	rebuild := flags.Bool("rebuild", false, "discard what other engines changed, and list all of Ledger's files again")
	if err := flags.Parse(os.Args[1:]); errors.Is(err, flag.ErrHelp) {
		return
	} else if err != nil {
		os.Exit(2)
	}
	if flags.NArg() == 0 || *records == 0 || *every != 0 && *every < time.Second {
		fmt.Fprintln(os.Stderr, "ledger-iceberg: want the directories of streams, --records above 0, --every of 1s or more")
		os.Exit(2)
	}
	if *rebuild && *every != 0 {
		fmt.Fprintln(os.Stderr, "ledger-iceberg: --rebuild runs once: leave out --every")
		os.Exit(2)
	}
	if err := checkDirs(flags.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "ledger-iceberg:", err)
		os.Exit(2)
	}
	tier.SetDefaultLogger(slog.New(slog.NewTextHandler(os.Stderr, nil)))
	files := tables.Options{Records: *records, Remainder: *remainder, NewestSchema: *newest}
	o := iceberg.Options{Rebuild: *rebuild}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	for {
		failed := false
		for _, dir := range flags.Args() {
			if err := update(ctx, dir, files, o); err != nil && (ctx.Err() == nil || *every == 0) {
				fmt.Fprintln(os.Stderr, "ledger-iceberg:", err)
				failed = true
			}
		}
		if *every == 0 || ctx.Err() != nil {
			if failed {
				os.Exit(1)
			}
			return
		}
		select {
		case <-ctx.Done():
		case <-time.After(*every):
		}
	}
}

// checkDirs refuses URLs, and flags after the first directory, before anything is written.
func checkDirs(dirs []string) error {
	for _, dir := range dirs {
		switch _, err := os.Lstat(dir); {
		case err == nil:
		case strings.HasPrefix(dir, "-"):
			return fmt.Errorf("%q must come before the directories", dir)
		case strings.Contains(dir, "://"):
			return fmt.Errorf("%q is a URL, but a local path is required: run it on the server's directory", dir)
		}
	}
	return nil
}

// update brings the table of one stream or set up to date. The table gets the files that exist even if
// some could not be written.
func update(ctx context.Context, dir string, files tables.Options, o iceberg.Options) error {
	if set, index, ok := partition.SplitName(dir); ok {
		if _, err := os.Lstat(dir); err != nil {
			dir = partition.Dir(set, index)
		}
	}
	archive, err := tables.Open(dir, tier.Options{})
	if err != nil {
		return err
	}
	result, filesErr := archive.Update(ctx, files)
	for i, r := range result.Streams {
		where := dir
		if archive.IsSet() {
			where = partition.Dir(dir, i)
		}
		for _, gap := range r.Gaps {
			fmt.Fprintf(os.Stderr, "warning: %s: the table lacks records [%d, %d): %s\n",
				where, gap.From, gap.To, gap.Reason)
		}
		if r.Folder == "" { // its bucket could not be read
			return filesErr
		}
	}
	if v := result.Version; v.Number < v.Newest {
		fmt.Fprintf(os.Stderr, "%s: the table has schema version %d; --newest-schema gives it version %d\n",
			dir, v.Number, v.Newest)
	}
	report, err := iceberg.UpdateArchive(ctx, archive, o)
	for _, url := range report.Names {
		fmt.Fprintf(os.Stderr, "%s: names: %s\n", dir, url)
	}
	if report.Added+report.Removed > 0 {
		has := fmt.Sprintf("the records from %d to below %d", report.First, report.End)
		if archive.IsSet() {
			has = fmt.Sprintf("%d partitions", len(result.Streams))
		}
		fmt.Fprintf(os.Stderr, "%s: %d files more, %d less; the table has %s: %s\n",
			dir, report.Added, report.Removed, has, report.Metadata)
	}
	if errors.Is(err, iceberg.ErrChanged) {
		err = fmt.Errorf("%w; undo the change, or discard it with --rebuild", err)
	}
	return errors.Join(filesErr, err)
}
