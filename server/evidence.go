package server

import (
	"context"
	"fmt"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// setEvidence validates Evidence, and makes the registry's writers sign with it.
func (o *RegistryOptions) setEvidence() error {
	switch e := o.Evidence; {
	case len(e.Keys) == 0 && len(e.Anchors) > 0:
		return fmt.Errorf("%w: Evidence has anchors but no key", stream.ErrOption)
	case len(e.Keys) == 0:
	case o.ReadOnly:
		return fmt.Errorf("%w: a read-only server signs nothing, so it takes no Evidence key", stream.ErrOption)
	case o.Node != nil:
		return fmt.Errorf("%w: a node signs with cluster.Options.Evidence", stream.ErrOption)
	case o.Stream.Evidence != nil:
		return fmt.Errorf("%w: set Evidence or Stream.Evidence, not both", stream.ErrOption)
	default:
		o.Stream.Evidence = evidence.Serve(e)
	}
	return o.Evidence.Validate()
}

// Evidence implements evidencecall.Runner.
func (p *servedPart) Evidence(ctx context.Context, r evidencecall.Request) (evidencecall.Response, error) {
	if r.Do == evidencecall.Verify {
		var done func()
		ctx, done = wait.Releasing(ctx, stallTime, p.endVerifying)
		defer done()
	}
	a, err := p.runEvidence(ctx, r)
	if err == nil && r.Do == evidencecall.Status {
		stats, _ := p.h.Stats() // the status is valid without the signer's figures
		a.Signer = stats.Evidence
	}
	return a, fromCluster(err)
}

func (p *servedPart) runEvidence(ctx context.Context, r evidencecall.Request) (a evidencecall.Response, err error) {
	at := p.s.r.mode
	if !r.Signs() { // a follower that lacks the caller's checkpoint would report a rollback
		if err := at.fresh(ctx, 0); err != nil && r.HasCheckpoint() {
			return a, err
		}
	}
	if r.Verify.SkipTiered {
		return evidencecall.VerifyLocal(ctx, p.h.Dir(), r)
	}
	if r.Do == evidencecall.Init {
		return at.enableEvidence(ctx, p, r.WholeSet)
	}
	log, err := at.evidenceLog(ctx, p.h)
	if err != nil {
		return a, err
	}
	return evidencecall.Run(ctx, log, r, p.s.who.Name())
}

func (a standalone) enableEvidence(ctx context.Context, p *servedPart, _ bool) (evidencecall.Response, error) {
	log, err := a.evidenceLog(ctx, p.h)
	if err != nil {
		return evidencecall.Response{}, err
	}
	w, err := p.h.Writer()
	if err != nil {
		return evidencecall.Response{}, err
	}
	who := p.s.who.Name()
	return evidencecall.Enable(ctx, log, evidence.Start{Principal: who}, w.As(who).Alter)
}

func (n clustered) enableEvidence(ctx context.Context, p *servedPart, wholeSet bool) (evidencecall.Response, error) {
	name := p.h.Name()
	if wholeSet {
		name = p.s.name
	}
	if err := n.node.EnableEvidence(ctx, name, evidence.Start{Principal: p.s.who.Name()}); err != nil {
		return evidencecall.Response{}, err
	}
	return p.runEvidence(ctx, evidencecall.Request{Do: evidencecall.Checkpoint})
}

func (a standalone) evidenceLog(_ context.Context, h *Handle) (*evidence.Log, error) {
	if w, err := h.Writer(); err == nil && evidence.Of(w) != nil {
		return evidence.Of(w), nil
	}
	if log := h.entry.evidence.Load(); log != nil {
		return log, nil
	}
	log, err := evidence.Open(h.entry.view, a.r.o.Evidence)
	h.entry.evidence.Store(log)
	return log, err
}

func (n clustered) evidenceLog(ctx context.Context, h *Handle) (*evidence.Log, error) {
	return n.pinned(h).Evidence(ctx)
}

// evidence runs wirecall.OpEvidence.
func (x *call) evidence(ctx context.Context, s *store.Stream) (any, error) {
	if x.Evidence == nil {
		return nil, fmt.Errorf("%w: the request has no member evidence", stream.ErrOption)
	}
	a, err := evidencecall.On(ctx, s, *x.Evidence)
	for _, texts := range [][]string{a.Report.Findings, a.Report.Notes} {
		for i := range texts {
			texts[i] = x.redact(texts[i])
		}
	}
	if a.Signer != nil {
		a.Signer.Error = x.redact(a.Signer.Error)
		a.Signer.Warning = x.redact(a.Signer.Warning)
	}
	return a, err
}
