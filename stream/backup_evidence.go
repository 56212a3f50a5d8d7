package stream

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/evidencelog"
)

// announceEnd tells the stream's signer that the backup will end inside a segment. If retention deletes that segment
// before the next backup, the signer first saves the hashes that are needed to verify the backed-up part. Errors are
// ignored, because a backup must work from read-only media.
func (b *backup) announceEnd(n *Snapshot) {
	if b.info.Evidence && n.end > 0 {
		_ = evidencelog.AddBackupEnd(b.fsys, b.dir, resolved(b.dest), n.end)
	}
}

// withdrawEnds removes the ends that earlier backups announced. This backup has all it can get of those segments.
func (b *backup) withdrawEnds(n *Snapshot) {
	if b.info.Evidence {
		_ = evidencelog.RemoveBackupEnds(b.fsys, b.dir, resolved(b.dest), n.end) // on failure, the signer removes them
	}
}

// evidence copies the tamper evidence. It runs after the records are copied, so that the audit log explains every gap.
// The log may then have schema versions that are newer than the snapshot. Versions that start at the backup's end
// belong to the last checkpoint that the backup reaches, so they are added to the backup too.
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
		b.info = b.info.withHistory(h.Prefix(next)) // copy again: the log may lack this version's Alter
	}
}

// forgetEvidence removes the backup's tamper evidence, which has been saved with the displaced history. That evidence
// may sign the displaced records, and would then prevent the stream's own log from ever replacing it.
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
