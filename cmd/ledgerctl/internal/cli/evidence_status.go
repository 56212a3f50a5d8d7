package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/status"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
)

// evidenceListing makes an evidence command that prints a listing for each partition.
func (a *app) evidenceListing(cmd *cobra.Command,
	show func(context.Context, audit.Log, *listFlags) error) *cobra.Command {
	l := &listFlags{}
	a.streamVerb(cmd, func(ctx context.Context, args []string) error {
		return a.eachPart(ctx, args[0], func(part *store.Stream, _ string) error { return show(ctx, audit.Of(part), l) })
	})
	l.addFormat(cmd)
	return cmd
}

func newEvidenceStatus(a *app) *cobra.Command {
	return a.evidenceListing(&cobra.Command{
		Use:   "status DIR [flags]",
		Short: "Show how many records are signed and anchored",
		Long: `Show how much of a stream its evidence covers. The command reads no records
and asks no anchor; ledgerctl verify checks the evidence.

  signed      records in the newest checkpoint, including deleted ones
  unsigned    newer records, which no checkpoint covers
  unanchored  records that no anchored checkpoint covers
  signer      whether a running writer or server signs the stream
  keys        names and hashes of the keys that may sign

The exit code is 3 if signed records are missing at the end of the stream, or if
the running signer has found a contradiction.`,
		Example: `  ledgerctl evidence status data/fills`,
	}, a.evidenceStatus)
}

func (a *app) evidenceStatus(ctx context.Context, log audit.Log, l *listFlags) error {
	s, err := log.Status(ctx)
	if err != nil {
		return err
	}
	w := a.listing(l, []listing.Column{
		{Name: "generation", Kind: listing.Number},
		{Name: "signed", Kind: listing.Number},
		{Name: "unsigned", Kind: listing.Number},
		{Name: "unanchored", Kind: listing.Number},
		{Name: "signed_at", Kind: listing.Time},
		{Name: "anchored_at", Kind: listing.Time},
		{Name: "signer"},
		{Name: "keys"},
	})
	var row status.Row
	row.Int(int64(s.Checkpoint.Generation))
	row.Int(s.Checkpoint.Size)
	row.Uint(s.Unsigned())
	row.Uint(s.Unanchored())
	row.Moment(s.SignedAt)
	row.Moment(s.AnchoredAt)
	row.Text(yesNo(s.Signer != nil))
	row.Text(keyNames(s.Keys))
	if err := cmp.Or(w.Write(&row.Row), w.Close()); err != nil {
		return err
	}
	if s.AnchoredAt.IsZero() {
		a.note("ledgerctl: warning: no checkpoint of %s was ever anchored; unless someone else keeps one, "+
			"anyone with the disk and the key can rewrite its history", a.stream)
	}
	if s.Signer != nil && s.Signer.Error != "" {
		a.complain(errors.New("the signer failed: "+s.Signer.Error), "")
	}
	if s.Signer != nil && s.Signer.Warning != "" {
		a.warnTier("%s", printable(s.Signer.Warning))
	}
	missing := fmt.Sprintf("%s ends at %d, but records up to %d were signed", a.stream, s.EndSeq, s.SignedSeq-1)
	switch {
	case s.EndSeq < s.SignedSeq && s.Copy:
		a.note("ledgerctl: the copy %s", missing)
	case s.EndSeq < s.SignedSeq:
		a.complain(fmt.Errorf("%w: %s", evidence.ErrTampered, missing), "")
		return errDamage
	}
	if s.Signer != nil && s.Signer.Tampered {
		return errDamage
	}
	return nil
}

// keyNames lists keys as NAME+HASH, the start of their public key files.
func keyNames(keys evidence.PublicKeys) string {
	var names []string
	for _, key := range keys {
		parts := strings.SplitN(key, "+", 3)
		names = append(names, strings.Join(parts[:min(2, len(parts))], "+"))
	}
	return strings.Join(names, " ")
}

func newEvidenceLog(a *app) *cobra.Command {
	return a.evidenceListing(&cobra.Command{
		Use:   "log DIR [flags]",
		Short: "Print the audit log",
		Long: `Print the audit log of the current generation: its start, schemas, dictionary
strings, imports, key changes and administrative actions. An alter, delete or
tier entry is an intent; a later entry records its outcome. The column detail
has the entry's other members as JSON. Times are by the signer's clock.`,
		Example: `  ledgerctl evidence log data/fills`,
	}, a.evidenceLog)
}

func (a *app) evidenceLog(ctx context.Context, log audit.Log, l *listFlags) error {
	if _, err := log.Status(ctx); err != nil { // before the header is printed
		return err
	}
	w := a.listing(l, []listing.Column{{Name: "index", Kind: listing.Number}, {Name: "at", Kind: listing.Time},
		{Name: "kind"}, {Name: "principal"}, {Name: "reason"}, {Name: "detail"}})
	var row status.Row
	var index int64
	for e, err := range log.Entries(ctx, 0) {
		if err != nil {
			return err
		}
		detail, err := entryDetail(e)
		row.Reset()
		row.Int(index)
		row.Moment(e.At)
		row.Text(string(e.Kind))
		row.Text(e.Principal)
		row.Text(e.Reason)
		row.Text(detail)
		if err := cmp.Or(err, w.Write(&row.Row)); err != nil {
			return err
		}
		index++
	}
	return w.Close()
}

// entryDetail returns the members of an entry that have no column.
func entryDetail(e evidence.Entry) (string, error) {
	e.Principal, e.Reason = "", ""
	text, err := json.Marshal(struct {
		evidence.Entry
		Kind *struct{} `json:"kind,omitempty"` // these hide the entry's members
		At   *struct{} `json:"at,omitempty"`
	}{Entry: e})
	return string(text), err
}
