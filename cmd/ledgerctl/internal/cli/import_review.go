package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/listing"
	"example.com/ledger/internal/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/walltime"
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
	if !r.IsNew && !r.HasDoubts && !d.hasAnswers {
		for _, note := range r.Notes {
			d.importNote(note)
		}
		return nil
	}
	d.show(r)
	hasUnused := slices.ContainsFunc(r.Columns, func(c importing.Column) bool { return !c.IsKept })
	isPlain := !hasUnused && !r.HasDoubts && !d.hasChanges
	if hasMap || isPlain {
		return nil
	}
	for {
		fmt.Fprintf(d.errs, "\nPress Enter to accept, q to stop, or a number to change that part:\n%s\n", changeMenu)
		prompt := "> "
		if !d.hasAnswers && !d.hasChanges {
			prompt = fmt.Sprintf("(accepted after %.0f seconds without a key) > ", importPatience.Seconds())
		}
		line, err := d.keyboard.Line(ctx, prompt)
		n, _ := strconv.Atoi(line)
		switch word := strings.ToLower(line); {
		case errors.Is(err, terminal.ErrAbsent):
			d.importNote(cmp.Or(r.Unused, err.Error()))
			return nil
		case err != nil, word == "", word == "y", word == "yes":
			return err
		case word == "q", word == "n", word == "no":
			return errDeclined
		case n < 1 || n > len(changeable):
			continue
		}
		d.hasChanges = true
		flags, err := d.chooseField(ctx, changeable[n-1], r.Table)
		if err == nil && d.apply(flags) {
			return errChanged
		}
		if errors.Is(err, context.Canceled) {
			return err
		}
	}
}

// storedTime matches the date and the clock of a time, without the zeros at its end.
var storedTime = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)T([\d:]{8}(?:\.\d*[1-9])?)\.?0*Z$`)

var sideTitles = map[string]string{"buy": "first purchase", "sell": "first sale"}

// show prints a row for each field, then one for each unused column, and the notes.
func (d *dialogue) show(r *importing.Review) {
	records := r.Records()
	fields := [][]string{{"field", "from"}}
	for i, record := range records {
		title := "first record"
		for k, cell := range record {
			if i == 0 {
				fields = append(fields, []string{cell.Field, r.Sources[cell.Field]})
			}
			if cell.Field == r.Field(roles.Side) {
				title = cmp.Or(sideTitles[strings.ToLower(cell.Text)], title)
			}
			fields[k+1] = append(fields[k+1], storedTime.ReplaceAllString(cell.Text, "$1 $2 UTC"))
		}
		fields[0] = append(fields[0], title)
	}
	d.printTable(fields)
	unused := [][]string{{"unused column", "values"}}
	for _, c := range r.Columns {
		if !c.IsKept {
			unused = append(unused, []string{c.Name, text.Snip(samples(c), d.columns/2, "…")})
		}
	}
	d.printTable(unused)
	before := "\n"
	for _, note := range r.Notes {
		d.say(before, note)
		before = ""
	}
}

// printTable prints nothing if there is only the header.
func (d *dialogue) printTable(rows [][]string) {
	if len(rows) == 1 {
		return
	}
	var columns []listing.Column
	for _, name := range rows[0] {
		columns = append(columns, listing.Column{Name: name})
	}
	fmt.Fprintln(d.errs)
	w := terminal.New(d.errs, listing.Table, columns, terminal.Options{Width: d.columns})
	var row listing.Row
	_ = writeRows(w, &row, rows[1:], func(cells []string) { // like a note, it cannot fail the import
		for _, cell := range cells {
			row.Text(cell)
		}
	})
}

func samples(c importing.Column) string {
	const shown = 3
	return strings.Join(c.Values[:min(len(c.Values), shown)], " | ")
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
	for _, p := range picks[1:] {
		spec += map[bool]string{false: ":plus=", true: ":minus="}[p.isNegated] + columns[p.index].Name
	}
	switch {
	case part == roles.Symbol:
		return []string{"--symbol", "", "--map", spec + ":text"}, nil
	case spec != field+first.Name: // a conversion has no decimals unless it states them
		spec += ":8"
	}
	return []string{"--map", spec}, nil
}

// chooseSides asks how a column shows the side. spec maps that column.
func (d *dialogue) chooseSides(ctx context.Context, spec string, c importing.Column) ([]string, error) {
	var q importing.Question
	if len(c.Values) == 2 {
		for i, word := range c.Values {
			q.Offer(fmt.Sprintf("%q is a purchase, and %q a sale", word, c.Values[1-i]),
				"--map", fmt.Sprintf("%s:{%s=buy,%s=sell}", spec, word, c.Values[1-i]))
		}
	}
	if c.HasNumbers {
		q.Offer("a negative number is a sale", "--map", spec+":sign")
		q.Offer("a negative number is a purchase", "--map", spec+":cash")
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
