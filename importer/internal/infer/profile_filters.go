package infer

import (
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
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

// filtersOf returns each --skip before any --only, so that the latter sees only the values that are new.
func (pf *profile) filtersOf(s source.Settings) (filters statedFilters, _ error) {
	for i, text := range slices.Concat(s.Skip, s.Only) {
		f, err := source.ParseFilter(text, i < len(s.Skip))
		if err != nil {
			return nil, err
		}
		c := pf.table.find(f.Column)
		if c == nil {
			return nil, undecided("%s has no column %q for --only or --skip; it has %s", pf.table.files[0].Name,
				f.Column, listed(namesOf(pf.table.columns)))
		}
		given := pf.given.Only
		if f.Not {
			given = pf.given.Skip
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

func fitsFilter(value string) bool { return !strings.ContainsAny(value, ",\n\t") }

// A statedChange is a given or remembered --change.
type statedChange struct {
	source.Change
	column *column
}

func (pf *profile) statedChanges() (changes []statedChange, _ error) {
	for _, text := range pf.known.Change {
		change, err := source.ParseChange(text)
		if err != nil {
			return nil, err
		}
		c := pf.table.find(change.Column)
		if c == nil {
			return nil, undecided("%s has no column %q for --change; it has %s", pf.table.files[0].Name, change.Column,
				listed(namesOf(pf.table.columns)))
		}
		changes = append(changes, statedChange{change, c})
	}
	return changes, nil
}

// names is for the survey, which does not know the column of the quantity yet.
func (c statedChange) names(r *row) bool { return !r.misfit && c.Matches(r.cell(c.column), "1") }
