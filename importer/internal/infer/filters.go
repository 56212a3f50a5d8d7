package infer

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
)

// A statedFilter is a given or remembered --only or --skip.
type statedFilter struct {
	source.Filter
	column   *column
	isGiven  bool
	excluded []string // by an --only
}

type statedFilters []*statedFilter

// statedFilters returns each --skip before any --only, so that the latter sees only the values that are new.
func (in *inference) statedFilters() (filters statedFilters, _ error) {
	for i, text := range slices.Concat(in.Settings.Skip, in.Settings.Only) {
		f, err := source.ParseFilter(text, i < len(in.Settings.Skip))
		if err != nil {
			return nil, err
		}
		c := in.table.find(f.Column)
		if c == nil {
			return nil, undecided("%s has no column %q for --only or --skip; it has %s", in.table.files[0].Name,
				f.Column, listed(namesOf(in.table.columns)))
		}
		given := in.given.Only
		if f.Not {
			given = in.given.Skip
		}
		filters = append(filters, &statedFilter{Filter: f, column: c, isGiven: slices.Contains(given, text)})
	}
	return filters, nil
}

// isSection reports whether the filter selects the section of a statement whose name begins each of its rows.
func (f *statedFilter) isSection() bool {
	return f.column.index == 0 && !f.Not && slices.Contains(f.Values, f.column.name)
}

// excluding returns the first filter that excludes a row, or nil.
func (filters statedFilters) excluding(r *row, changes []statedChange) *statedFilter {
	const valuesMax = 100
	for _, f := range filters {
		if f.column.index >= len(r.cells) {
			continue
		}
		value := textio.Comparable(r.cell(f.column))
		if slices.Contains(f.Values, value) != f.Not {
			continue
		}
		if slices.ContainsFunc(changes, func(c statedChange) bool { return c.column == f.column && c.names(r) }) {
			continue
		}
		if !f.Not && !r.misfit && len(f.excluded) < valuesMax && !slices.Contains(f.excluded, value) {
			f.excluded = append(f.excluded, strings.Clone(value))
		}
		return f
	}
	return nil
}

// reviewExcluded keeps a remembered --only from dropping a kind of row that its author has never seen.
func (in *inference) reviewExcluded(filters statedFilters) {
	for _, f := range filters {
		others := where(f.excluded, func(value string) bool { return verdictOf(value) != noTrade })
		if len(others) == 0 {
			continue
		}
		if !f.isGiven {
			in.ask(fmt.Sprintf("earlier imports took only the rows with %s in %q, and this file also has %s: list all "+
				"values to import", listed(f.Values), f.Column, listed(others)), "--only", f.Column+"=VALUES")
		}
		others = where(others, fitsFilter)
		if len(others) > 0 {
			in.decisions.Skip = append(in.decisions.Skip, f.Column+"="+strings.Join(others, ","))
		}
	}
}

// keepRows returns the ways to store a group of skipped rows. The caller removes the value from a given --skip.
func (in *inference) keepRows(rows importing.SkippedRows) *importing.Question {
	q := &importing.Question{}
	c, value := in.table.find(rows.Column), textio.Comparable(rows.Value)
	if c == nil || !fitsFilter(value) {
		return q
	}
	excluding := where(in.filters, func(f *statedFilter) bool {
		return f.column == c && slices.Contains(f.Values, value) == f.Not
	})
	wanted := append(c.valuesIn(in.records), value)
	if c.hasGapsIn(in.records) {
		wanted = append(wanted, "")
	}
	for _, f := range where(in.filters, func(f *statedFilter) bool { return f.column == c && !f.Not }) {
		wanted = append(wanted, f.Values...)
	}
	slices.Sort(wanted)
	var flags []string
	isGivenSkip := len(excluding) == 1 && excluding[0].Not && excluding[0].isGiven
	if !isGivenSkip && (len(excluding) > 0 || c != in.side) {
		flags = []string{"--only", c.name + "=" + strings.Join(slices.Compact(wanted), ",")}
	}
	lacksSide := c == in.side && !in.sideWords[rows.Value].isSide() && !verdictOf(value).isSide()
	switch {
	case lacksSide && !isGivenSkip && value != "":
		in.offerSides(q, value, flags...)
	case isGivenSkip, len(excluding) > 0, c.sorts && !lacksSide:
		q.Offer("store them", flags...)
	}
	return q
}

