package importer

import (
	"context"
	"errors"
	"io"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/store"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}

// Check reports invalid options, which needs no store.
func (internalAPI) Check(o Options, f importing.Flags) error {
	return o.check(o.settings(f))
}

// Import is the function Import with all options and all counts.
func (internalAPI) Import(ctx context.Context, db *store.Store, name string, o Options,
	f importing.Flags) (importing.Report, error) {
	return o.run(ctx, db, name, f)
}

// RowAdvice returns what to do if an import has failed at a row that Options.Rejects would have taken, or "".
func (internalAPI) RowAdvice(err error) string {
	wrong, ok := errors.AsType[*source.RowError](err)
	if !ok {
		return ""
	}
	if strings.HasSuffix(wrong.Err.Error(), "is not valid UTF-8") {
		return "convert the file from its own encoding, as with iconv -f WINDOWS-1252 -t UTF-8"
	}
	advice := "correct the row, or skip bad rows with --rejects FILE"
	if wrong.AmongTrades {
		advice = "correct the row, since positions would be wrong without a trade"
	}
	if wrong.MayBeOtherKind {
		return advice + "; if it is no trade, select rows with --only COLUMN=VALUE or --skip COLUMN=VALUE, or " +
			"store it with --change"
	}
	return advice
}

// SheetAsCSV returns the only sheet of a small workbook as CSV.
func (internalAPI) SheetAsCSV(workbook io.Reader) (string, error) { return source.SheetAsCSV(workbook) }

// Preset returns the summary of a preset and the lines of its description.
func (internalAPI) Preset(name string) (about string, lines []string, ok bool) {
	p, ok := source.ByName(name)
	if !ok {
		return "", nil, false
	}
	if p.Doc != "" {
		lines = append(lines, p.Doc)
	}
	if s, err := p.Schema(); err == nil {
		lines = append(lines, "a new stream has "+s.String())
	}
	return p.About, append(lines, p.Describe()...), true
}
