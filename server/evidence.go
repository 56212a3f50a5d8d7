package server

import (
	"context"
	"fmt"

	"example.com/ledger/cluster"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/internal/wait"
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

// evidenceRole returns the role that a request needs.
func (l *log) evidenceRole(r evidencecall.Request) (Role, error) {
	switch r.Do {
	case evidencecall.Init, evidencecall.NewGeneration:
		return RoleAdmin, l.d.mayManage(l.d.name)
	case evidencecall.Checkpoint:
		return RoleAppend | RoleAdmin, l.d.mayChange(RoleAppend|RoleAdmin, l.d.name)
	case evidencecall.Verify:
		return RoleAdmin, nil
	}
	return RoleRead, nil
}

// Evidence implements evidencecall.Runner.
func (l *log) Evidence(ctx context.Context, r evidencecall.Request) (evidencecall.Response, error) {
	role, err := l.evidenceRole(r)
	if err != nil {
		return evidencecall.Response{}, err
	}
	return fetch(ctx, l, role, func(h *Handle) (a evidencecall.Response, err error) {
		if r.Do == evidencecall.Verify {
			if !l.d.r.verifying.TryLock() {
				return a, ErrVerifying
			}
			var done func()
			ctx, done = wait.Releasing(ctx, stallTime, l.d.r.verifying.Unlock)
			defer done()
		}
		if a, err = l.runEvidence(ctx, h, r); err == nil && r.Do == evidencecall.Status {
			stats, _ := h.Stats() // the status is valid without the signer's figures
			a.Signer = stats.Evidence
		}
		return a, fromCluster(err)
	})
}

func (l *log) runEvidence(ctx context.Context, h *Handle, r evidencecall.Request) (a evidencecall.Response, err error) {
	node, who := l.d.r.o.Node, l.d.who.Name()
	if !r.Signs() { // a follower that lacks the caller's checkpoint would report a rollback
		if err := l.d.r.fresh(ctx, 0); err != nil && r.HasCheckpoint() {
			return a, err
		}
	}
	if r.Verify.SkipTiered {
		return evidencecall.VerifyLocal(ctx, h.Dir(), r)
	}
	if node != nil && r.Do == evidencecall.Init {
		name := l.name
		if r.WholeSet {
			name = l.d.name
		}
		if err := node.EnableEvidence(l.d.attributed(ctx), name, evidence.Start{}); err != nil {
			return a, err
		}
		r.Do = evidencecall.Checkpoint
	}
	log, err := h.evidenceLog(ctx)
	if err != nil {
		return a, err
	}
	if r.Do != evidencecall.Init {
		return evidencecall.Run(ctx, log, r, who)
	}
	w, err := h.Writer()
	if err != nil {
		return a, err
	}
	return evidencecall.Enable(ctx, log, evidence.Start{Principal: who}, w.As(who).Alter)
}

// evidenceLog returns the Log that signs the stream, or else one that the stream's users share.
func (h *Handle) evidenceLog(ctx context.Context) (*evidence.Log, error) {
	if h.registry.o.Node != nil {
		return h.pinned().Evidence(ctx)
	}
	if w, err := h.Writer(); err == nil && evidence.Of(w) != nil {
		return evidence.Of(w), nil
	}
	if log := h.entry.evidence.Load(); log != nil {
		return log, nil
	}
	log, err := evidence.Open(h.entry.view, h.registry.o.Evidence)
	h.entry.evidence.Store(log)
	return log, err
}

// attributed returns a context whose actions a cluster's audit log attributes to the principal.
func (b *backend) attributed(ctx context.Context) context.Context {
	return cluster.WithPrincipal(ctx, b.who.Name())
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
