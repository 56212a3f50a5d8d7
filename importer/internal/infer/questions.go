package infer

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
	"example.com/ledger/internal/text/importing"
)

var placeholderInFlag = regexp.MustCompile(`(?:^|[=:])(COLUMN|VALUES?|ZONE|FORMAT|SIGN|SYMBOL|TYPE|YYYY-MM-DD)(?::|$)`)

// ask adds a question, and returns it for its answers. template is a flag that settles it, with a placeholder in
// capitals. A question that is there already is not added again.
func (in *inference) ask(text string, template ...string) *importing.Question {
	q := &importing.Question{Text: text, Template: template}
	if len(template) == 2 {
		if m := placeholderInFlag.FindStringSubmatch(template[1]); m != nil {
			q.Placeholder = m[1]
		}
	}
	if strings.HasPrefix(strings.Join(template, " "), "--skip COLUMN=") {
		q.Placeholder = template[1]
	}
	if !slices.ContainsFunc(in.questions, func(other *importing.Question) bool { return other.Text == text }) {
		in.questions = append(in.questions, q)
	}
	return q
}

// offerValue adds the answer that has a value in place of the question's placeholder.
func offerValue(q *importing.Question, label, value string) {
	at := strings.LastIndex(q.Template[1], q.Placeholder)
	q.Offer(label, q.Template[0], q.Template[1][:at]+value+q.Template[1][at+len(q.Placeholder):])
}

// offerColumns adds an answer for each column, with some of its values.
func (in *inference) offerColumns(q *importing.Question, columns []*column) {
	const columnsMax, samples = 30, 3
	rows := in.likelyTrades()
	for _, c := range columns[:min(len(columns), columnsMax)] {
		if texts := c.valuesIn(rows); len(texts) > 0 && c.name != "" {
			offerValue(q, c.name+": "+listed(texts[:min(len(texts), samples)]), c.name)
		}
	}
}

// doubt asks about the column of a role. If a flag or an earlier import has chosen the column, it only warns, and
// nobody sees the answers.
func (in *inference) doubt(role, text string) *importing.Question {
	if in.isStated(role) {
		in.warn("%s", text)
		return &importing.Question{}
	}
	return in.askColumn(role, text)
}

// askColumn offers the candidates, or else all columns that the role may have.
func (in *inference) askColumn(role, text string, candidates ...*column) *importing.Question {
	q := in.ask(text, "--map", in.field(role)+"=COLUMN")
	switch {
	case len(candidates) > 0:
	case role == roles.Price, role == roles.Quantity:
		candidates = in.numericColumns(in.likelyTrades())
	default:
		candidates = in.table.columns
	}
	in.offerColumns(q, candidates)
	return q
}

func (in *inference) askDecimal(text string) {
	q := in.ask(text, "--decimal", "SIGN")
	offerValue(q, "a point separates decimals", ".")
	offerValue(q, "a comma separates decimals", ",")
}

// refusal names all questions, and the user's command with a flag for each.
func (in *inference) refusal(paths []string) error {
	var texts []string
	line := command(&in.given, paths)
	for i, q := range in.questions {
		texts = append(texts, fmt.Sprintf("(%d) %s", i+1, q.Text))
		if answer := " " + shellWords(q.Template); q.Template != nil && !strings.Contains(line, answer) {
			line += answer
		}
	}
	err := undecided("%s: %s. Nothing was stored. Complete this command: %s", in.table.files[0].Name,
		strings.Join(texts, "; "), line)
	return &importing.QuestionsError{Questions: in.questions, Err: err}
}
