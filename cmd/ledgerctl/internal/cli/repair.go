package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/dictionary"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

type repairFlags struct {
	listFlags
	apply bool
	from  string
}

func newRepair(a *app) *cobra.Command {
	f := &repairFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "repair DIR [flags]",
		Short: "Plan or apply the repair of a corrupt stream",
		Long: `Print a repair plan for a corrupt stream, one action per row. Nothing changes
unless you pass --apply.

The repair rebuilds files from their intact parts or from a backup (--from),
moves the rest to the stream's quarantine directory, and lists lost records in
drops.json. It deletes nothing. It takes the writer's lock, and is safe to rerun
after an interruption.

  op  rebuild (rewrite a file), quarantine (move a file to quarantine),
      drop (mark records as lost) or leave (cannot be repaired)

To recover records marked as lost, use --from or put an intact file back. The
exit code is 3 while the stream is corrupt. With tamper evidence, pass
--evidence-key to log the repair and the records that are lost.`,
		Example: `  ledgerctl repair data/fills
  ledgerctl repair data/fills --from /backup/fills --apply`,
	}, func(ctx context.Context, args []string) error { return a.repairAll(ctx, args[0], f) })
	cmd.Flags().BoolVar(&f.apply, "apply", false, "apply the repair plan")
	cmd.Flags().StringVar(&f.from, "from", "", "recover lost records from the backup in `dir`")
	f.addFormat(cmd)
	a.addSigning(cmd)
	return cmd
}

// repairAll repairs a stream or each partition. One that is newer than the backup has none.
func (a *app) repairAll(ctx context.Context, dir string, f *repairFlags) error {
	if err := a.checkRepairKey(dir, f); err != nil {
		return err
	}
	if !isPartitions(dir) {
		return a.repair(ctx, dir, f)
	}
	dirs, err := partition.Dirs(dir)
	var backups []string
	if f.from != "" && !isPartitions(f.from) {
		return usagef("--from: %s is not a backup of a partition set", f.from)
	} else if f.from != "" && err == nil {
		backups, err = partition.Dirs(f.from)
	}
	if err != nil {
		return err
	}
	backups = append(backups, make([]string, len(dirs))...)
	return a.eachPartition(len(dirs), func(i int) error {
		a.stream, f.from = dirs[i], backups[i]
		return a.repair(ctx, dirs[i], f)
	})
}

func (a *app) repair(ctx context.Context, dir string, f *repairFlags) error {
	r, err := verify.Repair(ctx, dir, verify.RepairOptions{Apply: f.apply, From: f.from})
	if err != nil {
		return err
	}
	if err := a.listActions(r.Actions, f); err != nil {
		return err
	}
	if r.Warning != "" {
		a.note("warning: %s", r.Warning)
	}
	for _, n := range r.Before.Notes {
		if strings.HasPrefix(filepath.Base(n.File), dictionary.File) {
			a.note("%s: %s", n.File, n.Detail)
		}
	}
	isIntact := r.Before.OK && len(r.Actions) == 0
	if isIntact || (r.After != nil && r.After.OK) {
		isRolledBack, err := a.repairRolledBack(ctx, dir, f)
		if err != nil {
			return err
		}
		isIntact = isIntact && !isRolledBack
	}
	switch {
	case isIntact:
		a.note("nothing to repair: %s is valid", dir)
		return a.signRepair(ctx, dir, r)
	case !f.apply && r.Before.OK:
		a.note("ledgerctl: %s can be repaired; --apply runs this plan", dir)
		return errDamage
	case !f.apply && onlyUnreadable(r.Before):
		a.note("ledgerctl: files of %s cannot be read; check the disk and the mount first, because --apply gives them up",
			dir)
		return errShown
	case !f.apply:
		a.note("ledgerctl: %s is corrupt: %s found; --apply runs this plan", dir,
			plural(uint64(len(r.Before.Problems)), "problem"))
		return errDamage
	case r.After != nil && onlyUnreadable(r.After):
		a.note("ledgerctl: files of %s still cannot be read: ledgerctl verify %s lists them", dir, dir)
		return errShown
	case r.After == nil || !r.After.OK:
		a.note("ledgerctl: %s is still corrupt: ledgerctl verify %s lists the problems", dir, dir)
		return errDamage
	}
	a.note("repaired %s", dir)
	return a.signRepair(ctx, dir, r)
}

// repairRolledBack gives up the strings that an older copy of the dictionary lacks, and reports whether it did.
func (a *app) repairRolledBack(ctx context.Context, dir string, f *repairFlags) (bool, error) {
	fields, err := host.RolledBackFields(ctx, dir)
	if err != nil || len(fields) == 0 {
		return false, err
	}
	names := strings.Join(fields, ", ")
	if !f.apply {
		a.note("ledgerctl: the dictionary of %s is older than its records, and lacks strings of %s; --from a newer "+
			"backup restores them, and --apply without one gives them up", dir, names)
		return false, errDamage
	}
	if err := host.GiveUpStrings(ctx, dir); err != nil {
		return false, err
	}
	a.note("gave up the lost strings of %s, unless another partition had them; their codes stay reserved, and "+
		"repair --from a newer backup before you append gets them back", names)
	return true, nil
}

func (a *app) listActions(list []verify.Action, f *repairFlags) error {
	w := a.listing(&f.listFlags, []listing.Column{
		{Name: "op"},
		{Name: "file"},
		{Name: "from_seq", Kind: listing.Exact},
		{Name: "to_seq", Kind: listing.Exact},
		{Name: "detail"},
	})
	var row listing.Row
	return writeRows(w, &row, list, func(x verify.Action) {
		row.Text(x.Op)
		row.Text(x.File)
		row.Uint(x.FromSeq)
		row.Uint(x.ToSeq)
		row.Text(x.Detail)
	})
}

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
