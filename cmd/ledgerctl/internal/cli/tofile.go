package cli

import (
	"errors"
	"io"
	"path/filepath"
	"strings"

	"example.com/ledger/cmd/ledgerctl/internal/exporter"
	"example.com/ledger/internal/text/listing"
)

// toFile calls print with a file in place of standard output, in the format that its
// name ends with; with standard output if path is "".
func (a *app) toFile(path string, l *listFlags, print func(*app) error) error {
	if path == "" {
		return print(a)
	}
	f, err := listing.ParseFormat(strings.TrimPrefix(filepath.Ext(path), "."))
	if err != nil || f == listing.Table {
		return usagef("--output: %q doesn't end in .csv, .json or .jsonl; DuckDB can convert CSV to Parquet", path)
	}
	if l.format.set() && l.format.v != f {
		return usagef("--format %s conflicts with the extension of %s", l.format.text, path)
	}
	l.format.v = f
	return exporter.File(path, func(w io.Writer) error {
		b := *a
		b.out, b.outTerminal, b.outFile, b.width = newOutput(w), false, true, 0
		return notOutput(errors.Join(print(&b), b.out.Flush()))
	})
}
