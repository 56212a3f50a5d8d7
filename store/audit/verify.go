package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/remote/evidencecall"
)

// Verify hashes the signed records again where they are stored. If the report has findings, the error is
// evidence.ErrTampered.
//
// A report from a server is only that server's claim, and a note in the report says so. The client also checks a proof
// that the server's newest checkpoint extends each checkpoint in o.Against.
func (l Log) Verify(ctx context.Context, o evidence.VerifyOptions) (evidence.Report, error) {
	for _, c := range o.Against {
		if _, err := c.Verify(o.Keys); err != nil && len(o.Keys) > 0 {
			return evidence.Report{}, err
		}
	}
	a, err := l.run(ctx, evidencecall.Request{Do: evidencecall.Verify, Verify: o})
	r := a.Report
	if err == nil && a.Remote && len(o.Keys) > 0 && len(r.Findings) == 0 {
		err = l.crossCheck(ctx, &r, o)
	}
	if err != nil {
		return r, err
	}
	return r, r.Err()
}

// crossCheck verifies the signatures and consistency proofs behind a server's report, which a client can do without the
// records. It adds the results to the report.
func (l Log) crossCheck(ctx context.Context, r *evidence.Report, o evidence.VerifyOptions) error {
	keys, proven := o.Keys, 0
	if _, err := r.Checkpoint.Verify(keys); err != nil {
		status, err := l.Status(ctx)
		if err != nil {
			return err
		}
		keys = slices.Concat(keys, status.Keys)
		r.Notes = append(r.Notes, "none of the given keys signed the newest checkpoint; only the server has checked "+
			"that they were rotated to its key")
	}
	for _, c := range o.Against {
		if c.Generation != r.Checkpoint.Generation {
			r.Notes = append(r.Notes, fmt.Sprintf("only the server has checked the checkpoint of generation %d", c.Generation))
			continue
		}
		switch err := l.checkExtends(ctx, c, r.Checkpoint, keys); {
		case errors.Is(err, evidence.ErrTampered), errors.Is(err, evidence.ErrSignature):
			r.Findings = append(r.Findings, fmt.Sprintf("the server's consistency proof: %v", err))
		case err != nil:
			return err
		default:
			proven++
		}
	}
	text := "the server hashed the records"
	if proven > 0 && len(r.Findings) == 0 {
		text += "; this client checked a proof that the server's newest checkpoint extends the given one"
	}
	r.Notes = append(r.Notes, text+"; to rely on no server, verify a copy of the directory")
	return nil
}

func (l Log) checkExtends(ctx context.Context, older, newer evidence.Checkpoint, keys evidence.PublicKeys) error {
	p, err := l.ProveConsistency(ctx, older, newer)
	if err != nil {
		return err
	}
	if p.Consistency == nil {
		return fmt.Errorf("%w: it is not a consistency proof", evidence.ErrTampered)
	}
	p.Consistency.Older, p.Checkpoint = older, newer // trust only the server's hash paths, not its checkpoints
	_, err = p.Check(keys)
	return err
}
