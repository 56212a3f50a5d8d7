package infer

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/textio"
)

// A table is one or more files with the same columns.
type table struct {
	files   []*source.File
	columns []*column
	open    func(*source.File) (*source.Cells, error)

	keys       *jsonKeys // nil unless it is JSON
	lists      []string  // the paths of JSON that cannot be columns
	semicolons bool      // its delimiter suggests a country in which points group digits

	hasOtherEncoding bool // its header is not valid UTF-8
	hasUnsortedIDs   bool // so only a record of the trades' IDs shows a repeated one
}

type column struct {
	index int
	name  string // as a flag spells it
	plain string // name, without the number that tells equal headers apart
	title string // the part of the name that has a meaning; "" if the header is empty
	key   string // the title's letters and digits, in lower case
	words string // the title's words, with underscores between them

	sorts       bool // its words tell kinds of rows apart, so the sample has each of them
	wasConstant bool // and unused in earlier files, so the sample has each of its values

	terms []*column // whose cells follow its own, as the expiry follows the root of a symbol
}

// A row belongs to the sample.
type row struct {
	cells      []string
	file, line int
	misfit     bool // its cells do not match the header
	isSummary  bool // it is a misfit in a table that has no times
	firstLine  int  // of an earlier row of its kind with its trade's ID, if the sample may lack that row

	change source.Direction // "" unless a --change names the row
	filter *statedFilter    // that excludes the row; may be nil
}

func newTable(f *source.File, names []string) *table {
	t := &table{files: []*source.File{f}}
	for _, name := range names {
		t.hasOtherEncoding = t.hasOtherEncoding || !utf8.ValidString(name)
		title := strings.Join(strings.Fields(textio.Comparable(name)), " ")
		t.addColumn(title, title)
	}
	counts := map[string]int{}
	for _, c := range t.columns {
		counts[c.plain]++
	}
	for _, c := range where(t.columns, func(c *column) bool { return c.plain == "" || counts[c.plain] > 1 }) {
		c.name += fmt.Sprint("#", c.index+1)
	}
	return t
}

func (t *table) addColumn(name, title string) {
	c := titled(title)
	c.index, c.name, c.plain = len(t.columns), name, name
	t.columns = append(t.columns, c)
}

// join adds the file of another table, if that has the same columns. Both may be nil.
func (t *table) join(other *table) bool {
	if t == nil || other == nil {
		return t == other
	}
	t.files = append(t.files, other.files...)
	return t.keys != nil || slices.Equal(namesOf(t.columns), namesOf(other.columns))
}

// find returns the column that a flag names, or nil.
func (t *table) find(name string) *column {
	i, _ := textio.FindColumn(namesOf(t.columns), name) // the import refuses a name that fits two
	if i < 0 || name == "" {
		return nil
	}
	return t.columns[i]
}

// isListing reports whether Ledger has printed the table.
func (t *table) isListing() bool {
	return len(t.columns) > 0 && codetext.IsListing(t.columns[0].name) && t.find("ts") != nil
}

// headerID ignores the order of the columns, since a mapping names them.
func (t *table) headerID() string {
	var names []string
	for _, c := range t.columns {
		if c.title != "" {
			names = append(names, textio.FoldName(c.plain))
		}
	}
	slices.Sort(names)
	return digest(strings.Join(names, "\n"))
}

func namesOf(columns []*column) (names []string) {
	for _, c := range columns {
		names = append(names, c.name)
	}
	return names
}

func (c *column) memoryName() string { return textio.FoldName(c.name) }

// isUnknown reports whether a name says nothing about the numbers of its column.
func (c *column) isUnknown() bool {
	isKnown := anyPrice.names(c) || anyQuantity.names(c) || money.names(c) || exchangeRate.names(c)
	return !isKnown && !otherQuantity.names(c) && !otherPrice.names(c) && roles.Of(c.title) == ""
}

// cell returns "" if there is no such column, or the row ends before it.
func (r *row) cell(c *column) string {
	if c == nil || c.index >= len(r.cells) {
		return ""
	}
	text := r.cells[c.index]
	for _, term := range c.terms {
		text = source.JoinText(text, r.cell(term))
	}
	return text
}

// valuesIn returns the different values of a column that are not empty, in the order of the rows.
func (c *column) valuesIn(rows []*row) (texts []string) {
	seen := map[string]bool{"": true}
	for _, r := range rows {
		if text := r.cell(c); !seen[text] {
			seen[text] = true
			texts = append(texts, text)
		}
	}
	return texts
}

func (c *column) hasGapsIn(rows []*row) bool {
	return slices.ContainsFunc(rows, func(r *row) bool { return r.cell(c) == "" })
}

// variesWithin returns a value of the column group for which a property of the rows differs, or "". An empty property
// does not count.
func variesWithin(rows []*row, group *column, property func(*row) string) string {
	first := map[string]string{}
	for _, r := range rows {
		name, own := r.cell(group), property(r)
		if own == "" || name == "" {
			continue
		}
		if first[name] != "" && first[name] != own {
			return name
		}
		first[name] = own
	}
	return ""
}

func (c *column) in(r *row) string { return r.cell(c) }
