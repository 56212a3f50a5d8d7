package cli

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/evidence"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// checkRepairKey refuses a key that the repair would not use.
func (a *app) checkRepairKey(dir string, f *repairFlags) error {
	if !a.signing.given {
		return nil
	}
	if !f.apply {
		return usagef("--evidence-key needs --apply")
	}
	_, err := a.signedDirs(dir)
	return err
}

// signRepair logs an applied repair of a stream with tamper evidence, or says what follows without a key.
func (a *app) signRepair(ctx context.Context, dir string, r *verify.RepairReport) error {
	if !r.Applied || r.After == nil || !r.After.OK {
		return nil
	}
	if info, err := stream.ReadInfo(dir); err != nil || !info.Evidence {
		return err
	}
	if len(a.evidenceOptions().Keys) == 0 {
		if slices.ContainsFunc(r.Actions, func(x verify.Action) bool { return x.Op == verify.OpDrop }) {
			a.note("ledgerctl: verify reports lost records that were signed as tampering until "+
				"ledgerctl repair %s --apply --evidence-key FILE has logged them", dir)
		} else if len(r.Actions) > 0 {
			a.note("ledgerctl: without --evidence-key, the audit log of %s does not record this repair", dir)
		}
		return nil
	}
	return a.withEvidence(ctx, dir, func(l *evidence.Log) error {
		lost, err := l.RecordRepair(ctx, "", "repair with "+plural(uint64(len(r.Actions)), "action"))
		if err != nil {
			return fmt.Errorf("the files are valid, but logging the repair failed: %w", err)
		}
		a.note("logged the repair in the audit log of %s", dir)
		for _, x := range lost {
			a.note("logged the signed records %s as lost", seqRange(x.From, x.To))
		}
		return nil
	})
}
