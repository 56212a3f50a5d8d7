package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/store"
)

// importAsking runs an import. On a terminal, it turns the answer to each question into flags, and tries again.
// An attempt with a question stores nothing.
func (a *app) importAsking(ctx context.Context, db *store.Store, name string,
	f *importFlags) (importing.Report, error) {
	keys := bufio.NewReader(a.in)
	for hasAsked := false; ; hasAsked = true {
		bar := a.importBar(f.Files)
		f.more.Progress = bar.add
		f.Note = func(text string) { a.importNote(text, hasAsked) }
		r, err := imports.Import(ctx, db, name, f.Options, f.more)
		bar.end()
		open, hasQuestions := errors.AsType[*importing.QuestionsError](err)
		if !hasQuestions || !a.inTerminal || !a.errTerminal {
			return r, err
		}
		for _, q := range open.Questions {
			if len(q.Answers) == 0 && q.Placeholder == "" { // the file must change, so other answers are in vain
				return r, err
			}
		}
		if !a.settleQuestion(ctx, keys, open.Questions[0], f) {
			return r, cmp.Or(ctx.Err(), err)
		}
	}
}

// importNote shows warnings also with --quiet, and the command that a user's answers have led to.
func (a *app) importNote(text string, hasAsked bool) {
	isWarning := strings.HasPrefix(text, importing.WarningNote) || strings.Contains(text, ": "+importing.WarningNote)
	isResult := hasAsked && strings.HasPrefix(text, importing.CommandNote)
	if a.quiet && (isWarning || isResult) {
		fmt.Fprintln(a.errs, terminal.OneLine(text))
	}
	a.note("%s", text)
}

// settleQuestion asks until an answer gives valid flags. It reports false if the user gives none.
func (a *app) settleQuestion(ctx context.Context, keys *bufio.Reader, q *importing.Question, f *importFlags) bool {
	fmt.Fprintf(a.errs, "\n%s\n", terminal.OneLine(q.Text))
	for i, answer := range q.Answers {
		fmt.Fprintf(a.errs, "  %d) %s\n", i+1, terminal.OneLine(answer.Label))
	}
	var ways []string
	if len(q.Answers) > 0 {
		ways = append(ways, "a number")
	}
	if q.Placeholder != "" {
		ways = append(ways, "the "+q.Placeholder+" of "+terminal.OneLine(strings.Join(q.Template, " ")))
	}
	for {
		fmt.Fprintf(a.errs, "Type %s, or nothing to stop: ", strings.Join(ways, " or "))
		line := readAnswer(ctx, keys)
		if line == "" {
			return false
		}
		flags := flagsOfAnswer(q, line)
		if flags == nil {
			continue
		}
		err := f.addAnswer(flags)
		if err == nil {
			return true
		}
		fmt.Fprintln(a.errs, oneLine(err))
	}
}

// readAnswer returns "" at the end of the input, and after an interrupt.
func readAnswer(ctx context.Context, keys *bufio.Reader) string {
	lines := make(chan string, 1)
	go func() {
		line, _ := keys.ReadString('\n')
		lines <- strings.TrimSpace(line)
	}()
	select {
	case line := <-lines:
		return line
	case <-ctx.Done():
		return ""
	}
}

// flagsOfAnswer returns nil for a line that is no answer.
func flagsOfAnswer(q *importing.Question, line string) []string {
	n, err := strconv.Atoi(line)
	isChoice := err == nil && len(q.Answers) > 0
	switch {
	case isChoice && n >= 1 && n <= len(q.Answers):
		return q.Answers[n-1].Flags
	case isChoice, q.Placeholder == "":
		return nil
	}
	value := q.Template[1]
	at := strings.LastIndex(value, q.Placeholder)
	return []string{q.Template[0], value[:at] + line + value[at+len(q.Placeholder):]}
}

// addAnswer sets flags as if they had ended the command. If they are invalid, it changes nothing.
func (f *importFlags) addAnswer(words []string) error {
	before := *f
	err := f.parse(words)
	if err == nil {
		f.takeValues()
		err = imports.Check(f.Options, f.more)
	}
	if err != nil {
		*f = before
	}
	return err
}
