package importer

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/ledger/internal/textio"
)

// A table reads the rows of an input as texts. After a wrong row it can go on
// with the next.
type table interface {
	// columns are the names of the cells, known before the first row.
	columns() []string
	// next returns a row's cells, which are valid until the next call. A
	// *badRow is an error of this row only. io.EOF comes at the end.
	next() ([]string, error)
	// row is the number of the row that next read last, from 1.
	row() int
	// ready reports whether next can return a row without waiting for the input.
	ready() bool
	// text is that row as it is in the input; nil if it is no text.
	text() []byte
}

// A badRow is wrong, but the rows after it can be read.
type badRow struct{ err error }

func (b *badRow) Error() string { return b.err.Error() }

// lines are the lines of an input, as tables read them.
type lines struct{ *textio.Lines }

// newLines refuses what isn't text.
func newLines(r io.Reader) (lines, error) {
	l := lines{textio.NewLines(r)}
	_, err := l.First()
	if err == io.EOF {
		err = errors.New("it is empty")
	}
	return l, err
}

func (l lines) row() int     { return l.Number() }
func (l lines) ready() bool  { return l.Ready() }
func (l lines) text() []byte { return []byte(l.Text()) }

// next returns the next line, valid until the call after.
func (l lines) next() (string, error) {
	line, err := l.Next()
	if errors.Is(err, textio.ErrTooLong) {
		err = fmt.Errorf("line %d is %w", l.Number(), err)
	}
	return line, err
}

// A csvTable reads lines of cells.
type csvTable struct {
	lines
	comma string
	names []string
	least int      // cells that a row must have; the last columns may be missing
	first []string // the first row, where it was read to find out whether it is a header
	hint  string   // what else may be between its cells, by the first line
	cells []string
}

// newCSV reads far enough to know the columns. Without names the first line is
// a header; with names it is one if it has one of them.
func newCSV(r io.Reader, f Format) (*csvTable, error) {
	in, err := newLines(r)
	if err != nil {
		return nil, err
	}
	if in.ReturnsOnly() {
		return nil, errors.New("its lines end with CR alone: convert it, as tr '\\r' '\\n' does")
	}
	t := &csvTable{lines: in, comma: f.comma()}
	if err := t.lines.Skip(f.Skip); err != nil {
		return nil, err
	}
	line, err := t.lines.next()
	if err == io.EOF {
		return nil, fmt.Errorf("nothing comes after the %d lines that --skip-lines passes over", f.Skip)
	}
	if err != nil {
		return nil, err
	}
	t.hint = delimiterHint(line, t.comma)
	cells, err := textio.SplitCSV(nil, line, t.comma)
	if err != nil {
		return nil, fmt.Errorf("line %d: %w", t.row(), err)
	}
	if isHeader(cells, f.Columns) {
		t.names, _ = canonical(cells, f.Columns)
		t.least = len(t.names)
		return t, nil
	}
	t.names, t.least = firstNames(f.Columns), len(f.Columns)-f.Optional
	t.first = slices.Clone(cells)
	return t, nil
}

func (t *csvTable) columns() []string { return t.names }

func (t *csvTable) next() ([]string, error) {
	if t.first != nil {
		t.cells, t.first = append(t.cells[:0], t.first...), nil
	} else {
		line, err := t.lines.next()
		if err != nil {
			return nil, err
		}
		if t.cells, err = textio.SplitCSV(t.cells[:0], line, t.comma); err != nil {
			return nil, &badRow{err}
		}
	}
	n := len(t.cells)
	if n < t.least || n > len(t.names) {
		return nil, &badRow{fmt.Errorf("%d cells, where there should be %s%s", n,
			between(t.least, len(t.names)), delimiterHint(t.Text(), t.comma))}
	}
	for len(t.cells) < len(t.names) {
		t.cells = append(t.cells, "")
	}
	return t.cells, nil
}

// delimiterHint names the flag for a line that has more of another sign than of comma, and
// is "" for others. It is added to errors: such a line may be right.
func delimiterHint(line, comma string) string {
	other, most := "", strings.Count(line, comma)
	for _, sign := range []string{",", ";", "\t", "|"} {
		if n := strings.Count(line, sign); n > most {
			other, most = sign, n
		}
	}
	if other == "" {
		return ""
	}
	return fmt.Sprintf("; are its cells separated by %q? then give --delimiter '%s'", other,
		strings.ReplaceAll(other, "\t", `\t`))
}

func between(a, b int) string {
	if a == b {
		return fmt.Sprint(a)
	}
	return fmt.Sprintf("%d to %d", a, b)
}

// firstNames are the names that a preset gives to columns, each before its aliases.
func firstNames(columns []string) []string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i], _, _ = strings.Cut(c, "|")
	}
	return names
}

// isHeader reports whether cells name columns: most of them do.
func isHeader(cells, columns []string) bool {
	_, known := canonical(cells, columns)
	return len(columns) == 0 || known*2 > len(cells)
}

// canonical replaces the aliases in a header by the names that a preset uses,
// and counts the names that it knows.
func canonical(cells, columns []string) (names []string, known int) {
	names = make([]string, len(cells))
	for i, cell := range cells {
		names[i] = strings.Clone(cell) // it outlives its line
		for _, c := range columns {
			aliases := strings.Split(c, "|")
			if slices.ContainsFunc(aliases, func(a string) bool { return plainHead(a) == plainHead(cell) }) {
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
	return strings.ToLower(strings.Map(func(r rune) rune {
		if r == '_' || r == ' ' || r == '.' || r == '-' {
			return -1
		}
		return r
	}, s))
}

// A jsonTable reads JSON values, of which it takes what is wanted. One value may have
// several rows.
type jsonTable struct {
	*textio.Documents
	names   []string
	pick    *textio.Selector
	cells   []string
	pending bool // the value at hand may have more rows
}

func newJSON(r io.Reader, wanted []string) (*jsonTable, error) {
	in, err := newLines(r)
	if err != nil {
		return nil, err
	}
	t := &jsonTable{names: wanted, cells: make([]string, len(wanted))}
	if t.pick, err = textio.NewSelector(wanted); err != nil {
		return nil, err
	}
	t.Documents = textio.NewDocuments(in.Lines, t.pick.Lists())
	return t, nil
}

func (t *jsonTable) columns() []string { return t.names }
func (t *jsonTable) row() int          { return t.Number() }
func (t *jsonTable) ready() bool       { return t.pending || t.Ready() }
func (t *jsonTable) text() []byte      { return []byte(t.Text()) }

func (t *jsonTable) next() ([]string, error) {
	for {
		if t.pending {
			ok, err := t.pick.Next(t.cells)
			if err != nil {
				return nil, &badRow{err}
			}
			if ok {
				return t.cells, nil
			}
			t.pending = false
		}
		value, err := t.Next()
		if err != nil {
			return nil, err
		}
		if err := t.pick.Select(value); err != nil {
			return nil, &badRow{err}
		}
		t.pending = true
	}
}
