package importing

import (
	"fmt"
	"slices"
	"strings"
)

// A Question is something that the files of an import do not decide. A script and a terminal get the same answers.
type Question struct {
	Text    string
	Answers []Answer
	// First, if not nil, is this question about only one of its values, which a terminal asks in its place.
	First *Question
}

// An Answer is one way to settle a question.
type Answer struct {
	Label string   // what the import then stores; it may be empty for the only answer
	Flags []string // as words of a command; each flag with a value is followed by it. Without any, all stays as it is.
	// Placeholder, unless it is empty, is the part of the flags that the user supplies.
	Placeholder string
	Values      []Value  // the usual ones for the placeholder
	Roles       []string // for which the placeholder is a column, with ts for the time

	Before, After []string // the commands that the answer needs besides this import
	IsManual      bool     // the user must change the file or the command
}

// A Value can take the place of a placeholder.
type Value struct {
	Text  string
	Label string // what it means; may be empty
}

// With returns the flags with a value in place of the placeholder, which is in each repetition of the last flag.
func (a Answer) With(value string) []string {
	flags := slices.Clone(a.Flags)
	last := flags[len(flags)-2]
	for i := len(flags) - 1; i > 0 && flags[i-1] == last; i -= 2 {
		if before, after, ok := strings.CutLast(flags[i], a.Placeholder); ok {
			flags[i] = before + value + after
		}
	}
	return flags
}

// Steps returns a line for each further command.
func (a Answer) Steps() (lines []string) {
	for _, command := range a.Before {
		lines = append(lines, "first run: "+command)
	}
	for _, command := range a.After {
		if a.IsManual {
			lines = append(lines, "run: "+command)
		} else {
			lines = append(lines, "then run: "+command)
		}
	}
	return lines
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
	Err       error
	Lines     []string // follow the message of Err: the questions, their answers, and the command to complete
}

func (e *QuestionsError) Error() string { return e.Err.Error() + "\n" + strings.Join(e.Lines, "\n") }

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
