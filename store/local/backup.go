package local

import (
	"context"
	"path/filepath"

	"example.com/ledger/internal/format/contents"
	"example.com/ledger/internal/host/dirbackup"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// BackupOptions configure Backup.
type BackupOptions struct {
	// Quick has the same meaning as in stream.BackupOptions.
	Quick bool
	// Order lists streams to copy first. List a derived stream before its input, so that the copy has no output without
	// its input. Backup orders package replay's streams itself, if the replay uses Snapshots or the default Consumer.
	Order []string
	// OnNote, if not nil, receives warnings.
	OnNote func(string)
}

// Backup copies all streams in dir to dest, or updates an earlier copy, while their writers run. Package replay can
// resume from the copy if its Options.Snapshots is set. To restore, call Backup from the copy into an empty directory.
func Backup(ctx context.Context, dir, dest string, o BackupOptions) error {
	if o.OnNote == nil {
		o.OnNote = func(string) {}
	}
	copyOne := func(name string, again bool) error {
		from, to := filepath.Join(dir, name), filepath.Join(dest, name)
		options := stream.BackupOptions{Quick: o.Quick || again}
		reports := make([]stream.BackupReport, 1)
		isSet, err := partition.Is(from)
		if isSet {
			reports, err = partition.BackupWith(ctx, from, to, options)
		} else if err == nil {
			reports[0], err = stream.BackupWith(ctx, from, to, options)
		}
		for _, r := range reports {
			if r.Older != "" {
				o.OnNote(contents.OlderNote(r.Older))
			}
		}
		return err
	}
	return dirbackup.Backup{Dir: dir, Dest: dest, First: o.Order, Copy: copyOne, Note: o.OnNote}.Run(ctx)
}
