package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/text"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/store"
)

// importPatience is how long an import waits for the first key, since a script may have started it.
const importPatience = 30 * time.Second

// errChanged ends an attempt to import whose flags the user has changed.
var errChanged = errors.New("the flags have changed")

// A dialogue turns the user's answers into flags. An attempt with an open question or a change stores nothing, and the
// import begins again.
type dialogue struct {
	*app
	flags    *importFlags
	keyboard *terminal.Keyboard // nil if nobody can answer
	columns  int                // the width of the terminal

	hasAnswers  bool     // they have changed the flags
	hasChanges  bool     // the user has not accepted a mapping as it was, and so confirms each later one
	hasReviewed bool     // the user has seen the mapping, which makes some notes needless
	dismissed   []string // the questions whose answers were no flags

	kept []importing.SkippedRows // the groups that the user has chosen to store
}

// importAsking runs an import, and on a terminal asks what its files leave open.
func (a *app) importAsking(ctx context.Context, db *store.Store, name string,
	f *importFlags) (importing.Report, error) {
	d := &dialogue{app: a, flags: f, columns: terminalWidth(os.Stderr, a.errTerminal)}
	if a.inTerminal && a.errTerminal && !terminal.InBackground(a.in) {
		d.keyboard = terminal.NewKeyboard(a.in, a.errs, cmp.Or(a.patience, importPatience))
	}
	if d.keyboard != nil && !a.quiet {
		hasMap := len(f.Map) > 0
		f.more.Confirm = func(r *importing.Review) error { return d.confirm(ctx, r, hasMap) }
	}
	f.Note = d.importNote
	for {
		if err := f.openRejects(); err != nil { // an answer may have named the file
			return importing.Report{}, err
		}
		bar := a.importBar(f.Files)
		f.more.Progress = bar.add
		r, err := imports.Import(ctx, db, name, f.Options, f.more)
		bar.end()
		if open, ok := errors.AsType[*importing.QuestionsError](err); ok && d.keyboard != nil {
			err = d.settle(ctx, open)
		}
		if errors.Is(err, context.Canceled) && d.keyboard != nil {
			// Between two prompts, Ctrl-C arrives as the signal, which only the text of the cause names.
			isSignal := strings.HasPrefix(fmt.Sprint(context.Cause(ctx)), os.Interrupt.String())
			a.diesOfInterrupt = isSignal || d.keyboard.IsInterrupted()
		}
		if !errors.Is(err, errChanged) {
			return r, err
		}
		d.hasAnswers = true
	}
}

// importNote shows warnings also with --quiet, and the command that a user's answers have led to.
func (d *dialogue) importNote(note string) {
	isWarning := strings.HasPrefix(note, importing.WarningNote) || strings.Contains(note, ": "+importing.WarningNote)
	isCommand := strings.HasPrefix(note, importing.CommandNote)
	isNeedless := d.quiet || (d.hasReviewed && (isCommand || strings.HasPrefix(note, "created ")))
	if isNeedless && !isWarning && (!isCommand || !d.hasAnswers) {
		return
	}
	note = terminal.OneLine(note)
	if d.errTerminal && !isCommand { // a command stays one line, so that it can be copied
		note = terminal.Wrap(note, d.columns-1)
	}
	noting.Lock()
	defer noting.Unlock()
	fmt.Fprintln(d.errs, note)
}

// settle asks the first open question. It returns errChanged, or the refusal if the user gives no answer.
func (d *dialogue) settle(ctx context.Context, open *importing.QuestionsError) error {
	for _, q := range open.Questions {
		if !slices.ContainsFunc(q.Answers, needsOnlyFlags) {
			return open
		}
	}
	for i := 0; i < len(open.Questions); {
		q := cmp.Or(open.Questions[i].First, open.Questions[i])
		if slices.Contains(d.dismissed, q.Text) {
			i++
			continue
		}
		d.say("\n", q.Text)
		flags, err := d.answer(ctx, q, open.Table)
		switch {
		case errors.Is(err, context.Canceled):
			return err
		case err != nil:
			return open
		case flags == nil:
			d.dismissed = append(d.dismissed, q.Text)
		case d.apply(flags):
			return errChanged
		}
	}
	return open
}

// needsOnlyFlags is false of an answer for which the user must leave the dialogue.
func needsOnlyFlags(a importing.Answer) bool { return !a.IsManual && len(a.Before) == 0 }

// answer returns the flags that settle a question, which may be none.
func (d *dialogue) answer(ctx context.Context, q *importing.Question, t importing.Table) (flags []string, _ error) {
	chosen := q.Answers[0]
	if len(q.Answers) > 1 || len(chosen.Roles) == 0 {
		var err error
		if chosen, err = d.chooseAnswer(ctx, q); err != nil {
			return nil, err
		}
	}
	for _, step := range chosen.Steps() {
		fmt.Fprintln(d.errs, terminal.OneLine(step))
	}
	if len(chosen.Roles) == 0 {
		return chosen.Flags, nil
	}
	for _, role := range chosen.Roles {
		more, err := d.chooseField(ctx, role, t)
		if err != nil {
			return nil, err
		}
		flags = append(flags, more...)
	}
	return flags, nil
}

