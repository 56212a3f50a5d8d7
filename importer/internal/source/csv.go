package source

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/ledger/internal/text/textio"
	"example.com/ledger/schema"
)

// A csvTable reads the rows of CSV.
type csvTable struct {
	*textio.CSV
	format  Format
	needed  []string      // the columns that a header must have; the time is first
	pipe    bool          // a missing header must show without waiting for more rows
	decoded []boundFilter // those that compare with more than ASCII
	names   []string
	folded  []string // fields whose column has their name in another letter case, or with blanks

	sheet bool   // the text is that of a sheetText
	marks []byte // of the cells of its current row
}

// newCSV reads far enough to know the columns.
func newCSV(r io.Reader, p Preset, s *schema.Schema, from *File) (*csvTable, error) {
	in, err := newLines(r)
	if err != nil {
		return nil, err
	}
	f := p.Format
	t := &csvTable{format: f, pipe: from.Once, needed: neededColumns(p, s), names: firstNames(f.Columns)}
	for _, folder := range from.folders {
		if i, _ := textio.FindColumn(t.needed, folder.Key); i > 0 { // the time stays, to find the header by
			name := t.needed[i]
			t.needed = slices.DeleteFunc(t.needed, func(needed string) bool { return needed == name })
		}
	}
	_, t.sheet = r.(*sheetText)
	o := t.options()
	if len(p.Filters) > 0 {
		o.Unwanted = func(header, cells []string) bool {
			if len(f.Columns) > 0 {
				header = t.names
			}
			return unwanted(p.Filters, header, cells)
		}
	}
	t.CSV = textio.NewCSV(in, o)
	header, found, err := t.ReadHeader()
	switch {
	case err == io.EOF && f.Skip > 0:
		return nil, fmt.Errorf("no data after the %d lines that --skip-lines skips", f.Skip)
	case err == io.EOF:
		return nil, errNoRows
	case err != nil:
		return nil, t.atLine(err)
	case header != nil:
		t.names, _ = canonical(header, f.Columns)
	}
	if !found {
		return nil, t.WithSearchLimit(t.noHeader())
	}
	return t, t.foldFields(p, s)
}

func (t *csvTable) options() textio.CSVOptions {
	f := t.format
	o := textio.CSVOptions{Delimiter: f.Comma, Skip: f.Skip, NoEscape: f.NoEscape, Match: t.match,
		Least: len(f.Columns) - f.Optional, Width: len(f.Columns), Time: t.timeIn(t.names)}
	if t.sheet {
		o.Delimiter, o.NoEscape, o.Grid = ",", true, true
	}
	return o
}

