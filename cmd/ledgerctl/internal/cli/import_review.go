package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// The parts of a mapping that have no role.
const (
	partTime = "ts"
	partFee  = "fee"
	partRows = "rows"
)

// changeable are the parts that the user can change, in the order of changeMenu.
var changeable = []string{partTime, roles.Symbol, roles.Side, roles.Quantity, roles.Price, partFee, partRows}

const changeMenu = "  1) time  2) symbol  3) side  4) quantity  5) price  6) fees  7) rows to skip"

// confirm shows what an import has understood. It returns nil to store that, or errChanged.
func (d *dialogue) confirm(ctx context.Context, r *importing.Review, hasMap bool) error {
	d.hasReviewed = true
	if !r.IsNew && !r.IsUnconfirmed && !d.hasAnswers {
		for _, note := range r.Notes {
			d.importNote(note)
		}
		return nil
	}
	hasUnused := slices.ContainsFunc(r.Columns, func(c importing.Column) bool { return !c.IsKept && len(c.Values) > 0 })
	asks := hasUnused || len(r.Lists) > 0 || r.IsUnconfirmed || d.hasChanges
	trial := r.Try(!hasMap && (asks || r.HasFilters || d.hasAnswers))
	if err := ctx.Err(); err != nil {
		return err
	}
	d.show(r, trial)
	asks = asks || len(trial.Skipped) > 0 || trial.Err != nil
	if hasMap || !asks {
		return nil
	}
	if outside, ok := errors.AsType[*schema.RangeError](trial.Err); ok && outside.TooFine && !d.flags.Round {
		q := importing.Question{Answers: []importing.Answer{{Label: "round them", Flags: []string{"--round"}}}}
		d.say("\n", "Some numbers have more decimals than their field.")
		flags, err := d.answer(ctx, &q, r.Table)
		if errors.Is(err, terminal.ErrAbsent) {
			return trial.Err
		}
		if err := d.change(flags, err); err != nil {
			return err
		}
	}
	err := d.awaitConsent(ctx, r, trial)
	if err != nil && errors.Is(err, trial.Err) && d.hasAnswers {
		d.importNote(importing.CommandNote + r.Command) // so that the answers are not lost
	}
	return err
}

// awaitConsent offers changes until the user makes one, accepts or stops. An import that would fail is never accepted.
func (d *dialogue) awaitConsent(ctx context.Context, r *importing.Review, trial importing.Trial) error {
	groups := slices.Concat(trial.Skipped, d.kept)
	for {
		ways, prompt := "Press Enter to accept, q to stop,", "> "
		if trial.Err != nil {
			ways = "Press Enter to stop,"
		} else if !d.hasAnswers && !d.hasChanges {
			prompt = fmt.Sprintf("(accepted after %.0f seconds without a key) > ", importPatience.Seconds())
		}
		fmt.Fprintf(d.errs, "\n%s or a number to change that part:\n%s\n", ways, changeMenu)
		if len(groups) > 0 {
			fmt.Fprintln(d.errs, "The number of a group of rows switches between skipping and storing them.")
		}
		line, err := d.keyboard.Line(ctx, prompt)
		n, _ := strconv.Atoi(line)
		var flags []string
		switch word := strings.ToLower(line); {
		case errors.Is(err, terminal.ErrAbsent):
			d.importNote(cmp.Or(r.Unused, err.Error()))
			r.Consent = importing.TimedOut
			return trial.Err
		case err != nil, word == "", word == "y", word == "yes":
			r.Consent = importing.Accepted
			return cmp.Or(err, trial.Err)
		case word == "q", word == "n", word == "no":
			return cmp.Or(trial.Err, errDeclined)
		case n < 1 || n > len(changeable)+len(groups):
			continue
		case n > len(changeable):
			flags, err = d.toggle(ctx, r, groups[n-len(changeable)-1])
		default:
			flags, err = d.chooseField(ctx, changeable[n-1], r.Table)
		}
		d.hasChanges = true
		if err := d.change(flags, err); err != nil {
			return err
		}
	}
}

// change applies an answer, and returns errChanged. Without a valid answer it returns nil, unless the user has left.
func (d *dialogue) change(flags []string, err error) error {
	switch {
	case errors.Is(err, context.Canceled):
		return err
	case err == nil && d.apply(flags):
		return errChanged
	}
	return nil
}

// toggle returns the flags that store a group of skipped rows, or skip it again.
func (d *dialogue) toggle(ctx context.Context, r *importing.Review, rows importing.SkippedRows) ([]string, error) {
	if slices.Contains(d.kept, rows) {
		return []string{"--skip", rows.Column + "=" + textio.Comparable(rows.Value)}, nil
	}
	q := r.Keep(rows)
	if len(q.Answers) == 0 {
		d.say("", "These rows lack a part of a trade, so they cannot be stored.")
		return nil, errDeclined
	}
	flags := q.Answers[0].Flags
	if q.Answers[0].Placeholder != "" {
		var err error
		if flags, err = d.answer(ctx, q, r.Table); err != nil {
			return nil, err
		}
	}
	var skip []string
	for _, filter := range d.flags.Skip {
		column, list, _ := strings.Cut(filter, "=")
		values := slices.DeleteFunc(strings.Split(list, ","), func(value string) bool {
			return textio.FoldName(column) == textio.FoldName(rows.Column) && value == textio.Comparable(rows.Value)
		})
		if len(values) > 0 {
			skip = append(skip, column+"="+strings.Join(values, ","))
		}
	}
	d.flags.Skip, d.kept = skip, append(d.kept, rows)
	return flags, nil
}

