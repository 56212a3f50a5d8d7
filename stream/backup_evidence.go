package stream

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/evidencelog"
)

// announceEnd records in the source stream where this backup ends, which may be inside a segment. Before retention
// deletes that segment, the tamper-evidence signer then saves the hashes that verify the backed-up part. Errors are
// ignored, because a backup must work from read-only media.
func (b *backup) announceEnd(n *Snapshot) {
	if b.info.Evidence && n.end > 0 {
		_ = evidencelog.AddBackupEnd(b.fsys, b.dir, resolved(b.dest), n.end)
	}
}

// withdrawEnds removes the end positions that announceEnd recorded for earlier backups, which are no longer needed.
func (b *backup) withdrawEnds(n *Snapshot) {
	if b.info.Evidence {
		_ = evidencelog.RemoveBackupEnds(b.fsys, b.dir, resolved(b.dest), n.end) // on failure, the signer removes them
	}
}

// evidence copies the tamper evidence. It runs after the records are copied, so that the audit log explains every gap.
// The schema may have changed in between. A new schema version that starts at the backup's end is part of the backup's
// last checkpoint, so that version is copied too.
func (b *backup) evidence(end uint64) error {
	if !b.info.Evidence {
		return nil
	}
	for {
		if err := b.copyEvidence(end); err != nil {
			return err
		}
		now, err := readInfo(b.fsys, b.dir)
		if err != nil {
			return err
		}
		h, next := now.Versions(), b.info.Versions().Len()+1
		if now.ID != b.info.ID || h.Len() < next || h.Version(next).From > end {
			return nil
		}
		b.info = b.info.withHistory(h.Prefix(next)) // copy again: the copied log may lack this schema change
	}
}

// forgetEvidence removes the backup's tamper evidence after it was archived with records that the stream no longer has.
// Otherwise the old evidence, which may sign those records, would block the copying of the stream's audit log.
func (b *backup) forgetEvidence() error {
	if !b.info.Evidence {
		return nil
	}
	if err := disk.RemoveAll(b.fsys, evidencelog.Folder(b.dest)); err != nil {
		return err
	}
	return b.fsys.SyncDir(b.dest)
}

func (b *backup) copyEvidence(end uint64) error {
	err := evidencelog.Copy(b.fsys, b.dir, b.dest, end)
	if errors.Is(err, ErrCorrupt) || errors.Is(err, evidencelog.ErrDiverged) {
		if !b.evidenceFailed {
			b.damaged = append(b.damaged, fmt.Errorf("the tamper evidence was not copied: %w", err))
		}
		b.evidenceFailed = true
		return nil
	}
	return err
}
