package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/dictionary"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/stream"
)

func newEvidenceProve(a *app) *cobra.Command {
	var against, since string
	cmd := a.verb(&cobra.Command{
		Use:   "prove DIR {SEQ | --since CHECKPOINT} [flags]",
		Short: "Print a proof for a record or an older checkpoint",
		Long: `Print a proof that the newest checkpoint covers the record SEQ. It contains the
record, its schema and its strings, and no other record. With --since, prove
instead that nothing in an older checkpoint was changed. No key is needed.

In a partition set, give DIR@3 SEQ or DIR 3:SEQ.`,
		Example: `  ledgerctl evidence prove data/fills 700 > fill.proof
  ledgerctl evidence prove data/fills --since monday.checkpoint > week.proof`,
		Args: func(_ *cobra.Command, args []string) error {
			if since == "" && len(args) != 2 || since != "" && len(args) != 1 || args[0] == "" {
				return usagef("expected DIR and either SEQ or --since")
			}
			a.stream = args[0]
			return nil
		},
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		return a.withStream(ctx, args[0], func(s *store.Stream) error {
			p, err := prove(ctx, s, args[1:], since, against)
			if err == nil {
				_, err = a.shown().Write(p.Encode())
			}
			return asUsage(err)
		})
	})
	cmd.Flags().StringVar(&against, "against", "", "use the checkpoint in this `file` instead of the newest one")
	cmd.Flags().StringVar(&since, "since", "", "prove consistency with the older checkpoint in this `file`")
	return cmd
}

// prove proves the record in ids or, if there is none, consistency with the checkpoint in the file since.
func prove(ctx context.Context, s *store.Stream, ids []string, since, against string) (*evidence.Proof, error) {
	if len(ids) == 0 {
		if _, err := s.Log(ctx, "a consistency proof"); err != nil {
			return nil, err
		}
		older, err := checkpointIn(since, s.ID())
		newer, err2 := checkpointIn(against, s.ID())
		if err = cmp.Or(err, err2); err != nil {
			return nil, err
		}
		return audit.Of(s).ProveConsistency(ctx, older, newer)
	}
	part, seq, err := recordOf(s, ids[0])
	if err != nil {
		return nil, &usageError{err}
	}
	at, err := checkpointIn(against, part.ID())
	if err != nil {
		return nil, err
	}
	p, err := audit.Of(part).Prove(ctx, seq, at)
	if errors.Is(err, stream.ErrNotFound) {
		err = &hintedError{err, "ledgerctl tail prints the last records"}
	}
	return p, err
}

// checkpointIn returns a stream's newest checkpoint in a file, or the zero Checkpoint if path is empty.
func checkpointIn(path string, id [16]byte) (evidence.Checkpoint, error) {
	if path == "" {
		return evidence.Checkpoint{}, nil
	}
	all, err := readEvidenceFile(path, evidence.ParseCheckpoints)
	if all = checkpointsOf(all, id); err != nil || len(all) == 0 {
		return evidence.Checkpoint{}, cmp.Or(err, fmt.Errorf("%s has no checkpoint of the stream %x", path, id))
	}
	return slices.MaxFunc(all, evidence.Checkpoint.Compare), nil
}

func checkpointsOf(all []evidence.Checkpoint, id [16]byte) []evidence.Checkpoint {
	return slices.DeleteFunc(slices.Clone(all), func(c evidence.Checkpoint) bool { return c.Stream != id })
}

type checkFlags struct {
	listFlags
	trustFlags
}

func newEvidenceCheck(a *app) *cobra.Command {
	f := &checkFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "check FILE --pubkey FILE [flags]",
		Short: "Check a proof or checkpoints offline",
		Long: `Check a proof, or the signatures in a file of checkpoints, without the stream.
A proven record is printed as dump prints it, but with all decimals, and with
the fields that the stream had when the record was written.

The exit code is 3 if the proof is false, lacks a string of its record, or was
signed by none of the keys.

A proof shows what the signer stated. To rule out that you were shown another
history, pass a checkpoint that you kept or took from an anchor to --against.`,
		Example: `  ledgerctl evidence check fill.proof --pubkey venue.pub
  ledgerctl evidence check week.proof --pubkey venue.pub \
    --against monday.checkpoint`,
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault),
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "" {
				return usagef("expected one argument: the file with the proof or the checkpoints")
			}
			return nil
		},
	}, func(_ context.Context, args []string) error { return a.checkFile(args[0], f) })
	f.addTrust(cmd, "require that the proof uses a checkpoint in this `file`")
	f.addFormat(cmd)
	f.addRaw(cmd, rawRecords)
	return cmd
}

