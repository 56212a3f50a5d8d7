package backup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// CopyOptions are the choices of stream.BackupOptions, which describes them.
type CopyOptions struct {
	Quick, SelfContained, Adopt, StartOver bool

	Replica *ReplicaEnd // nil unless the stream is a cluster's
}

// A ReplicaEnd is where the copy of a replicated stream ends, with the state that the cluster's log has there.
type ReplicaEnd struct {
	End       uint64 // where a batch ends
	Producers []byte
	Consumers []metafile.Consumer
	Pinned    SourceSnapshot // from Pin; nil takes a new snapshot

	HasState bool // the cluster will write a kept.json into the copy
}

// A CopyReport has the fields of stream.BackupReport, which describes them.
type CopyReport struct {
	Copied, Kept, Replaced int
	Bytes                  int64
	FirstSeq, EndSeq       uint64
	Tiered                 uint64
	Older                  string
}

// Run is Copy for a backup that a user has asked for. It refuses a dest that lies in the stream, or whose share may not
// be mounted, and notes dest in the stream for the next such check.
func Run(ctx context.Context, e Engine, dir, dest string, o CopyOptions) (CopyReport, error) {
	if rel, err := filepath.Rel(resolved(dir), resolved(dest)); err == nil && filepath.IsLocal(rel) {
		return CopyReport{}, fmt.Errorf("ledger: backup of %s: %w: %s is the stream itself or lies in it",
			dir, streamdir.ErrOption, dest)
	}
	folder := filepath.Join(dir, metafile.Consumers)
	if !o.StartOver {
		if err := CheckMounted(dest, []string{folder}, streamdir.ErrNotFound); err != nil {
			return CopyReport{}, fmt.Errorf("ledger: backup of %s: %w", dir, err)
		}
	}
	report, err := Copy(ctx, e, dir, dest, o)
	if err == nil {
		backuplog.Add(folder, dest)
	}
	return report, err
}

// Copy makes or updates the read-only copy in dest of the stream in dir. It returns its report also after an error.
func Copy(ctx context.Context, e Engine, dir, dest string, o CopyOptions) (CopyReport, error) {
	return (&backup{ctx: ctx, engine: e, fsys: e.FS(), dir: dir, dest: dest, o: o}).complete()
}

// Restore copies the backup of a stream to dest, as a stream that a writer can open.
func Restore(ctx context.Context, e Engine, from, dest string) error {
	o := CopyOptions{Adopt: true} // dest may have the work of an interrupted restore
	_, err := (&backup{ctx: ctx, engine: e, fsys: e.FS(), dir: from, dest: dest, o: o, isRestore: true}).complete()
	return err
}

// Pin takes the snapshot from which a later Copy reads a compacted replica. The snapshot keeps its records readable
// despite later compaction passes. The caller calls release after the backup.
func Pin(e Engine, dir string) (_ SourceSnapshot, release func(), _ error) {
	r, err := e.Open(dir)
	if err != nil {
		return nil, nil, err
	}
	snap, err := r.Snapshot()
	if err != nil {
		return nil, nil, errors.Join(err, r.Close())
	}
	return snap, func() { _, _ = snap.Close(), r.Close() }, nil // read-only, so errors do not matter
}
