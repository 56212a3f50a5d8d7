package cli

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/control"
	"example.com/ledger/evidence"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/store/connect"
	"example.com/ledger/wire"
)

func newEvidence(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "evidence COMMAND",
		Short: "Sign records and prove that they are unchanged",
		Long: `Make deliberate changes to a stream detectable. A signed checkpoint commits to
the records and to an audit log. Anyone who keeps one can check the stream with
ledgerctl verify --against, or one record with a proof.

An anchor keeps checkpoints out of the operator's reach. Without one, anyone who
has the disk and the key can rewrite history. docs/evidence.md is the guide.

DIR may be a partition set, which has one checkpoint per partition, or a stream
on a server, which signs with its own key. LEDGER_EVIDENCE_KEY, LEDGER_ANCHOR
and LEDGER_ANCHOR_CMD are the defaults for the key and the anchors.`,
		Example: `  ledgerctl evidence keygen venue
  ledgerctl evidence init data/fills --key venue.key
  ledgerctl evidence checkpoint data/fills --key venue.key > monday.checkpoint
  ledgerctl evidence prove data/fills 700 > fill.proof
  ledgerctl evidence check fill.proof --pubkey venue.pub`,
		Args:              missingCommand,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(*cobra.Command, []string) error { return nil },
	}
	cmd.AddCommand(newEvidenceKeygen(a), newEvidenceInit(a), newEvidenceCheckpoint(a), newEvidenceProve(a),
		newEvidenceCheck(a), newEvidenceStatus(a), newEvidenceLog(a), newEvidenceRotate(a), newEvidenceGeneration(a))
	return cmd
}

func newEvidenceKeygen(a *app) *cobra.Command {
	return a.verb(&cobra.Command{
		Use:   "keygen NAME",
		Short: "Generate a signing key",
		Long: `Write an Ed25519 private key to NAME.key, which only you can read, and its
public key to NAME.pub. Existing files are never overwritten. Keep the private
key outside the stream's directory and its backups.`,
		Example:           `  ledgerctl evidence keygen venue`,
		ValidArgsFunction: cobra.NoFileCompletions,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "" || os.IsPathSeparator(args[0][len(args[0])-1]) {
				return usagef("expected one argument: the key's NAME")
			}
			return nil
		},
	}, func(_ context.Context, args []string) error {
		err := writeKeyPair(args[0])
		if err == nil {
			a.note("wrote the private key %[1]s.key and the public key %[1]s.pub", args[0])
		}
		return err
	})
}

// signingVerb makes an evidence command that takes one stream and --key.
func (a *app) signingVerb(cmd *cobra.Command, run func(ctx context.Context, location string) error) *cobra.Command {
	a.streamVerb(cmd, func(ctx context.Context, args []string) error { return run(ctx, args[0]) })
	a.addSigningAs(cmd, "key")
	return cmd
}

// signEach runs an operation that signs on each partition, and passes its checkpoint to done.
func (a *app) signEach(ctx context.Context, location string,
	sign func(audit.Log, context.Context) (evidence.Checkpoint, error),
	done func(part *store.Stream, location string, c evidence.Checkpoint) error) error {
	if err := a.requireKey(location); err != nil {
		return err
	}
	return a.eachPart(ctx, location, func(part *store.Stream, location string) error {
		c, err := sign(audit.Of(part), ctx)
		if err != nil {
			return asUsage(err)
		}
		return done(part, location, c)
	})
}

func newEvidenceInit(a *app) *cobra.Command {
	return a.signingVerb(&cobra.Command{
		Use:   "init DIR [flags]",
		Short: "Enable tamper evidence",
		Long: `Enable tamper evidence and sign the existing records. This cannot be undone:
alter and retention need the key from now on. If the command is interrupted,
run it again.`,
		Example: `  ledgerctl evidence init data/fills --key venue.key`,
	}, a.initEvidence)
}

func (a *app) initEvidence(ctx context.Context, location string) error {
	if err := a.requireKey(location); err != nil {
		return err
	}
	return a.withStream(ctx, location, func(s *store.Stream) error {
		all, err := audit.Enable(ctx, s)
		for i, c := range all {
			part := location
			if s.Partitions() > 0 {
				part = partitionLocation(location, i)
			}
			a.note("%s has tamper evidence: %s signed", part, plural(uint64(c.Size), "record"))
			a.noteOtherSigner(ctx, part)
		}
		return asUsage(err)
	})
}

func (a *app) requireKey(location string) error {
	if !connect.IsRemote(location) && len(a.evidenceOptions().Keys) == 0 {
		return usagef("--key is required: the file with the private key")
	}
	return nil
}

// noteOtherSigner says so if a running writer of a directory cannot sign with the key that was just authorized.
func (a *app) noteOtherSigner(ctx context.Context, location string) {
	if connect.IsRemote(location) {
		return
	}
	switch stats, _, err := control.Writer(ctx, partitionDir(location)); {
	case err != nil: // there is no writer to ask
	case stats.Evidence == nil:
		a.note("ledgerctl: the running writer of %s has no key; restart it with --evidence-key %s",
			location, a.signing.keys[0])
	default:
		a.note("ledgerctl: the running writer of %s signs with its own key; unless that is %s, restart it",
			location, a.signing.keys[0])
	}
}

