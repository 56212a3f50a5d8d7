package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// signingFlags are the keys and anchors with which a command signs streams that have tamper evidence.
type signingFlags struct {
	keyFlag       string // the name of the flag for keys
	keys, anchors []string
	command       string

	explicit bool // the environment applies only if a flag is given
	writes   bool // the first argument is a stream that the command changes
	deferred bool // the command calls load itself

	onlyWith string // if it is set, the command changes streams only with this flag

	given   bool // on the command line; the environment is only a default for the streams that need it
	options evidence.Options

	mu   sync.Mutex
	last string // the last failure that was reported
}

// addSigning adds --evidence-key, --anchor and --anchor-cmd. While the command runs, evidenceOptions and
// writerOptions return their values.
func (a *app) addSigning(cmd *cobra.Command) *signingFlags {
	return a.addSigningAs(cmd, "evidence-key")
}

func (a *app) addSigningAs(cmd *cobra.Command, keyFlag string) *signingFlags {
	f := &signingFlags{keyFlag: keyFlag}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.keys, keyFlag, nil, "private key `file` for tamper evidence; NEW,OLD rotates it")
	flags.StringSliceVar(&f.anchors, "anchor", nil, "also store checkpoints at this `location`; repeatable")
	flags.StringVar(&f.command, "anchor-cmd", "", "also store checkpoints with this `command`; no shell is used")
	if a.signers == nil {
		a.signers = map[*cobra.Command]*signingFlags{}
	}
	a.signers[cmd] = f
	return f
}

// signs is addSigning for a command that changes the stream in its first argument. It calls checkSigning first.
func (a *app) signs(cmd *cobra.Command) *cobra.Command {
	a.addSigning(cmd).writes = true
	return cmd
}

// runSigning loads a command's keys and anchors, if it has such flags, and runs it.
func (a *app) runSigning(cmd *cobra.Command, args []string, run func(context.Context, []string) error) (err error) {
	f := a.signers[cmd]
	if f != nil && f.onlyWith != "" && cmd.Flag(f.onlyWith).Value.String() != "true" {
		if f.hasFlags() {
			return usagef("--%s, --anchor and --anchor-cmd need --%s", f.keyFlag, f.onlyWith)
		}
		f = nil
	}
	if a.signing = f; f != nil && !f.deferred {
		f.options.OnWarning = func(err error) { a.warnTier("%s", printable(oneLine(err))) }
		err = f.load(len(args) > 0 && connect.IsRemote(args[0]))
		dryRun, _ := cmd.Flags().GetBool("dry-run") // false if there is no such flag
		if err == nil && f.writes && len(args) > 0 && (f.given || !dryRun) {
			err = a.checkSigning(cmd.Context(), args[0])
		}
	}
	if err != nil {
		return err
	}
	return run(cmd.Context(), args)
}

func (f *signingFlags) hasFlags() bool { return len(f.keys)+len(f.anchors) > 0 || f.command != "" }

// load reads the keys and opens the anchors. A remote location has its own.
func (f *signingFlags) load(remote bool) error {
	f.given = f.hasFlags()
	switch {
	case remote && f.given:
		return usagef("--%s, --anchor and --anchor-cmd do not apply to a server: it signs with the key and anchors "+
			"of ledgerctl serve, and a private key is never sent", f.keyFlag)
	case remote, f.explicit && !f.given:
		return nil
	case !f.explicit:
		f.keys = orEnvironment(f.keys, "LEDGER_EVIDENCE_KEY")
	}
	if len(f.keys) == 0 {
		if f.given {
			return usagef("--anchor and --anchor-cmd need --%s", f.keyFlag)
		}
		return nil
	}
	for _, path := range f.keys {
		key, err := readEvidenceFile(path, evidence.ParseKey)
		if err != nil {
			return err
		}
		f.options.Keys = append(f.options.Keys, key)
	}
	for _, location := range orEnvironment(f.anchors, "LEDGER_ANCHOR") {
		anchor, err := openAnchor(location)
		if err != nil {
			return fmt.Errorf("--anchor: %w", err)
		}
		f.options.Anchors = append(f.options.Anchors, anchor)
	}
	if f.command == "" {
		f.command = os.Getenv("LEDGER_ANCHOR_CMD")
	}
	if words := strings.Fields(f.command); len(words) > 0 {
		if _, err := exec.LookPath(words[0]); err != nil {
			return fmt.Errorf("--anchor-cmd: %w", err)
		}
		f.options.Anchors = append(f.options.Anchors, evidence.CommandAnchor(words))
	} else if f.command != "" {
		return usagef("--anchor-cmd is blank")
	}
	return asUsage(f.options.Validate())
}

func orEnvironment(values []string, variable string) []string {
	if text := os.Getenv(variable); len(values) == 0 && text != "" {
		return strings.Split(text, ",")
	}
	return values
}

// evidenceOptions returns the keys and anchors of the running command, which may have none.
func (a *app) evidenceOptions() evidence.Options {
	if a.signing == nil {
		return evidence.Options{}
	}
	return a.signing.options
}