func (a *app) checkFile(path string, f *checkFlags) error {
	if len(f.pubkeys) == 0 {
		return usagef("--pubkey is required")
	}
	trust, err := f.load()
	if err != nil {
		return err
	}
	var checkpoints []evidence.Checkpoint
	proof, err := readEvidenceFile(path, func(text []byte) (_ *evidence.Proof, err error) {
		decoded, _ := textio.Decode(text) // ParseProof refuses what is no text
		if !strings.HasPrefix(strings.TrimSpace(decoded), "ledger/") {
			return evidence.ParseProof(text)
		}
		checkpoints, err = evidence.ParseCheckpoints(text)
		return nil, err
	})
	switch {
	case err != nil:
		return err
	case proof != nil:
		err = a.checkProof(proof, trust, &f.listFlags)
	case len(trust.Against) > 0:
		return usagef("--against applies to a proof; ledgerctl evidence prove --since relates two checkpoints")
	default:
		err = a.noteSigners(trust.Keys, checkpoints...)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// noteSigners checks checkpoints, and says which key signed each.
func (a *app) noteSigners(keys evidence.PublicKeys, checkpoints ...evidence.Checkpoint) error {
	for _, c := range checkpoints {
		signers, err := c.Verify(keys)
		if err != nil {
			return err
		}
		a.note("checkpoint %s of %s, root %s: signed by %s", c.Origin(), plural(uint64(c.Size), "record"), c.Root,
			strings.Join(signers, " and "))
	}
	return nil
}

func (a *app) checkProof(p *evidence.Proof, trust evidence.VerifyOptions, l *listFlags) error {
	r, err := p.Check(trust.Keys)
	if err == nil && len(trust.Against) > 0 {
		err = usesOneOf(r, trust.Against)
	}
	if err != nil {
		return err
	}
	if r.Record == nil {
		err = a.noteSigners(trust.Keys, r.Older, r.Checkpoint)
		a.note("ok: the second checkpoint extends the first")
		return err
	}
	for _, kept := range trust.Against {
		// The kept copy may have counts of strings that were removed from the proof's.
		if len(r.Record.Uncertain) > 0 && kept.Origin() == r.Checkpoint.Origin() && kept.Compare(r.Checkpoint) == 0 {
			p.Checkpoint = kept
			if r, err = p.Check(trust.Keys); err != nil {
				return err
			}
		}
	}
	if err := cmp.Or(a.printProven(r.Record, l), a.out.Flush(), a.noteSigners(trust.Keys, r.Checkpoint)); err != nil {
		return err
	}
	if fields := r.Record.Uncertain; len(fields) > 0 { // also with --quiet, because the row may mislead
		_, _ = fmt.Fprintf(a.errs, "ledgerctl: warning: the checkpoint does not say which fields have strings, so the "+
			"numbers in %s may be codes whose strings were removed from the proof; ask for a proof with a newer "+
			"checkpoint\n", strings.Join(fields, ", "))
	}
	a.note("ok: the checkpoint covers record %d of %s", r.Record.Seq, r.Record.Stream)
	return nil
}

// usesOneOf returns an error unless a checkpoint of the proof commits to the same trees as one of the kept ones.
func usesOneOf(r evidence.Result, kept []evidence.Checkpoint) error {
	used := false
	for _, k := range kept {
		for _, c := range []evidence.Checkpoint{r.Checkpoint, r.Older} {
			if c.Origin() != k.Origin() {
				continue
			}
			if c.Size == k.Size && c.Root != k.Root || c.AuditSize == k.AuditSize && c.AuditRoot != k.AuditRoot {
				return fmt.Errorf("%w: the proof's checkpoint contradicts that of --against", evidence.ErrTampered)
			}
			used = used || c.Size == k.Size && c.AuditSize == k.AuditSize
		}
	}
	if !used {
		return &hintedError{fmt.Errorf("the proof does not use a checkpoint of --against, but %s of %s",
			r.Checkpoint.Origin(), plural(uint64(r.Checkpoint.Size), "record")),
			"ask for a proof from ledgerctl evidence prove --against"}
	}
	return nil
}

func (a *app) printProven(r *evidence.Record, l *listFlags) error {
	p, err := printing.NewRecords(r.Schema, printing.RecordOptions{Raw: l.rawValues})
	if err != nil {
		return err
	}
	if !l.rawValues {
		d := dictionary.New([16]byte{})
		lists := dictionary.Internal(access.Key{}).Table(d).Fields
		for field, text := range r.Strings {
			index, _ := r.Schema.Index(field)
			lists[field] = dictfile.NewList(provenString{int(r.Schema.Uint(r.Row, index)), text})
		}
		for _, field := range r.Codes { // any string will do: the value is above all codes
			lists[field] = dictfile.NewList(provenString{code: 1})
		}
		p.SetDictionary(d)
	}
	l.names = codeNamesIn(nil, r.Schema, func() bool { return false }) // a proof does not tell
	w, record := a.listing(l, p.Head()), store.FromRows(r.Schema, r.Row, nil)
	return cmp.Or(p.Print(record.Segment, record.At, nil, w), w.Close())
}

// A provenString is a field's dictionary of which only the last string is known.
type provenString struct {
	code int
	text string
}

func (s provenString) Len() int                     { return s.code }
func (s provenString) Find(text string) (int, bool) { return s.code - 1, text == s.text }
func (provenString) Load() error                    { return nil }
func (provenString) Err() error                     { return nil }

func (s provenString) Entry(index int) dictfile.Entry {
	if index != s.code-1 {
		return dictfile.Entry{}
	}
	// A symbol's own scales are not signed, so all decimals are printed.
	return dictfile.Entry{Text: s.text, PxScale: schema.ScaleMax, QtyScale: schema.ScaleMax}
}
