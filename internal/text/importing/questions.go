package importing

import "strings"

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
	text := q.Template[1]
	at := strings.LastIndex(text, q.Placeholder)
	return []string{q.Template[0], text[:at] + value + text[at+len(q.Placeholder):]}
}

// A Table has what a user can choose from.
type Table struct {
	Columns []Column
	Field   func(role string) string // the name of a role's field in the stream
}

// A Column has some of its different values, first those of the rows that would be stored.
type Column struct {
	Name               string
	Values             []string
	HasNumbers, IsKept bool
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
	Unused  string // the note that stands for the whole review if nobody sees it
	// Records returns the first record of each side, and adds to Notes what else converting the files shows.
	Records func() [][]Cell

	IsNew     bool // the user has not seen this mapping
	HasDoubts bool // a note needs an answer
}

// A Cell is a field of a record as it would be stored.
type Cell struct{ Field, Text string }

// The beginnings of some notes of an import.
const (
	WarningNote = "warning: " // the result may be wrong
	CommandNote = "the same with all flags: "
	UnusedNote  = "columns that are not kept: "
)
