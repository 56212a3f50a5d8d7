package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"example.com/ledger/control"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/stream"
)

// Evidence implements evidencecall.Runner. Only Init needs the writer.
func (l *member) Evidence(ctx context.Context, r evidencecall.Request) (a evidencecall.Response, err error) {
	info, err := l.current()
	switch {
	case err != nil:
	case r.Signs() && len(l.d.backend.o.Evidence.Keys) == 0:
		err = fmt.Errorf("%s: %w: none was given", info.Dir, evidence.ErrKey)
	case r.Do == evidencecall.Init:
		return l.enableEvidence(ctx)
	case r.Verify.SkipTiered:
		return evidencecall.VerifyLocal(ctx, info.Dir, r)
	case r.Signs() && info.Evidence:
		err = l.syncForSigning(ctx)
	}
	if err != nil {
		return a, err
	}
	log, err := l.evidenceLog(nil)
	if err != nil {
		return a, err
	}
	if a, err = evidencecall.Run(ctx, log, r, ""); err == nil && r.Do == evidencecall.Status {
		a.Signer = l.signer(ctx)
	}
	return a, err
}

// evidenceLog returns the evidence over w or, if that is nil, over the current view.
func (l *member) evidenceLog(w *stream.Stream) (*evidence.Log, error) {
	if w = cmp.Or(w, l.writer.Load()); w != nil {
		if running := evidence.Of(w); running != nil {
			return running, nil
		}
		return evidence.Open(w, l.d.backend.o.Evidence)
	}
	v, err := l.view()
	if err != nil {
		return nil, err
	}
	return evidence.Open(v.(evidence.Source), l.d.backend.o.Evidence)
}

func (l *member) enableEvidence(ctx context.Context) (a evidencecall.Response, err error) {
	err = l.maintain(ctx, func(s *control.Stream) error {
		if err := s.Sync(); err != nil { // also refuses a writer that would ignore the change
			return err
		}
		log, err := l.evidenceLog(s.Here())
		if err == nil {
			a, err = evidencecall.Enable(ctx, log, evidence.Start{}, s.Alter)
		}
		return err
	})
	return a, err
}

// syncForSigning makes all records durable, unless they are already or their writer cannot be asked.
func (l *member) syncForSigning(ctx context.Context) error {
	v, err := l.view()
	if err != nil {
		return err
	}
	stats, err := v.Stats()
	if err != nil || stats.Unsynced == 0 && stats.DurableSeq >= stats.NextSeq || v.Info().Durability == stream.Replicated {
		return err
	}
	err = l.maintain(ctx, (*control.Stream).Sync)
	for _, unreachable := range []error{control.ErrUnanswered, control.ErrUnsupported, errors.ErrUnsupported} {
		if errors.Is(err, unreachable) {
			return nil
		}
	}
	return err
}

// signer returns the figures of the writer that signs the stream, or nil.
func (l *member) signer(ctx context.Context) *stream.EvidenceStats {
	var stats stream.Stats // stays empty if the writer cannot be asked
	if w := l.writer.Load(); w != nil {
		stats, _ = w.Stats()
	} else {
		stats, _, _ = control.Writer(ctx, l.info.Dir)
	}
	return stats.Evidence
}
