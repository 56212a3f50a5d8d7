package infer

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
)

// A profile is a table with a sample of its rows.
type profile struct {
	request
	table   *table
	filters statedFilters
	changes []statedChange

	rows     []*row  // the sample, without the rows that stated filters exclude
	excluded []*row  // examples of the rows that stated filters or the choice of a section exclude
	section  *column // it names the section that is read; may be nil
	tables   []part  // above the header
}

// errRestart means that the survey must begin again, because the table has gained columns or needs a record of its IDs.
var errRestart = errors.New("the survey must begin again")

// profileOf reads the files of a table.
func profileOf(ctx context.Context, t *table, asked request) (profile, error) {
	const columnsMax = 2000 // the time of some steps grows with the square of the columns
	if len(t.columns) > columnsMax {
		return profile{}, undecided("%s has %d columns, and a mapping is inferred for at most %d: give --preset and --map",
			t.files[0].Name, len(t.columns), columnsMax)
	}
	p := profile{request: asked, table: t}
	if t.keys != nil {
		p.chooseList()
	}
	err := errRestart
	for errors.Is(err, errRestart) {
		p.recall(t.headerID())
		err = p.survey(ctx)
	}
	if err == nil && len(p.rows) == 0 && !p.recalled {
		err = undecided("%s has no rows to infer a mapping from, or --only and --skip keep none", t.files[0].Name)
	}
	return p, err
}