// writerOptions returns how the running command opens a stream for writing.
func (a *app) writerOptions() stream.OpenOptions {
	o := stream.OpenOptions{Tier: tier.Attend(tier.Options{}), Carrier: tiering.Carrier()}
	if keys := a.evidenceOptions(); len(keys.Keys) > 0 {
		o.Evidence, o.OnEvent = evidence.Serve(keys), a.reportSigning
	}
	return o
}

// reportSigning prints a failure of the background signer. The command's own work is not affected.
func (a *app) reportSigning(e stream.Event) {
	f := a.signing
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.keyFlag == "key" && errors.Is(e.Err, evidence.ErrKey) {
		return // an evidence command returns this error itself
	}
	if e.Kind == stream.EventEvidence && e.Err.Error() != f.last {
		f.last = e.Err.Error()
		a.complain(e.Err, "run ledgerctl evidence checkpoint once that is fixed")
	}
}

// checkSigning refuses flags that cannot take effect on a local stream, and says if nothing will be signed.
func (a *app) checkSigning(ctx context.Context, location string) error {
	f := a.signing
	if connect.IsRemote(location) {
		return nil
	}
	defer func(whole string) { a.stream = whole }(a.stream) // eachPart leaves the last partition there
	signed, own := false, false                             // some part has evidence; a running writer signs it
	replicated := false                                     // a cluster's leader signs it
	err := a.eachPart(ctx, location, func(part *store.Stream, location string) error {
		if info, err := stream.ReadInfo(partitionDir(location)); err != nil || !info.Evidence {
			return err
		}
		replicated = isReplica(partitionDir(location))
		status, err := audit.Of(part).Status(ctx)
		signed, own = true, own || status.Signer != nil
		authorized := func(k evidence.Key) bool { return slices.Contains(status.Keys, k.Public) }
		if err == nil && f.given && !slices.ContainsFunc(f.options.Keys, authorized) {
			return fmt.Errorf("%s: %w: its audit log does not list the key in %s", location, evidence.ErrKey, f.keys[0])
		}
		return nil // appends continue when the evidence is unreadable; the signer reports it
	})
	switch {
	case errors.Is(err, evidence.ErrKey):
		return err
	case err != nil && !errors.Is(err, stream.ErrNotFound): // the command reports it
	case f.given && !signed:
		return usagef("--%s does not apply: %s has no tamper evidence; ledgerctl evidence init or "+
			"ledgerctl create --evidence-key enables it", f.keyFlag, location)
	case f.given && own:
		a.note("ledgerctl: the running writer of %s signs with its own key and anchors, not with the given ones", location)
	case signed && !own && !replicated && len(f.options.Keys) == 0:
		a.note("ledgerctl: %s has tamper evidence, but without --%s this command signs nothing", location, f.keyFlag)
	}
	return nil
}

// hasEvidence reports whether a stream, or the first partition of a set, is known to have tamper evidence.
func hasEvidence(ctx context.Context, s *store.Stream) bool {
	d, err := describe(ctx, s)
	return err == nil && d.Evidence
}

// createSigned creates a stream, with tamper evidence if the command has a key.
func (a *app) createSigned(ctx context.Context, db *store.Store, name string, c store.Config) error {
	if !a.signing.given {
		return db.Create(ctx, name, c)
	}
	err := stream.Info{Durability: c.Durability, SyncEvery: c.SyncEvery, Compaction: c.Compaction}.CheckEvidence()
	if err == nil {
		err = db.Create(ctx, name, c)
	}
	if err != nil {
		return err
	}
	if err := a.initEvidence(ctx, name); err != nil {
		return errors.Join(err, db.Remove(context.WithoutCancel(ctx), name))
	}
	return nil
}

// signImported signs a stream that the command has written without a signer, if it has evidence and a key.
func (a *app) signImported(ctx context.Context, dir string) error {
	if info, err := stream.ReadInfo(dir); err != nil || !info.Evidence || len(a.evidenceOptions().Keys) == 0 {
		return err
	}
	return a.withStream(ctx, dir, func(s *store.Stream) error {
		_, err := audit.Of(s).Checkpoint(ctx)
		return err
	})
}

// isTampering reports whether an error exits like corruption.
func isTampering(err error) bool {
	return errors.Is(err, evidence.ErrTampered) || errors.Is(err, evidence.ErrSignature)
}

// evidenceHint is hint for the errors of tamper evidence.
func (a *app) evidenceHint(err error) string {
	keyless := errors.Is(err, stream.ErrNoSigner) || errors.Is(err, evidence.ErrKey)
	switch {
	case keyless && connect.IsRemote(a.stream):
		return "the server needs an authorized key in ledgerctl serve --evidence-key"
	case errors.Is(err, stream.ErrNoSigner):
		return "pass --evidence-key; if a writer is running, restart it with --evidence-key"
	case keyless && len(a.evidenceOptions().Keys) == 0:
		return "pass --evidence-key"
	case keyless:
		return "ledgerctl evidence status lists the authorized keys"
	case errors.Is(err, evidence.ErrNotSigned):
		return "ledgerctl evidence checkpoint signs a newer one"
	}
	return ""
}
