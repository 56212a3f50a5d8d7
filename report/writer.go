package report

import (
	"slices"
	"time"

	"example.com/ledger/internal/text/listing"
	"example.com/ledger/stream"
)

// A Column has a Name and a Kind. If Null is set, an empty Text cell means "no value".
type Column = listing.Column

// A Row holds exact values in their printed form: Len counts the cells and Cell(i) returns one.
type Row = listing.Row

// The kinds of columns.
const (
	TextColumn   = listing.Text
	NumberColumn = listing.Number // an integer that fits a float64
	ExactColumn  = listing.Exact  // a 64-bit integer or a decimal
	TimeColumn   = listing.Time   // RFC 3339
)

// A Writer receives a query's result. An error from any method ends the query.
type Writer interface {
	// Begin is called once, before the first row.
	Begin(columns []Column) error
	// Write receives a row, which is valid only during the call.
	Write(row *Row) error
	// Event may be called at any time. Gaps that exist when the query starts come before Begin.
	Event(e Event) error
}

// An Event is something that a query reports besides rows. One field is set, and with a Note its Kind.
type Event struct {
	Gap   *Gap   `json:"gap,omitempty"`
	Note  string `json:"note,omitempty"`  // a warning for the user
	State []byte `json:"state,omitempty"` // for an Output parameter, to pass to an Input parameter later
	// Resume is set when a following query has caught up, and output should be flushed. It holds
	// the arguments of a request that continues after the rows so far.
	Resume Args `json:"resume,omitempty"`
	// Stats is set unless all its counts are 0. A following query counts since its previous event.
	Stats *Stats `json:"stats,omitempty"`

	Kind NoteKind `json:"kind,omitempty"`
}

// Stats count what a query has done. Unlike notes, they ask nothing of the user.
type Stats struct {
	AmendmentsApplied int `json:"amendments_applied"` // busts and corrections of the selected trades
}

// A NoteKind says what a note is about, whatever its wording. A later release may add kinds.
type NoteKind string

// The kinds of notes.
const (
	NoteResult        NoteKind = "result"         // a query's result may not be what was meant
	NoteSummary       NoteKind = "summary"        // counts what a query was asked to do
	NoteAmendments    NoteKind = "amendments"     // a scan has passed on busts or corrections as stored
	NoteTombstones    NoteKind = "tombstones"     // the reader may miss deletions
	NoteIncomplete    NoteKind = "incomplete"     // the argument partial has accepted empty cells
	NoteUnknownString NoteKind = "unknown_string" // see AllowUnknown
)

// Severity returns "info" or "warning".
func (k NoteKind) Severity() string {
	if k == NoteSummary {
		return "info"
	}
	return "warning"
}

// A Gap is a range of dropped records. Unless it is a Prefix, only a query with the argument partial has one.
type Gap struct {
	stream.DroppedError
	// Prefix means that the range precedes the oldest record and the request did not ask for it.
	// That is the normal state of a stream with retention.
	Prefix bool
	// OfFills is set by the query lifecycle if the range is in the stream of the argument fills.
	OfFills bool `json:",omitzero"`
	// WholeFrom is set by the query candles if retention has dropped records. A candle that starts earlier may lack some
	// of those records. TotalsFrom is the same for the running totals, if the request has them.
	WholeFrom, TotalsFrom time.Time `json:",omitzero"`
}

// A Table is a Writer that keeps the result in memory.
type Table struct {
	Columns   []Column
	Rows      [][]string // an empty cell has no value
	Gaps      []Gap
	Notes     []string
	State     []byte
	NoteKinds []NoteKind // of each of Notes
	Stats     Stats
}

// Begin implements Writer.
func (t *Table) Begin(columns []Column) error {
	t.Columns = slices.Clone(columns)
	return nil
}

// Write implements Writer.
func (t *Table) Write(row *Row) error {
	cells := make([]string, row.Len())
	for i := range cells {
		cells[i] = string(row.Cell(i))
	}
	t.Rows = append(t.Rows, cells)
	return nil
}

// Event implements Writer.
func (t *Table) Event(e Event) error {
	switch {
	case e.Gap != nil:
		t.Gaps = append(t.Gaps, *e.Gap)
	case e.Note != "":
		t.Notes, t.NoteKinds = append(t.Notes, e.Note), append(t.NoteKinds, e.Kind)
	case e.State != nil:
		t.State = e.State
	case e.Stats != nil:
		t.Stats.AmendmentsApplied += e.Stats.AmendmentsApplied
	}
	return nil
}
