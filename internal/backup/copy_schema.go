package backup

import (
	"errors"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// followSchema gives the backup the snapshot's schema versions, including any added since the backup started. It writes
// them before any segment that needs them, so that an existing backup stays readable if this run is interrupted.
func (b *backup) followSchema(n *snapshot) error {
	h := n.Versions
	b.info = b.info.WithVersions(h)
	if h.Len() == 1 {
		return nil
	}
	copied, err := b.engine.ReadSettings(b.dest)
	if errors.Is(err, streamdir.ErrNotFound) {
		return nil
	}
	if err != nil || copied.Versions().Len() == h.Len() {
		return err
	}
	if copied.Evidence { // copy the audit log first: a schema version missing from the log would look forged
		if err := b.copyEvidence(0); err != nil {
			return err
		}
	}
	return streamdir.ReplaceSettings(b.fsys, b.dest, copied.WithVersions(h))
}

// checkSchemas refuses a copy that has schema versions that the stream lacks.
func (b *backup) checkSchemas(copied metafile.Stream) error {
	if !b.o.Adopt && !b.info.Versions().Extends(copied.Versions()) {
		return refuseUntilAdopted(b.dest+" has a schema version that the stream does not have", streamdir.ErrExists)
	}
	return nil
}
