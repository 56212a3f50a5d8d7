package migrate

import (
	"fmt"

	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/stream"
)

// ErrEvidence means that the old stream has tamper evidence, which the new one would lack. See
// Options.WithoutEvidence.
var ErrEvidence = fmt.Errorf("%w: a migration does not copy tamper evidence; set WithoutEvidence, and enable it "+
	"on the new stream", stream.ErrOption)

func (o Options) checkEvidence(old stream.Info) error {
	if old.Evidence && !o.WithoutEvidence {
		return ErrEvidence
	}
	return nil
}

// refuseEvidence returns ErrOther if the destination has an evidence log, which covers other records.
func (m *migration) refuseEvidence() error {
	log, err := evidencelog.Newest(m.fsys, m.dest)
	if err == nil && log.Generation > 0 {
		err = fmt.Errorf("%w: %s has tamper evidence", ErrOther, m.dest)
	}
	return err
}