// neededColumns returns the columns that the rules and filters read, the time first.
func neededColumns(p Preset, s *schema.Schema) (names []string) {
	for _, r := range p.Rules {
		if r.To == "ts" {
			names = slices.Insert(names, 0, r.From, r.As.other)
		} else if _, ok := s.Member(r.To); ok {
			names = append(names, r.From, r.As.other)
		}
	}
	for _, f := range p.Filters {
		names = append(names, f.Column)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

func (t *csvTable) timeIn(names []string) int {
	if len(t.needed) == 0 {
		return 0
	}
	i, _ := textio.FindColumn(names, t.needed[0])
	return max(i, 0)
}

// match takes a row as the header if it has all needed columns or, where the format lists the columns, if
// most of its cells name one.
func (t *csvTable) match(cells []string) (m textio.Match) {
	if len(t.format.Columns) > 0 {
		names, known := canonical(cells, t.format.Columns)
		for len(names) > 0 && names[len(names)-1] == "" {
			names = names[:len(names)-1]
		}
		n := min(len(names), len(t.format.Columns))
		return textio.Match{Header: known*2 > len(names) && (known > 1 || len(t.format.Columns) == 1),
			Known: known, Time: t.timeIn(names), InOrder: slices.Equal(names, firstNames(t.format.Columns)[:n])}
	}
	for _, name := range t.needed {
		if i, _ := textio.FindColumn(cells, name); i >= 0 {
			m.Known++
		}
	}
	if m.Header = m.Known == len(t.needed) && m.Known > 0; m.Header {
		m.Time = t.timeIn(cells)
	}
	m.Stop = len(t.needed) == 0 || t.pipe && textio.Numeric(cells)
	return m
}

// noHeader explains why the row that is most like a header is none.
func (t *csvTable) noHeader() error {
	b := binder{columns: t.names, used: map[int]bool{}}
	for _, name := range t.needed {
		if _, err := b.column(name); err != nil && len(t.names) == 1 && !t.sheet {
			return fmt.Errorf("%w; set it with --delimiter", err)
		} else if err != nil {
			return err
		}
	}
	if len(t.needed) == 0 {
		return errors.New("no column is mapped to ts: name the time column with --time-column")
	}
	return t.atLine(errors.New("the header has a misplaced quote"))
}

// foldFields renames the columns that fill a field of the same name to that name exactly.
func (t *csvTable) foldFields(p Preset, s *schema.Schema) error {
	free := slices.Clone(t.names)
	for i, name := range free {
		if _, field := s.Member(p.versions.Current(name)); field || slices.Contains(t.needed, name) {
			free[i] = ""
		}
	}
	for _, f := range s.Members() {
		names := p.versions.names(f.Name)
		if !p.same(f.Name) || slices.ContainsFunc(names, func(name string) bool { return slices.Contains(t.names, name) }) {
			continue
		}
		for _, name := range names {
			i, err := textio.FindColumn(free, name)
			if err != nil {
				return fmt.Errorf("%w, as in --map %s=COLUMN", err, f.Name)
			}
			if i >= 0 {
				t.names[i], t.folded = name, append(t.folded, name)
			}
		}
	}
	return nil
}

// bound tells the table what the rules and filters read.
func (t *csvTable) bound(bindings []binding, filters []boundFilter) {
	last := len(t.names) - 1
	for last > 0 && t.names[last] == "" {
		last--
	}
	requiresLast := func(b binding) bool { return b.from == last && !b.empty && b.id == nil }
	t.LastRequired = slices.ContainsFunc(bindings, requiresLast)
	for _, f := range filters {
		if values := strings.Join(f.values, ""); utf8.RuneCountInString(values) < len(values) {
			t.decoded = append(t.decoded, f)
		}
	}
}

// unwanted reports whether the filters exclude a row of another width. A row that has a value of --only in
// any cell may be a damaged record, and is not excluded by that filter.
func unwanted(filters []Filter, header, cells []string) bool {
	return slices.ContainsFunc(filters, func(f Filter) bool {
		listed := func(cell string) bool {
			return slices.Contains(f.Values, cell) || slices.Contains(f.Values, textio.Comparable(cell))
		}
		i, _ := textio.FindColumn(header, f.Column)
		if i >= len(cells) {
			return f.Not && listed("") && IsFootnote(cells)
		}
		if i < 0 {
			return false
		}
		if f.Not {
			return listed(cells[i])
		}
		return !slices.ContainsFunc(cells, listed)
	})
}

func (t *csvTable) columns() []string { return t.names }
func (t *csvTable) row() int          { return t.Line() }
func (t *csvTable) ready() bool       { return t.Ready() }

func (t *csvTable) text() []byte {
	if t.sheet {
		return slices.DeleteFunc([]byte(t.Text()), isMark)
	}
	return []byte(t.Text())
}

// place is what row counts.
func (t *csvTable) place() string {
	if t.sheet {
		return "row"
	}
	return "line"
}

func (t *csvTable) next() ([]string, error) {
	cells, err := t.Next()
	if err == nil {
		if t.sheet {
			t.unmark(cells)
		}
		for _, f := range t.decoded {
			if cell := textio.Comparable(cells[f.column]); slices.Contains(f.values, cell) {
				cells[f.column] = cell // as the user typed it
			}
		}
		return cells, nil
	}
	if bad, ok := errors.AsType[*textio.RowError](err); ok {
		return nil, &badRow{bad.Err}
	}
	return nil, t.atLine(err)
}

// atLine adds the line to an error after which no row can be read.
func (t *csvTable) atLine(err error) error {
	switch {
	case err == io.EOF, t.ReadFailed(err):
		return err
	case errors.Is(err, textio.ErrTooLong):
		return fmt.Errorf("%s %d is %w", t.place(), t.Line(), err)
	}
	return fmt.Errorf("%s %d: %w", t.place(), t.Line(), err)
}

// notes returns what the user should know about the form of the input.
func (t *csvTable) notes() (notes []string) {
	if n := t.Titles(); n > 0 {
		notes = append(notes, fmt.Sprintf("rows skipped above the header: %d", n))
	}
	if n, first := t.Spanning(); n > 0 {
		notes = append(notes, fmt.Sprintf("rows with a line break in quotes: %d, the first on line %d", n, first))
	}
	return notes
}

// firstNames are the names that a preset gives to columns, each before its aliases.
func firstNames(columns []string) []string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i], _, _ = strings.Cut(c, "|")
	}
	return names
}

// canonical replaces the aliases in a header by the names that a preset uses,
// and counts the names that it knows.
func canonical(cells, columns []string) (names []string, known int) {
	names = make([]string, len(cells))
	for i, cell := range cells {
		names[i] = strings.Clone(cell) // it outlives its line
		if len(columns) == 0 {
			continue
		}
		plain := plainHead(cell)
		for _, c := range columns {
			aliases := strings.Split(c, "|")
			if slices.ContainsFunc(aliases, func(a string) bool { return plainHead(a) == plain }) {
				names[i] = aliases[0]
				known++
				break
			}
		}
	}
	return names, known
}

// plainHead is a header's name without what venues change about it.
func plainHead(s string) string {
	return textio.FoldName(strings.Map(func(r rune) rune {
		if r == '_' || r == ' ' || r == '.' || r == '-' {
			return -1
		}
		return r
	}, s))
}

// vetSections makes the reader refuse the rows of another table, unless a filter excludes them.
func (r *Reader) vetSections(t *csvTable) {
	others := r.vet
	r.vet = func(cells []string, wanted bool) *RowError {
		if header := t.ForeignHeader(); header > 0 && wanted {
			return &RowError{Err: fmt.Errorf("the header on %s %d begins another table, which lacks a mapped column; "+
				"split the input there, or set its rows aside with --rejects", t.place(), header)}
		}
		if others == nil {
			return nil
		}
		return others(cells, wanted)
	}
}
