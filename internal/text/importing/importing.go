// Package importing has the options and results of "ledgerctl import" that package importer does not
// export. The command and the importer exchange them through importer.Internal.
package importing

import (
	"cmp"
	"fmt"

	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Flags are the options that importer.Options lacks. A nil pointer means that the flag was not given.
type Flags struct {
	Empty, Only, Skip    []string
	Change, Accept       []string
	DateColumn, FileName string
	Columns              []string
	Delimiter            *string // unlike that of importer.Options, it can be given and empty
	SkipLines            *int
	Progress             func(bytes int64) // told of bytes read; may be nil
	// Confirm, if not nil, gets the mapping of a table in place of its notes. An error ends the import.
	Confirm func(*Review) error

	// For the command that an inferred import prints.
	Location   string
	OtherFlags []string // that the importer does not know

	// For a new stream.
	Shape             string
	Unit              *schema.Unit
	PxScale, QtyScale *uint8
	Durability        *stream.Durability
}

// Adjust applies Unit, PxScale and QtyScale to a schema.
func (f Flags) Adjust(s *schema.Schema) (_ *schema.Schema, err error) {
	if f.Unit != nil {
		s, err = s.WithUnit(*f.Unit)
	}
	if err == nil && f.PxScale != nil {
		s, err = s.WithScale("px", *f.PxScale)
	}
	if err == nil && f.QtyScale != nil {
		s, err = s.WithScale("qty", *f.QtyScale)
	}
	return s, err
}

// ParseFold parses --fold, which for an import follows the order of the rows by default.
func ParseFold(text string) (walltime.Fold, error) {
	fold, err := walltime.ParseFold(cmp.Or(text, "order"))
	if err != nil {
		return 0, fmt.Errorf("--fold: %w", err)
	}
	return fold, nil
}

// DurabilityNote formats the requested durability, the stream's name and its actual durability.
const DurabilityNote = "--durability %s applies only to a new stream: %s exists and keeps %s"

// A Report says what an import did, or would do.
type Report struct {
	Inputs   int    // files, members of archives counted each
	Once     bool   // one of them at least can't be read twice, so that no later run knows it again
	Records  uint64 // good rows
	Rejected uint64 // bad rows, set aside
	Skipped  uint64 // rows of kinds that the preset passes over

	MinTime, MaxTime int64  // in the stream's unit; of no meaning without records
	Backward         uint64 // records whose ts is less than the one before
	VenueBackward    uint64 // the same of venue_ts
	Duplicates       uint64 // rows that are the same as one before, in a file or in the stream, by Preset.Key
	ZeroQty          uint64 // records with quantity 0
	Rounded          uint64 // times with more than nine decimals, rounded to ns

	Appended uint64     // by this run
	There    uint64     // by runs before
	First    stream.Seq // of the first record appended, if any
	Spread   bool       // over partitions: First means nothing
	Unit     schema.Unit
	Unused   []string // columns that are not kept
	Unfilled []string // fields that nothing fills: 0, but not those that have another default
	Composed bool     // a text was in decomposed Unicode, and is kept in the composed form
}

// Continue adds to r what an earlier attempt at the same import has appended, which r has counted as duplicates.
func (r *Report) Continue(earlier Report) {
	if earlier.Appended == 0 {
		return
	}
	r.First = earlier.First
	r.Records += earlier.Appended
	r.Appended += earlier.Appended
	r.Duplicates -= min(r.Duplicates, earlier.Appended)
}

// A RowFailure is the error of an import that has failed at a row that its rejects would have taken.
type RowFailure interface {
	error
	// RowAdvice returns what to do about the row.
	RowAdvice() string
}
