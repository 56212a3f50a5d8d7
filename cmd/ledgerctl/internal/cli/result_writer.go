package cli

import (
	"bytes"
	"errors"
	"io"

	"example.com/ledger/cmd/ledgerctl/internal/exporter"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/report"
)

// A resultWriter prints a query's rows, and its events on standard error.
type resultWriter struct {
	listing.Writer
	q   *queryCommand
	to  *app
	bar *progress

	hasStats bool   // they have been printed
	state    []byte // for --save; it waits until the columns are known to be right
}

func (w *resultWriter) noteStats(s report.Stats) {
	w.q.note("ledgerctl: busts and corrections: %d applied", s.AmendmentsApplied)
}

// Begin implements report.Writer.
func (w *resultWriter) Begin(columns []report.Column) error {
	w.bar.end()
	rows, err := w.chosenListing(columns)
	if err != nil {
		return err
	}
	if limit := w.q.rows.rowsMax(); limit > 0 {
		rows = &limitedListing{Writer: rows, left: limit}
	}
	if w.q.Name == "reconcile" { // a difference counts even if it is not printed
		rows = differenceListing{rows, &w.q.differs}
	}
	w.Writer = rows
	return w.saveState()
}

// saveState writes the file of --save once the listing has begun. A mistake in --columns thus leaves the earlier file,
// which the corrected command may need as its --opening.
func (w *resultWriter) saveState() error {
	state := w.state
	if state == nil || w.Writer == nil {
		return nil
	}
	w.state = nil
	return exporter.File(w.q.stateOut, w.q.stream, func(file io.Writer) error {
		_, err := file.Write(state)
		return err
	})
}

// chosenListing returns a listing that takes rows with all columns, and writes those that the user is to see.
func (w *resultWriter) chosenListing(columns []report.Column) (listing.Writer, error) {
	names := w.q.rows.names()
	if len(names) == 0 && w.q.printsTable() && w.q.Name == "positions" {
		for _, c := range columns {
			if c.Name != "end" { // only --opening reads it
				names = append(names, c.Name)
			}
		}
	}
	if len(names) == 0 {
		return w.newListing(columns)
	}
	chosen, positions, err := chooseColumns(columns, names)
	if err != nil {
		return nil, err
	}
	rows, err := w.newListing(chosen)
	return &projectedListing{Writer: rows, positions: positions}, err
}

func (w *resultWriter) newListing(columns []report.Column) (listing.Writer, error) {
	switch {
	case w.q.plot:
		return &plotter{Columns: columns, q: w.q}, nil
	case w.q.file.Columnar():
		rows, err := exporter.NewResult(w.to.out, w.q.file, columns)
		if err != nil {
			return nil, usagef("--output: %w", err)
		}
		return rows, nil
	}
	w.q.names, w.q.rawValues = w.q.codeNames, w.q.args["raw"] == "true"
	// Programs read the CSV and JSON of these two queries, which have UTC with any --tz.
	keepsUTC := w.q.Name == "query" || w.q.Name == "candles"
	if zone := w.q.args["tz"]; zone != "" && (w.q.printsTable() || !keepsUTC) {
		w.to.zone.v, _ = units.ParseZone(zone) // the request has been checked
	}
	return w.to.listing(&w.q.listFlags, columns), nil
}

// Listing implements listing.Wrapper.
func (w *resultWriter) Listing() listing.Writer { return w.Writer }

// Event implements report.Writer.
func (w *resultWriter) Event(e report.Event) error {
	switch w.bar.end(); {
	case e.Gap != nil && !e.Gap.Prefix:
		w.q.noteGone(&e.Gap.DroppedError)
	case e.Note != "":
		w.q.note("ledgerctl: %s", e.Note)
	case e.Stats != nil && w.q.stats:
		w.hasStats = true
		w.noteStats(*e.Stats)
	case e.State != nil && w.q.stateOut != "":
		w.state = bytes.Clone(e.State)
		return w.saveState()
	case e.Resume != nil && w.Writer != nil:
		return errors.Join(w.Flush(), w.to.out.Flush())
	}
	return nil
}
