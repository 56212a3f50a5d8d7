package importing

import (
	"fmt"
	"strings"
)

// A Question is something that the files of an import do not decide.
type Question struct {
	Text string
	// Roles are the parts of a trade for which the user must choose columns, with ts for the time. If there are Answers
	// too, only the first of those leads to that choice.
	Roles   []string
	Answers []Answer
	// Template is a flag and a value that settle it. Placeholder is the part of that value which the user must supply.
	// Both may be empty.
	Template    []string
	Placeholder string
}

// An Answer is one way to settle a question.
type Answer struct {
	Label string
	Flags []string // as words of a command; each flag with a value is followed by it. Without any, all stays as it is.
}

// Choose sets Roles.
func (q *Question) Choose(roles ...string) { q.Roles = roles }

// Offer adds an answer.
func (q *Question) Offer(label string, flags ...string) {
	q.Answers = append(q.Answers, Answer{label, flags})
}

// OfferValue adds the answer that has a value in place of the placeholder.
func (q *Question) OfferValue(label, value string) { q.Offer(label, q.With(value)...) }

// With returns the template with a value in place of the placeholder.
func (q *Question) With(value string) []string {
	before, after, _ := strings.CutLast(q.Template[1], q.Placeholder)
	return []string{q.Template[0], before + value + after}
}

// A Table has what a user can choose from.
type Table struct {
	Columns []Column
	Field   func(role string) string // the name of a role's field in the stream
}

// A Column has some of its different values, first those of the rows that would be stored. An empty column
// has none.
type Column struct {
	Name               string
	Values             []string
	HasNumbers, IsKept bool
	Scale              int // the decimals that a new field needs for its numbers
}

// A QuestionsError is the refusal of an import that has stored nothing, because it has open questions.
type QuestionsError struct {
	Questions []*Question
	Table     Table
	Err       error // names them all
}

func (e *QuestionsError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *QuestionsError) Unwrap() error { return e.Err }

// A Review is what an import has understood of a table, before it stores anything.
type Review struct {
	Table
	Sources map[string]string // by field, the columns or the constant that fill it
	Notes   []string
	Unused  string   // the note that stands for the whole review if nobody sees it
	Command string   // it repeats the import without questions
	Lists   []Column // the lists of JSON that are not read, with their keys as values
	// Try converts the files, and stores nothing. Unless whole is set, it ends once it has the first records.
	Try func(whole bool) Trial
	// Keep returns the ways to store a group of skipped rows. There may be none.
	Keep func(SkippedRows) *Question

	IsNew         bool // the user has not seen this mapping
	IsUnconfirmed bool // an earlier import has shown it, and nobody has answered
	HasFilters    bool // rows may be skipped

	Consent Consent // Flags.Confirm sets it
}

// Consent says what has become of a Review.
type Consent int

// The values of Consent.
const (
	Unasked Consent = iota
	Accepted
	TimedOut
)

// A Trial is the result of a dry run.
type Trial struct {
	Records [][]Cell // the first of each side
	Skipped []SkippedRows
	Err     error // with which the import would fail
}

// SkippedRows are the rows that a filter excludes because of one value. Without a Column, they are all the others.
type SkippedRows struct {
	Column, Value string
	Count         uint64
	Sample        string
}

func (s SkippedRows) String() string {
	if s.Column == "" {
		return fmt.Sprintf("%d of other kinds", s.Count)
	}
	return fmt.Sprintf("%d with %s %.60q", s.Count, s.Column, s.Value)
}

// A Cell is a field of a record as it would be stored.
type Cell struct{ Field, Text string }

// The beginnings of some notes of an import.
const (
	WarningNote = "warning: " // the result may be wrong
	CommandNote = "the same with all flags: "
	UnusedNote  = "columns that are not kept: "
)
