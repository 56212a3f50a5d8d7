package stream

import (
	"context"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
)

// A BackupReport has what a backup copied.
type BackupReport struct {
	Copied, Kept int   // segments written, and segments that were there already
	Replaced     int   // of those copied, segments that were damaged in the copy
	Bytes        int64 // written
	FirstSeq     Seq   // the copy holds the records from here
	EndSeq       Seq   // to below here

	// Tiered counts the records for which the copy depends on the bucket. Some may have expired there.
	Tiered uint64
	// Older is "" unless the copy had records that the stream lacks. It is then the directory in which this run has
	// kept that history, below .older beside the copy.
	Older string
}

// Backup makes or brings up to date a copy of the stream in dir in the directory
// dest, alongside a live writer, without a lock on it. The copy is a stream: whole
// batches, to one end, sealed. A later run brings only segments that are new,
// and the last one, which has grown. What retention has taken from the stream
// since stays in the copy.
//
// The copy is read-only, and belongs to the directory that it was made from. A restored or copied stream is refused
// with ErrExists, as is one that lacks the copy's last records: see BackupOptions.Adopt. If an earlier copy is missing
// from dest, the error is ErrNotFound: see BackupOptions.StartOver. The stream of a cluster's node is refused with
// ErrOption.
//
// When it returns nil the copy is on disk, and every segment of it was read back and
// checked, those that were there already too. One that was damaged is copied again, as
// long as the stream has it, and is an error all the same: ErrCorrupt comes when all
// else has been copied. A damaged segment of the stream is left out, and replaces none.
//
// A copy that was opened for writing and has gone
// its own way is refused with ErrExists, as is any other stream in dest, and a
// dest that is dir or is in it with ErrOption; dest is locked meanwhile.
// The consumers' positions and the sidecars dictionary.json and imports.json, if they are
// regular files, are copied with it, other files are not. Unless dir is read-only, Backup notes
// dest there, and the end of the copy if the stream has tamper evidence.
func Backup(ctx context.Context, dir, dest string) (BackupReport, error) {
	return BackupWith(ctx, dir, dest, BackupOptions{})
}

// BackupOptions are what a backup chooses. The zero value is the safe default.
type BackupOptions struct {
	// Quick doesn't read the segments that the copy has already: they are compared by
	// what their headers say. A run that follows the stream closely may do without.
	Quick bool
	// SelfContained also copies the records that are only in the bucket. The copy of a tiered
	// stream then has no tier, and no retention policy, which would delete those records.
	// If some cannot be read, the rest is copied and the error is ErrTiered.
	SelfContained bool
	// Remote is the bucket that SelfContained reads: see tier.NewRemote.
	Remote Remote
	// Adopt makes the stream the owner of the copy. Set it for one run after a restore, a move or a rollback, and never
	// in a drill. If the copy has records that the stream lacks, both histories are kept: see BackupReport.Older.
	Adopt bool
	// StartOver begins a new copy where an earlier one is missing. Without it, that is taken for a share that is not
	// mounted.
	StartOver bool
}

// BackupWith is Backup with a choice.
func BackupWith(ctx context.Context, dir, dest string, o BackupOptions) (BackupReport, error) {
	report, err := backup.Run(ctx, o.engine(disk.OS()), dir, dest, o.choices())
	return backupReport(report), err
}

func (o BackupOptions) choices() backup.CopyOptions {
	return backup.CopyOptions{Quick: o.Quick, SelfContained: o.SelfContained, Adopt: o.Adopt, StartOver: o.StartOver}
}

func (o BackupOptions) engine(fsys disk.FS) backupEngine {
	if !o.SelfContained {
		return backupEngine{fsys: fsys}
	}
	return backupEngine{fsys: fsys, remote: o.Remote}
}

func backupReport(r backup.CopyReport) BackupReport {
	return BackupReport{Copied: r.Copied, Kept: r.Kept, Replaced: r.Replaced, Bytes: r.Bytes,
		FirstSeq: Seq(r.FirstSeq), EndSeq: Seq(r.EndSeq), Tiered: r.Tiered, Older: r.Older}
}