func newEvidenceCheckpoint(a *app) *cobra.Command {
	var latest bool
	cmd := a.signingVerb(&cobra.Command{
		Use:   "checkpoint DIR [flags]",
		Short: "Sign and print a checkpoint",
		Long: `Sign the durable records, give the checkpoint to the anchors, and print it. A
running writer is asked to sync first. On a server, signing needs the append or
admin role, and --latest the read role.`,
		Example: `  ledgerctl evidence checkpoint data/fills --key venue.key > monday.checkpoint
  ledgerctl evidence checkpoint data/fills --latest`,
	}, func(ctx context.Context, location string) error { return a.printCheckpoints(ctx, location, latest) })
	cmd.Flags().BoolVar(&latest, "latest", false, "print the newest checkpoint without signing; needs no key")
	return cmd
}

// printCheckpoints prints nothing unless every partition has a checkpoint.
func (a *app) printCheckpoints(ctx context.Context, location string, latest bool) (err error) {
	var text strings.Builder
	switch {
	case latest && a.signing.given:
		return usagef("--latest signs nothing, so it cannot be combined with --key, --anchor or --anchor-cmd")
	case latest:
		err = a.eachPart(ctx, location, func(part *store.Stream, _ string) error {
			status, err := audit.Of(part).Status(ctx)
			text.WriteString(status.Checkpoint.String())
			return err
		})
	case !connect.IsRemote(location) && len(a.evidenceOptions().Keys) == 0:
		return usagef("give --key to sign a checkpoint, or --latest to print the newest one")
	default:
		err = a.signEach(ctx, location, audit.Log.Checkpoint, func(_ *store.Stream, _ string, c evidence.Checkpoint) error {
			text.WriteString(c.String())
			return nil
		})
		if errors.Is(err, wire.ErrAccess) || errors.Is(err, wire.ErrReadOnly) {
			err = &hintedError{err, "--latest prints the newest checkpoint without signing"}
		}
	}
	if err == nil {
		_, err = a.shown().Write([]byte(text.String()))
	}
	return err
}

func newEvidenceRotate(a *app) *cobra.Command {
	var newKey string
	cmd := a.signingVerb(&cobra.Command{
		Use:   "rotate DIR --key OLD --new-key NEW [flags]",
		Short: "Replace the signing key",
		Long: `Authorize a new key and retire the old one, in a checkpoint that both sign.
Keep the old public key to check older checkpoints. A server rotates the key of
all its streams when it starts with --evidence-key NEW,OLD.`,
		Example: `  ledgerctl evidence keygen venue2
  ledgerctl evidence rotate data/fills --key venue.key --new-key venue2.key`,
	}, func(ctx context.Context, location string) error { return a.rotate(ctx, location, newKey) })
	cmd.Flags().StringVar(&newKey, "new-key", "", "`file` with the new private key")
	return cmd
}

func (a *app) rotate(ctx context.Context, location, path string) error {
	f := a.signing
	if path == "" || len(f.options.Keys) == 0 {
		return usagef("--key and --new-key are required")
	}
	key, err := readEvidenceFile(path, evidence.ParseKey)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(f.options.Keys, func(old evidence.Key) bool { return old.Public == key.Public }) {
		return usagef("--key and --new-key are the same key")
	}
	f.keys, f.options.Keys = slices.Insert(f.keys, 0, path), slices.Insert(f.options.Keys, 0, key)
	return a.signEach(ctx, location, audit.Log.Checkpoint, func(_ *store.Stream, location string, _ evidence.Checkpoint) error {
		a.note("%s is now signed with the key %s", location, key.Signer.Name())
		a.noteOtherSigner(ctx, location)
		return nil
	})
}

func newEvidenceGeneration(a *app) *cobra.Command {
	var reason string
	cmd := a.signingVerb(&cobra.Command{
		Use:   "new-generation DIR --reason TEXT [flags]",
		Short: "Resume signing after a rollback or a lost key",
		Long: `Start new trees over the records that the stream has now. Use it only if signed
records cannot be restored or the key is lost. The audit log records the reason
and the last anchored checkpoint, and verify reports the new generation.
For one partition of a set, give DIR@N.`,
		Example: `  ledgerctl evidence new-generation data/fills --key venue2.key \
    --reason restored-from-backup`,
	}, func(ctx context.Context, location string) error {
		if strings.TrimSpace(reason) == "" {
			return usagef("--reason is required")
		}
		start := func(l audit.Log, ctx context.Context) (evidence.Checkpoint, error) {
			return l.NewGeneration(ctx, reason)
		}
		return a.signEach(ctx, location, start, func(part *store.Stream, location string, c evidence.Checkpoint) error {
			a.note("%s is in generation %d: %s signed", location, c.Generation, plural(uint64(c.Size), "record"))
			if !hasEvidence(ctx, part) { // a copy from before it was enabled
				_, err := audit.Enable(ctx, part)
				return err
			}
			a.noteOtherSigner(ctx, location)
			return nil
		})
	})
	cmd.Flags().StringVar(&reason, "reason", "", "`text` for the audit log")
	return cmd
}
