package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/listing"
)

// storedTime matches the date and the clock of a time, without the zeros at its end.
var storedTime = lazyregexp.New(`^(\d{4}-\d\d-\d\d)T([\d:]{8}(?:\.\d*[1-9])?)\.?0*Z$`)

var sideTitles = map[string]string{"buy": "first purchase", "sell": "first sale"}

// show prints a row for each field, for each unused column and for each group of skipped rows, and then the notes.
func (d *dialogue) show(r *importing.Review, trial importing.Trial) {
	fields := [][]string{{"field", "from"}}
	for i, record := range trial.Records {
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
	for _, c := range slices.Concat(r.Columns, r.Lists) {
		if !c.IsKept {
			unused = append(unused, []string{c.Name, text.Snip(samples(c), d.columns/2, "…")})
		}
	}
	d.printTable(unused)
	d.showGroups(trial.Skipped)
	notes := r.Notes
	if r.IsUnconfirmed {
		notes = append(notes, "an earlier import has used this mapping, but nobody has confirmed it")
	}
	if trial.Err != nil {
		notes = append(notes, "the import would fail: "+oneLine(trial.Err))
	}
	before := "\n"
	for _, note := range notes {
		d.say(before, note)
		before = ""
	}
}

// showGroups numbers the groups of rows after the parts of changeMenu, first the skipped ones.
func (d *dialogue) showGroups(skipped []importing.SkippedRows) {
	d.kept = slices.DeleteFunc(d.kept, func(kept importing.SkippedRows) bool {
		return slices.ContainsFunc(skipped, func(rows importing.SkippedRows) bool {
			return rows.Column == kept.Column && rows.Value == kept.Value
		})
	})
	groups := [][]string{{"group of rows", "for example"}}
	for i, rows := range slices.Concat(skipped, d.kept) {
		fate := "skip"
		if i >= len(skipped) {
			fate = "store"
		}
		groups = append(groups, []string{fmt.Sprintf("%d) %s %v", len(changeable)+1+i, fate, rows),
			text.Snip(rows.Sample, d.columns, "…")})
	}
	d.printTable(groups)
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
	if len(c.Values) == 0 {
		return "(empty)"
	}
	return strings.Join(c.Values[:min(len(c.Values), shown)], " | ")
}
