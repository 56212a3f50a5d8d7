package backup

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
)

// announceEnd notes in the source stream where this backup ends. Verifying a backup that ends inside a segment needs
// extra hashes. The note tells the tamper-evidence signer to save those hashes before retention deletes the segment.
func (b *backup) announceEnd(n *snapshot) {
	if b.info.Evidence && n.End > 0 {
		_ = evidencelog.AddBackupEnd(b.fsys, b.dir, resolved(b.dest), n.End) // may fail on a read-only source
	}
}

// withdrawEnds removes the end positions that announceEnd recorded for earlier backups, which are no longer needed.
func (b *backup) withdrawEnds(n *snapshot) {
	if b.info.Evidence {
		_ = evidencelog.RemoveBackupEnds(b.fsys, b.dir, resolved(b.dest), n.End) // on failure, the signer removes them
	}
}

// evidence copies the tamper evidence to the backup. Call it after the records are copied, so that the copied audit log
// also has an entry for each drop that retention made while the backup was running.
func (b *backup) evidence(end uint64) error {
	if !b.info.Evidence {
		return nil
	}
	for {
		if err := b.copyEvidence(end); err != nil {
			return err
		}
		// The schema may have changed since the backup began. If the new version starts at the backup's end, the
		// backup's last signed checkpoint includes that version, so the backup needs it too.
		now, err := b.engine.ReadSettings(b.dir)
		if err != nil {
			return err
		}
		h, next := now.Versions(), b.info.Versions().Len()+1
		if now.ID != b.info.ID || h.Len() < next || h.Version(next).From > end {
			return nil
		}
		b.info = b.info.WithVersions(h.Prefix(next)) // copy again: the copied log may lack this schema change
	}
}

// forgetEvidence deletes the backup's tamper evidence. The caller has archived it, along with records that the stream
// has lost. The evidence signs those records, so it would contradict the stream's audit log and block copying that log.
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
	if errors.Is(err, disk.ErrCorrupt) || errors.Is(err, evidencelog.ErrDiverged) {
		if !b.evidenceFailed {
			b.damaged = append(b.damaged, fmt.Errorf("the tamper evidence was not copied: %w", err))
		}
		b.evidenceFailed = true
		return nil
	}
	return err
}
