package evidence

import (
	"context"
	"time"

	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/stream"
)

// A Status says how much of a stream its evidence covers.
type Status struct {
	Checkpoint Checkpoint `json:"checkpoint"` // the newest one
	Keys       PublicKeys `json:"keys"`       // that may sign, according to the audit log

	FirstSeq    uint64 `json:"first_seq,string"`    // the generation starts here
	SignedSeq   uint64 `json:"signed_seq,string"`   // the records below are signed
	AnchoredSeq uint64 `json:"anchored_seq,string"` // the records below are anchored
	EndSeq      uint64 `json:"end_seq,string"`      // of the stream; below SignedSeq after a rollback

	SignedAt   time.Time `json:"signed_at"`
	AnchoredAt time.Time `json:"anchored_at,omitzero"`

	Copy bool `json:"copy,omitempty"` // a backup or a restored stream that has not been signed since
}

// Unsigned returns how many records no checkpoint covers.
func (s Status) Unsigned() uint64 { return s.EndSeq - min(s.EndSeq, s.SignedSeq) }

// Unanchored returns how many records no anchored checkpoint covers.
func (s Status) Unanchored() uint64 { return s.EndSeq - min(s.EndSeq, s.AnchoredSeq) }

// Status reads the evidence log but no records, and asks no anchor.
func (l *Log) Status(ctx context.Context) (s Status, err error) {
	err = l.reading(ctx, func(t *tree) error {
		snap, err := l.src.Snapshot()
		if err != nil {
			return err
		}
		defer snap.Close()
		if !l.src.Info().Evidence {
			return ErrDisabled
		}
		f := t.figures()
		s = Status{Checkpoint: t.last, Keys: t.audit.keys.changed(Entry{}), FirstSeq: t.seq(0), EndSeq: uint64(snap.End()),
			SignedSeq: uint64(f.SignedSeq), SignedAt: f.SignedAt, AnchoredSeq: uint64(f.AnchoredSeq), AnchoredAt: f.AnchoredAt}
		_, s.Copy, err = evidencelog.CopyEnd(l.host.FS, l.dir)
		return err
	})
	return s, err
}

func (t *tree) figures() stream.EvidenceStats {
	return stream.EvidenceStats{SignedSeq: stream.Seq(t.seq(t.size())), SignedAt: t.signedAt,
		AnchoredSeq: stream.Seq(t.seq(t.anchored.Size)), AnchoredAt: t.anchoredAt}
}