// columnMenus has what the user can type for each part.
var columnMenus = map[string]menu{
	partTime: {hint: "the number of the time's column, or those of a date and a time of day", more: 1,
		free: "a zone such as Europe/London, or a format such as %H%M"},
	roles.Symbol: {hint: "the number of the symbol's column, then those of any further terms such as an expiry", more: 9,
		free: "the symbol of all rows"},
	roles.Side:     {hint: "the number of the column with the sides", free: "buy, sell or none for all rows"},
	roles.Quantity: {hint: "the number of the quantity's column"},
	roles.Price:    {hint: "the number of the price's column, or those of an amount and the quantity", more: 1},
	partFee: {hint: "the numbers of the fees to add, with a minus where a charge is negative, as in 2 -3", more: 9,
		signed: true, free: "none"},
	partRows: {hint: "the number of the column that shows which rows to skip"},
}

// chooseField asks for the columns of one part, and returns the flags that say so.
func (d *dialogue) chooseField(ctx context.Context, part string, t importing.Table) ([]string, error) {
	m, needsNumbers := columnMenus[part], slices.Contains([]string{roles.Quantity, roles.Price, partFee}, part)
	columns := t.Columns
	m.labels = make([]string, len(columns)) // a column has the same number in every menu
	for i, c := range columns {
		if c.HasNumbers || !needsNumbers {
			m.labels[i] = c.Name + ": " + samples(c)
		}
	}
	picks, typed, err := d.choose(ctx, m)
	if err != nil {
		return nil, err
	}
	field := t.Field(part) + "="
	isFormat := strings.Contains(typed, "%") || slices.Contains(walltime.Names(), typed)
	if part == partTime && isFormat {
		return []string{"--time-format", typed}, nil
	}
	if typed != "" {
		return map[string][]string{partTime: {"--tz", typed}, roles.Symbol: {"--symbol", typed, "--map", field},
			roles.Side: {"--set", field + typed}, partFee: {"--map", field}}[part], nil
	}
	first, last := columns[picks[0].index], columns[picks[len(picks)-1].index]
	spec := field + first.Name
	switch {
	case part == partTime && len(picks) == 1:
		return []string{"--date-column", "", "--time-column", first.Name}, nil
	case part == partTime:
		return []string{"--date-column", first.Name, "--time-column", last.Name}, nil
	case part == roles.Side:
		return d.chooseSides(ctx, spec, first)
	case part == partRows:
		return d.chooseRows(ctx, first)
	case part == roles.Price && len(picks) > 1:
		return []string{"--map", spec + ":per=" + last.Name}, nil
	}
	if picks[0].isNegated {
		spec += ":neg"
	}
	scale := first.Scale
	for _, p := range picks[1:] {
		scale = max(scale, columns[p.index].Scale)
		spec += map[bool]string{false: ":plus=", true: ":minus="}[p.isNegated] + columns[p.index].Name
	}
	switch {
	case part == roles.Symbol:
		return []string{"--symbol", "", "--map", spec + ":text"}, nil
	case spec != field+first.Name: // a conversion has no decimals unless it states them
		spec += ":" + strconv.Itoa(scale)
	}
	return []string{"--map", spec}, nil
}

// chooseSides asks how a column shows the side. spec maps that column.
func (d *dialogue) chooseSides(ctx context.Context, spec string, c importing.Column) ([]string, error) {
	var q importing.Question
	offer := func(label string, flags ...string) {
		q.Answers = append(q.Answers, importing.Answer{Label: label, Flags: flags})
	}
	if len(c.Values) == 2 {
		for i, word := range c.Values {
			offer(fmt.Sprintf("%q is a purchase, and %q a sale", word, c.Values[1-i]),
				"--map", fmt.Sprintf("%s:{%s=buy,%s=sell}", spec, word, c.Values[1-i]))
		}
	}
	if c.HasNumbers {
		offer("a negative number is a sale", "--map", spec+":sign")
		offer("a negative number is a purchase", "--map", spec+":cash")
	}
	if len(q.Answers) == 0 { // the import asks about each word that it does not know
		return []string{"--map", spec}, nil
	}
	return d.answer(ctx, &q, importing.Table{})
}

func (d *dialogue) chooseRows(ctx context.Context, c importing.Column) ([]string, error) {
	picks, typed, err := d.choose(ctx, menu{labels: c.Values, hint: "the numbers of the values to skip",
		more: len(c.Values), free: "another value"})
	var values []string
	for _, p := range picks {
		values = append(values, c.Values[p.index])
	}
	return []string{"--skip", c.Name + "=" + cmp.Or(typed, strings.Join(values, ","))}, err
}
