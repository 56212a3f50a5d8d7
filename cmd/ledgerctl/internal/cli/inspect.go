package cli

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/text/listing"
	"example.com/ledger/verify"
)

func newInspect(a *app) *cobra.Command {
	l := &listFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "inspect FILE [flags]",
		Short: "Decode a file byte by byte",
		Long: `Decode one file of a stream byte by byte: a sealed segment (also of the original
engine), a journal (write-ahead log), stream.json, drops.json, the cursors page,
a consumer file, dictionary.json or imports.json. The file may be quarantined or
outside a stream, and is not modified. The exit code is 3 if a check fails.

  class  data (records), meta (metadata) or free (cannot affect any record)
  check  ok, bad, or - if no check covers these bytes`,
		Example: `  ledgerctl inspect data/fills/00000000000000000000.seg
  ledgerctl inspect data/fills/consumers/risk.json
  ledgerctl inspect data/fills/journal.0 --format jsonl | grep '"check":"bad"'`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usagef("expected one file, such as a .seg file, a journal or stream.json")
			}
			return nil
		},
	}, func(_ context.Context, args []string) error { return a.inspect(args[0], l) })
	l.addFormat(cmd)
	return cmd
}

func (a *app) inspect(path string, l *listFlags) error {
	layout, err := verify.Inspect(path)
	if err != nil {
		if info, serr := os.Stat(path); serr == nil && info.IsDir() {
			err = &hintedError{err, "inspect reads one file of a stream; ledgerctl verify " + path +
				" reads all"}
		}
		return err
	}
	w := a.listing(l, []listing.Column{
		{Name: "offset", Kind: listing.Number},
		{Name: "length", Kind: listing.Number},
		{Name: "class"},
		{Name: "check"},
		{Name: "meaning"},
		{Name: "value"},
		{Name: "detail"},
	})
	var row listing.Row
	bad := 0
	err = writeRows(w, &row, layout.Ranges, func(r verify.Range) {
		row.Int(r.Offset)
		row.Int(r.Length)
		row.Text(string(r.Class))
		row.Text(string(r.Check))
		row.Text(r.Meaning)
		row.Text(r.Value)
		row.Text(r.Detail)
		if r.Check == verify.Bad {
			bad++
		}
	})
	if err != nil {
		return err
	}
	if layout.OK() {
		return nil
	}
	a.note("ledgerctl: %s: %d of %d ranges are bad; ledgerctl verify shows the effect on the stream",
		path, bad, len(layout.Ranges))
	return errDamage
}
