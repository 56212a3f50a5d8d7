package stream

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/evidencelog"
)

// announceEnd tells the stream's signer that the copy will end inside a segment. If retention deletes that segment
// before the next backup, the signer then saves the hashes with which the copy's part of it can be verified.
// A backup must work on read-only media, so a failure is no error.
func (b *backup) announceEnd(n *Snapshot) {
	if b.info.Evidence && n.end > 0 {
		_ = evidencelog.AddBackupEnd(b.fsys, b.dir, resolved(b.dest), n.end)
	}
}

// withdrawEnds removes what earlier runs announced. The copy now has all that it can get of those segments.
func (b *backup) withdrawEnds(n *Snapshot) {
	if b.info.Evidence {
		_ = evidencelog.RemoveBackupEnds(b.fsys, b.dir, resolved(b.dest), n.end) // the signer removes them, too
	}
}

// evidence copies the evidence after the records, so that it explains every gap in them. Its log may then have
// schema versions that are newer than the snapshot. Those that start at the copy's end are part of the last
// checkpoint that the copy reaches, so the copy gets them too.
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
		b.info = b.info.withHistory(h.Prefix(next)) // its alteration may be newer than the log that was copied
	}
}

// forgetEvidence removes the copy's evidence, which the kept history now has. It may sign the displaced records, and
// the stream's own log could then never replace it.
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
