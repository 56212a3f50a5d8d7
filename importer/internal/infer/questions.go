package infer

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
)

var placeholderInFlag = lazyregexp.New(
	`(?:^|[=:])(COLUMN(?:=VALUE)?|VALUES?|ZONE|FORMAT|SIGN|SYMBOL|TYPE|YYYY-MM-DD)(?::|$)`)

// ask adds a question, and returns it for its answers. template is a flag that settles it, with a placeholder in
// capitals. A question that is there already is not added again.
func (in *inference) ask(text string, template ...string) *importing.Question {
	q := &importing.Question{Text: text, Template: template}
	if len(template) == 2 {
		if m := placeholderInFlag.FindStringSubmatch(template[1]); m != nil {
			q.Placeholder = m[1]
		}
	}
	if !slices.ContainsFunc(in.questions, func(other *importing.Question) bool { return other.Text == text }) {
		in.questions = append(in.questions, q)
	}
	return q
}

func (in *inference) askColumn(role, text string) {
	in.ask(text, "--map", in.field(role)+"=COLUMN").Choose(role)
}

func (in *inference) askDecimal(text string) {
	q := in.ask(text, "--decimal", "SIGN")
	q.OfferValue("a point separates decimals", ".")
	q.OfferValue("a comma separates decimals", ",")
}

// refusal names all questions, and the user's command with a flag for each. Two questions come before all others,
// which may be in vain: that of the encoding, and whether the rows are trades.
func (in *inference) refusal() error {
	settings, paths := in.given, in.paths
	if in.needsSplit {
		paths, in.after = []string{"FILE_WITH_ONE_TABLE"}, nil
	}
	if in.needsNewStream {
		settings.Location, in.before = "NEW_STREAM", nil
		paths = append([]string{"EARLIER_FILES"}, paths...)
	}
	given := settings.Command(paths)
	line, others := given, in.questions
	for _, q := range others {
		if answer := " " + source.ShellWords(q.Template...); q.Template != nil && !strings.Contains(line, answer) {
			line += answer
		}
	}
	slices.Sort(in.before)
	line = strings.Join(slices.Concat(slices.Compact(in.before), []string{line}, in.after), " && ")
	in.questions = nil
	isInvalid := func(r *row) bool { return !utf8.ValidString(strings.Join(r.cells, ",")) }
	if in.table.hasOtherEncoding || slices.ContainsFunc(in.rows, isInvalid) {
		in.ask("the text is not valid UTF-8, so its encoding is taken for Windows-1252: convert any other first, as " +
			"with iconv -f GBK -t UTF-8").Offer("it is Windows-1252")
	}
	advice := "Complete this command: "
	if lacking := in.lackingRoles; len(lacking) > 0 && len(in.numericColumns(in.records)) > 1 {
		q := in.ask("are the rows trades? No column is known to have the " + roles.Word(lacking[0]) + " of a fill")
		q.Choose(lacking...)
		q.Offer("yes, they are trades")
		q.Offer("no, keep all columns as they are")
		for _, role := range lacking {
			given += " --map " + in.field(role) + "=COLUMN"
		}
		advice = "For trades, complete this command: " + given + "; for another table, this one: "
	}
	in.questions = append(in.questions, others...)
	var texts []string
	for i, q := range in.questions {
		texts = append(texts, fmt.Sprintf("(%d) %s", i+1, q.Text))
	}
	err := undecided("%s: %s. Nothing was stored. %s%s", in.table.files[0].Name, strings.Join(texts, "; "), advice, line)
	return &importing.QuestionsError{Questions: in.questions, Table: in.choices(), Err: err}
}

// describeUnused begins with the amount that has confirmed the price and the quantity, or else with their columns.
func (in *inference) describeUnused() string {
	var parts []string
	if in.amount != nil {
		parts = append(parts, fmt.Sprintf("%q confirms price times quantity", in.amount.name))
	} else if in.px != nil && in.qty != nil && !in.pxIsAmount {
		parts = append(parts, fmt.Sprintf("the price is in %q, and the quantity in %q", in.px.name, in.qty.name))
	}
	isUnused := func(c *column) bool { return !c.kept && (c.title != "" || len(c.valuesIn(in.rows)) > 0) }
	if names := slices.Concat(in.table.lists, namesOf(where(in.table.columns, isUnused))); len(names) > 0 {
		parts = append(parts, importing.UnusedNote+strings.Join(names, ", "))
	}
	return strings.Join(parts, "; ")
}

// choices describes the columns, the empty ones last.
func (in *inference) choices() importing.Table {
	const valuesMax = 30
	t := importing.Table{Field: in.field}
	rows := slices.Concat(in.records, where(in.rows, func(r *row) bool { return !r.misfit }))
	var empty []importing.Column
	for _, c := range in.table.columns {
		texts := c.valuesIn(rows)
		shown := importing.Column{Name: c.name, Values: texts[:min(len(texts), valuesMax)], IsKept: c.kept,
			Scale: usualScale}
		shown.HasNumbers = len(texts) == 0 || slices.ContainsFunc(shown.Values, in.isNumber)
		for _, text := range where(texts, func(text string) bool { return len(text) > usualScale }) {
			plain, _, _ := in.plain(text)
			if _, fraction, _ := strings.Cut(plain, "."); len(fraction) <= usualScale+spareDigits {
				shown.Scale = max(shown.Scale, len(fraction))
			}
		}
		if len(texts) > 0 {
			t.Columns = append(t.Columns, shown)
		} else if c.title != "" {
			empty = append(empty, shown)
		}
	}
	t.Columns = append(t.Columns, empty...)
	return t
}
