package importing

// A Question is something that the files of an import do not decide.
type Question struct {
	Text    string
	Answers []Answer
	// Template is a flag and a value that settle it. Placeholder is the part of that value which the user must supply.
	// Both may be empty.
	Template    []string
	Placeholder string
}

// An Answer is one way to settle a question.
type Answer struct {
	Label string
	Flags []string // as words of a command; each flag with a value is followed by it
}

// Offer adds an answer.
func (q *Question) Offer(label string, flags ...string) {
	q.Answers = append(q.Answers, Answer{label, flags})
}

// A QuestionsError is the refusal of an import that has stored nothing, because it has open questions.
type QuestionsError struct {
	Questions []*Question
	Err       error // names them all
}

func (e *QuestionsError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *QuestionsError) Unwrap() error { return e.Err }

// The beginnings of some notes of an import.
const (
	WarningNote = "warning: " // the result may be wrong
	CommandNote = "the same with all flags: "
)
