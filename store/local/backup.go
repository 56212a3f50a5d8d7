package local

import (
	"context"
	"log/slog"
	"path/filepath"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/host/dirbackup"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// BackupOptions configure Backup.
type BackupOptions struct {
	// Quick, Adopt and StartOver have the same meaning as in stream.BackupOptions.
	Quick, Adopt, StartOver bool
	// Order lists streams to copy first. List a derived stream before its input, so that the copy has no output without
	// its input. Backup orders package replay's streams itself, if the replay uses Snapshots or the default Consumer.
	Order []string
	// OnNote receives warnings. Without it, they go to the default logger of package slog.
	OnNote func(string)
}

// Backup copies all streams in dir to dest, or updates an earlier copy, while their writers run. Package replay can
// resume from the copy if its Options.Snapshots is set. The copy is read-only: Restore returns its streams.
func Backup(ctx context.Context, dir, dest string, o BackupOptions) error {
	if o.OnNote == nil {
		o.OnNote = func(text string) { slog.Warn("ledger: " + text) }
	}
	copyOne := func(name string, options stream.BackupOptions, _ bool) error {
		from, to := filepath.Join(dir, name), filepath.Join(dest, name)
		reports := make([]stream.BackupReport, 1)
		isSet, err := partition.Is(from)
		if isSet {
			reports, err = partition.BackupWith(ctx, from, to, options)
		} else if err == nil {
			reports[0], err = stream.BackupWith(ctx, from, to, options)
		}
		for _, r := range reports {
			if r.Older != "" {
				o.OnNote(backup.OlderNote(r.Older))
			}
		}
		return err
	}
	options := stream.BackupOptions{Quick: o.Quick, Adopt: o.Adopt, StartOver: o.StartOver}
	b := dirbackup.Backup{Dir: dir, Dest: dest, First: o.Order, Options: options, Copy: copyOne, Note: o.OnNote}
	return b.Run(ctx)
}

// Restore copies the streams of a backup into dir, which must be empty or absent. It leaves out the streams that were
// removed. If it fails, call it again: no writer can start in dir until it has succeeded. The first Backup of dir to the
// same destination needs BackupOptions.Adopt.
//
// The command ledgerctl restore also reads buckets, combines several backups, and passes over corrupt files.
func Restore(ctx context.Context, backup, dir string) error {
	return dirbackup.Restore(ctx, backup, dir)
}