// chooseAnswer lists each answer, and each usual value of a placeholder. Other text fills the first placeholder.
func (d *dialogue) chooseAnswer(ctx context.Context, q *importing.Question) (importing.Answer, error) {
	m := menu{hint: "a number"}
	var choices []importing.Answer
	var free importing.Answer
	for _, a := range q.Answers {
		switch {
		case !needsOnlyFlags(a):
			d.say("", "Enter alone stops the import, so that you can "+a.Label+".")
		case a.Placeholder == "" || len(a.Roles) > 0:
			choices = append(choices, a)
		default:
			for _, v := range a.Values {
				label := strings.TrimPrefix(a.Label+": "+cmp.Or(v.Label, v.Text), ": ")
				choices = append(choices, importing.Answer{Label: label, Flags: a.With(v.Text)})
			}
			if m.free == "" {
				free, m.free = a, "the "+a.Placeholder+" of "+strings.Join(a.Flags[len(a.Flags)-2:], " ")
			}
		}
	}
	for _, a := range choices {
		m.labels = append(m.labels, a.Label)
	}
	picks, typed, err := d.choose(ctx, m)
	switch {
	case err != nil:
		return importing.Answer{}, err
	case typed != "":
		return importing.Answer{Flags: free.With(typed)}, nil
	}
	return choices[picks[0].index], nil
}

// showRefusal prints each question on a line of its own.
func (a *app) showRefusal(open *importing.QuestionsError) error {
	a.complain(open.Err, "")
	for _, line := range open.Lines {
		fmt.Fprintln(a.errs, terminal.OneLine(line))
	}
	return errShown
}

// A menu is a numbered list, and the answers that it takes.
type menu struct {
	labels []string // an empty one cannot be chosen
	hint   string   // what the numbers mean
	free   string   // what any other text means; "" if there may be none
	more   int      // how many numbers may follow the first
	signed bool     // a number may have a minus
}

// A pick is a line of a menu.
type pick struct {
	index     int
	isNegated bool
}

// choose asks until it has lines of the menu or another text. An empty answer gives errDeclined.
func (d *dialogue) choose(ctx context.Context, m menu) ([]pick, string, error) {
	for i, label := range m.labels {
		if label != "" {
			fmt.Fprintln(d.errs, text.Snip(fmt.Sprintf("%4d) %s", i+1, terminal.Printable(label)), d.columns-1, "…"))
		}
	}
	ways := slices.DeleteFunc([]string{m.hint, m.free}, func(way string) bool { return way == "" })
	if len(m.labels) == 0 {
		ways = []string{m.free}
	}
	for {
		d.say("", "Type "+strings.Join(ways, ", or ")+". Enter alone gives no answer.")
		line, err := d.keyboard.Line(ctx, "> ")
		if err != nil || line == "" {
			return nil, "", cmp.Or(err, errDeclined)
		}
		picks, isList := m.parse(line)
		if picks != nil {
			return picks, "", nil
		}
		if !isList && m.free != "" {
			return nil, line, nil
		}
	}
}

// parse returns nil unless a line is a valid list of numbers. A long number, such as the symbol 7203, is no list.
func (m menu) parse(line string) (picks []pick, isList bool) {
	words := strings.Fields(strings.ReplaceAll(line, ",", " "))
	isValid := len(words) <= 1+m.more
	for _, word := range words {
		digits, isNegated := strings.CutPrefix(word, "-")
		n, err := strconv.Atoi(digits)
		if err != nil || len(m.labels) == 0 || n > max(len(m.labels), 99) {
			return nil, false
		}
		isValid = isValid && n >= 1 && n <= len(m.labels) && m.labels[n-1] != "" && (m.signed || !isNegated)
		picks = append(picks, pick{n - 1, isNegated})
	}
	if !isValid {
		return nil, true
	}
	return picks, len(picks) > 0
}

// say prints a paragraph that may have text of the file.
func (d *dialogue) say(before, paragraph string) {
	fmt.Fprintln(d.errs, before+terminal.Wrap(terminal.Printable(paragraph), d.columns-1))
}

// apply sets flags as if they had ended the command, in place of those for the same field or column. If they are
// invalid, it says why and changes nothing.
func (d *dialogue) apply(words []string) bool {
	f, before := d.flags, *d.flags
	for i, word := range words {
		switch word {
		case "--map", "--set":
			f.Map, f.Set = withoutName(f.Map, words[i+1]), withoutName(f.Set, words[i+1])
		case "--only":
			f.Only = withoutName(f.Only, words[i+1])
		}
	}
	err := f.parse(words)
	if err == nil {
		f.takeValues()
		err = imports.Check(f.Options, f.more)
	}
	if err != nil {
		*f = before
		d.say("", oneLine(err))
	}
	return err == nil
}

// withoutName returns the pairs that do not begin with the NAME of another pair NAME=VALUE.
func withoutName(pairs []string, other string) []string {
	name, _, _ := strings.Cut(other, "=")
	return slices.DeleteFunc(slices.Clone(pairs), func(pair string) bool { return strings.HasPrefix(pair, name+"=") })
}
