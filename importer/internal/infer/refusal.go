package infer

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/units"
)

// A refusal has a line for each question and for each of its answers. It ends with the user's command, to which it adds
// the flags of all answers:
//
//	(1) line 3 repeats the ID "T101" of line 2 in "Trade ID"
//	    --dedupe: leave out the copies
//	    --accept: store each row as a trade
//	(2) the times in "Time" have no zone; ZONE may be UTC, America/New_York or Europe/London
//	Complete this command: ledgerctl import s a.csv (--dedupe --key trade | --accept 'repeats=Trade ID') --tz ZONE
//
// A shell refuses the parentheses, so nobody makes a choice by pasting the command.

// refusal puts two questions before all others, which may be in vain: that of the encoding, and whether the rows are
// trades.
func (mp *mapping) refusal(others []*importing.Question) error {
	var first inquiry
	isInvalid := func(r *row) bool { return !utf8.ValidString(strings.Join(r.cells, ",")) }
	if mp.table.hasOtherEncoding || slices.ContainsFunc(mp.rows, isInvalid) {
		answers := []answer{byHand("convert it from its encoding, as with iconv -f GBK -t UTF-8")}
		if !mp.anyRecord(func(r *row) bool { return !utf8.ValidString(r.cell(mp.sym) + r.cell(mp.account)) }) {
			answers = append(answers, with("read its headers and words as Windows-1252"))
		}
		first.ask("the text is not valid UTF-8", answers...)
	}
	lacking := mp.lackingRoles
	// checkOwnColumns asks about a table with a product.
	if len(lacking) > 0 && len(mp.numericColumns(mp.records)) > 1 && mp.products(mp.records, fee) == nil {
		first.ask("are the rows trades? No column is known to have the "+roles.Word(lacking[0])+" of a fill",
			mp.naming("store them as trades", lacking...), with("keep all columns as they are"))
	}
	questions := slices.Concat(first.questions, others)
	return &importing.QuestionsError{Questions: questions, Table: mp.choices(),
		Err:   fmt.Errorf("%w, so nothing of %s was stored", ErrUndecided, mp.table.files[0].Name),
		Lines: describeQuestions(questions, mp.given.Command(mp.paths))}
}

// askAboutRejects is Plan.AskAboutRejects.
func (mp *mapping) askAboutRejects(count uint64, first []string) error {
	var iq inquiry
	iq.ask(fmt.Sprintf("positions would lack the trades among %s, such as %s", units.Plural(count, "bad row"),
		strings.Join(first, "; ")), byHand("correct those rows"),
		with("store the file without them", "--accept", aboutRejects))
	return mp.refusal(iq.questions)
}

func describeQuestions(questions []*importing.Question, command string) (lines []string) {
	const indent = "    "
	var choices []string
	explained := map[string]bool{}
	explain := func(a answer) string {
		text := describeValues(a)
		if explained[text] {
			return ""
		}
		explained[text] = true
		return text
	}
	for i, q := range questions {
		lines = append(lines, fmt.Sprintf("(%d) %s", i+1, q.Text))
		for _, a := range q.Answers {
			switch {
			case len(q.Answers) > 1:
				lines = append(lines, indent+nameOf(a, q)+": "+a.Label)
			case a.Label != "":
				lines[len(lines)-1] += ": " + a.Label
			}
			lines[len(lines)-1] += explain(a)
			for _, step := range a.Steps() {
				lines = append(lines, indent+indent+step)
			}
		}
		if choice := choiceOf(q); choice != "" && !slices.Contains(choices, choice) {
			choices = append(choices, choice)
		}
	}
	if len(choices) == 0 {
		return append(lines, "Then repeat this command: "+command)
	}
	return append(lines, "Complete this command: "+command+" "+strings.Join(choices, " "))
}

// nameOf returns as much of an answer's flags as tells it from the other answers of its question.
func nameOf(a answer, q *importing.Question) string {
	switch {
	case a.IsManual:
		return "by hand"
	case len(a.Flags) == 0:
		return "no flag"
	}
	flags := a.Flags
	if last := len(flags) - 2; last > 0 && flags[last] == "--skip" { // the flag before it stores the other rows
		flags = flags[last:]
	}
	beginsAlike := func(other answer) bool { return len(other.Flags) > 1 && other.Flags[0] == flags[0] }
	if len(where(q.Answers, beginsAlike)) > 1 {
		return source.ShellWords(flags[:2]...)
	}
	return flags[0]
}

func describeValues(a answer) string {
	var texts []string
	for _, v := range a.Values {
		text := source.ShellWords(v.Text)
		if v.Label != "" {
			text += " (" + v.Label + ")"
		}
		texts = append(texts, text)
	}
	if len(texts) == 0 {
		return ""
	}
	if last := len(texts) - 1; last > 0 {
		texts = []string{strings.Join(texts[:last], ", "), texts[last]}
	}
	return "; " + a.Placeholder + " may be " + strings.Join(texts, " or ")
}

// choiceOf returns the part of the command that settles a question. Unless the user must fill it in, it has parentheses
// if there are several answers.
func choiceOf(q *importing.Question) string {
	flagged := where(q.Answers, func(a answer) bool { return len(a.Flags) > 0 })
	var ways []string
	for _, a := range flagged {
		ways = append(ways, source.ShellWords(a.Flags...))
	}
	isOpen := len(flagged) == 1 && flagged[0].Placeholder == "COLUMN"
	if len(ways) == 0 || len(q.Answers) == 1 || isOpen {
		return strings.Join(ways, "")
	}
	return "(" + strings.Join(ways, " | ") + ")"
}