// survey reads all rows of all new files, and fills the sample.
func (pf *profile) survey(ctx context.Context) error {
	pf.rows, pf.excluded, pf.tables = nil, nil, nil
	filters, err := pf.filtersOf(pf.known)
	if err != nil {
		return err
	}
	pf.filters = filters
	if pf.changes, err = pf.statedChanges(); err != nil {
		return err
	}
	s := &sampler{of: pf, seed: maphash.MakeSeed(), seen: map[uint64]bool{}, ids: pf.tradeIDs()}
	for _, c := range pf.table.columns {
		isStated := c == pf.statedColumn(roles.Symbol) || c == pf.statedColumn(roles.Account)
		c.wasConstant = pf.unused.Get(c.memoryName()) != ""
		s.isName = append(s.isName, isStated || symbolRank(c) > 0 || accountName.names(c))
	}
	for i, f := range pf.table.files {
		s.file = i
		if err := s.read(ctx, f, filters); err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	s.start()
	pf.selectSection()
	return nil
}

// selectSection handles a statement in which each row begins with the name of its section, as the header does.
func (pf *profile) selectSection() {
	if len(pf.rows) == 0 || len(pf.table.columns) == 0 {
		return
	}
	first := pf.table.columns[0]
	belongs := func(r *row) bool { return r.cell(first) == first.name }
	if first.title != "" && belongs(pf.rows[0]) && !pf.isSelectedBy(first) {
		pf.section = first
		section := &statedFilter{Values: []string{first.name}, column: first}
		for _, r := range where(pf.rows, func(r *row) bool { return !belongs(r) }) {
			r.filter, pf.excluded = section, append(pf.excluded, r)
		}
		pf.rows = where(pf.rows, belongs)
	}
}

// markSortingColumns sets column.sorts. Sentences, which fill the sample, count only if nothing shorter has the sides.
func (pf *profile) markSortingColumns() {
	hasSide := func(text string) bool { return verdictOf(text).isSide() }
	found := pf.isStated(roles.Side)
	for _, c := range pf.table.columns {
		c.sorts = pf.maySort(c)
		found = found || (c.sorts && slices.ContainsFunc(c.valuesIn(pf.rows), hasSide))
	}
	if found || pf.known.Values.SignedQty {
		return
	}
	for _, c := range pf.table.columns {
		sentences := where(c.valuesIn(pf.rows), func(text string) bool { return strings.Contains(text, " ") })
		if symbolRank(c) == 0 && !otherSide.names(c) && 2*len(where(sentences, hasSide)) > len(pf.rows) {
			c.sorts = true
		}
	}
}

// maySort reports whether the words of a column may tell sides, or trades from other rows.
func (pf *profile) maySort(c *column) bool {
	if c == pf.statedColumn(roles.Side) {
		return !slices.Contains([]string{"sign", "cash"}, pf.statedSideConversion())
	}
	if symbolRank(c) > 0 || otherSide.names(c) {
		return false
	}
	if sideName.names(c) || bothSides.names(c) || kindName.names(c) || statusName.names(c) || voidFlag.names(c) {
		return true
	}
	if pf.namesOrderEvents(c) || (pf.namesEvents(c) && slices.ContainsFunc(c.valuesIn(pf.rows), isDone)) {
		return true
	}
	// Under another name, single letters and free text prove nothing.
	const wordsMax = 64
	texts := c.valuesIn(pf.rows)
	return len(texts) <= wordsMax && slices.ContainsFunc(texts, func(text string) bool {
		return len(text) > 2 && verdictOf(text).isSide()
	})
}

// namesEvents reports whether the words of a column, whatever its name, tell trades from other rows.
func (pf *profile) namesEvents(c *column) bool {
	const wordsMax = 64
	if symbolRank(c) > 0 || accountName.names(c) || ofAccount.names(c) || otherTime.names(c) {
		return false
	}
	texts := where(c.valuesIn(pf.rows), isWord)
	if slices.ContainsFunc(texts, hasFailed) {
		return true
	}
	mixesEvents := len(texts) > 1 && slices.ContainsFunc(texts, isHoldingEvent)
	return len(texts) <= wordsMax && (mixesEvents || slices.ContainsFunc(texts, isDone))
}

// namesOrderEvents reports whether a column of any name has a word such as Placed among the few words of its rows, and
// no known word for a fill.
func (pf *profile) namesOrderEvents(c *column) bool {
	const wordsMax = 12
	texts := c.valuesIn(pf.rows)
	if len(texts) < 2 || len(texts) > wordsMax || symbolRank(c) > 0 || ofAccount.names(c) || otherSide.names(c) {
		return false
	}
	isAnswered := pf.isFullyMapped() || slices.Contains(pf.known.Accept, aboutEvents+"="+c.name)
	return slices.ContainsFunc(texts, isOrderEvent) && !slices.ContainsFunc(texts, isDone) && !isAnswered
}

// isSelectedBy reports whether the user has listed the values of a column that are to be imported.
func (pf *profile) isSelectedBy(c *column) bool {
	selects := func(text string) bool { return pf.table.find(leftOf(text)) == c }
	return c == pf.section || slices.ContainsFunc(pf.known.Only, selects)
}

// columnsNamed returns the columns whose names match one of the patterns.
func (pf *profile) columnsNamed(patterns ...*pattern) []*column {
	return where(pf.table.columns, func(c *column) bool {
		return slices.ContainsFunc(patterns, func(p *pattern) bool { return p.names(c) })
	})
}

func (pf *profile) statedColumn(role string) *column {
	return pf.table.find(columnOf(pf.stated[pf.field(role)]))
}

// termsOf returns the further columns of a sum such as Fee:plus=Tax:minus=Rebate.
func (pf *profile) termsOf(spec string) []*column { return pf.columnsAfter(spec, "plus", "minus") }

// columnsAfter returns the columns that some operators name in the suffixes of a mapping.
func (pf *profile) columnsAfter(spec string, operators ...string) (columns []*column) {
	for part := range strings.SplitSeq(spec, ":") {
		operator, name, _ := strings.Cut(part, "=")
		c := pf.table.find(name) // the import refuses an unknown column
		if c != nil && slices.Contains(operators, operator) {
			columns = append(columns, c)
		}
	}
	return columns
}

// isMapped reports whether a flag, of this import or an earlier one, fills a field from a column.
func (pf *profile) isMapped(c *column) bool {
	names := func(spec string) bool { return columnOf(spec) == c.name }
	return slices.ContainsFunc(slices.Collect(maps.Values(pf.stated)), names)
}

// matchesStream reports whether the table was written for the user's own stream: each column is a field or the time.
func (pf *profile) matchesStream() bool {
	if _, isInferred := pf.member(importing.MemoryField); isInferred || pf.dest.History == nil {
		return false
	}
	others := where(pf.table.columns, func(c *column) bool {
		_, isField := pf.member(c.name)
		return !isField
	})
	return len(others) == 1 && len(pf.table.columns) == 1+len(pf.dest.History.Newest().Schema.Members())
}

// notationOf observes the numbers of some columns.
func (pf *profile) notationOf(columns []*column) (n values.Notation) {
	rows := where(pf.rows, func(r *row) bool { return !r.misfit })
	for _, c := range where(columns, func(c *column) bool { return !anyTime.names(c) }) {
		for _, text := range c.valuesIn(rows) {
			n.Observe(text)
		}
	}
	return n
}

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