func fitsFilter(value string) bool { return !strings.ContainsAny(value, ",\n\t") }

// isSelectedBy reports whether the user has listed the values of a column that are to be imported.
func (in *inference) isSelectedBy(c *column) bool {
	return slices.ContainsFunc(in.Settings.Only, func(text string) bool { return in.table.find(leftOf(text)) == c })
}

// selectSection handles a statement in which each row begins with the name of its section, as the header does.
func (in *inference) selectSection() {
	if len(in.rows) == 0 || len(in.table.columns) == 0 {
		return
	}
	first := in.table.columns[0]
	belongs := func(r *row) bool { return r.cell(first) == first.name }
	if first.title != "" && belongs(in.rows[0]) && !in.isSelectedBy(first) {
		in.Settings.Only = append(in.Settings.Only, first.name+"="+first.name)
		section := &statedFilter{Values: []string{first.name}, column: first}
		for _, r := range where(in.rows, func(r *row) bool { return !belongs(r) }) {
			r.filter, in.excluded = section, append(in.excluded, r)
		}
		in.rows = where(in.rows, belongs)
	}
}

// leaveOut adds a --skip for each unwanted row, with a value that no wanted row has. It takes that from the first of
// the columns that are reasons to leave the row out, since any other value may be that of a trade in the next file.
func (in *inference) leaveOut(unwanted, wanted []*row, reasons func(*row) []*column) {
	if len(in.table.columns) == 0 { // as in JSON with only nulls
		return
	}
	first := in.table.columns[0]
	needed := map[*column]map[string]bool{}
	isNeeded := func(c *column, value string) bool {
		if needed[c] == nil {
			needed[c] = map[string]bool{}
			for _, r := range where(wanted, func(r *row) bool { return c.index < len(r.cells) }) {
				needed[c][r.cell(c)] = true
			}
		}
		return needed[c][value]
	}
	skipped := map[*column][]string{}
	for _, r := range unwanted {
		columns := where(reasons(r), func(c *column) bool { return c != nil })
		withFirst := append(slices.Clone(columns), first)
		i := slices.IndexFunc(withFirst, func(c *column) bool {
			value := r.cell(c)
			if c.index >= len(r.cells) && !source.IsFootnote(r.cells) {
				return false
			}
			// The sample proves nothing about other values: see sampler.
			isNoAmount := isNothing(value) && slices.Contains(columns, c)
			isDecoration := r.misfit || otherWord.hasWord(value)
			isLabel := c == first && value != "" && !isFigure(value) && isDecoration
			isReason := c.sorts && slices.Contains(columns, c)
			isProven := isReason || isNoAmount || isLabel
			return isProven && fitsFilter(value) && !isNeeded(c, value)
		})
		if i < 0 && !r.misfit { // the import reports a misfit itself
			in.ask(fmt.Sprintf("line %d is no trade, but no single value tells it from the trades", r.line),
				"--skip", "COLUMN=VALUE")
			return
		}
		if i >= 0 {
			skipped[withFirst[i]] = append(skipped[withFirst[i]], textio.Comparable(r.cell(withFirst[i])))
		}
	}
	for _, c := range in.table.columns {
		if values := skipped[c]; len(values) > 0 {
			slices.Sort(values)
			in.Settings.Skip = append(in.Settings.Skip, c.name+"="+strings.Join(slices.Compact(values), ","))
		}
	}
}
