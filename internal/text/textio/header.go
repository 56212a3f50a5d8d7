package textio

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	"example.com/ledger/internal/base/lazyregexp"
)

// Limits of CSV input.
const (
	ColumnsMax = 16384 // in a header
	TitlesMax  = 10000 // rows above the header

	titleBytesMax = 4 << 20
)

// ErrDelimiter means that two delimiters fit the input.
var ErrDelimiter = errors.New("the delimiter is ambiguous")

// CSVOptions describe the rows that a caller expects.
type CSVOptions struct {
	Delimiter string // "" detects a comma, semicolon, tab or bar
	Skip      int    // lines to skip before anything else
	NoEscape  bool   // keep the apostrophe before a string that a spreadsheet would evaluate
	// Grid means that the rows are those of a sheet, in which no cell can have moved. A row ends at its last value, and
	// cells to the right of the header belong to no column.
	Grid bool
	// Match judges whether cells are the header.
	Match func(cells []string) Match
	// Width, if not 0, makes the header optional. Rows without one have Least to Width cells, and their
	// time in the cell Time.
	Least, Width, Time int
	// Unwanted, if not nil, reports whether a row of another width, or with a misplaced quote, belongs to another
	// section of a statement. It also allows a later header to change the order of the columns.
	Unwanted func(header, cells []string) bool
}

// A Match says how well a row fits as the header.
type Match struct {
	Header bool // it is the header
	Known  int  // how many of its cells are expected names
	Time   int  // the cell that names the time, in a header
	Stop   bool // if it is not the header, no header follows
	// InOrder means that the header names the columns in the order that rows without a header have.
	InOrder bool
}

// ParseDelimiter checks a delimiter as a user writes it, with \t for a tab.
func ParseDelimiter(text string) (string, error) {
	delimiter := strings.ReplaceAll(text, `\t`, "\t")
	if delimiter == "" || strings.ContainsAny(delimiter, "\"\r\n ") {
		return "", fmt.Errorf("%.40q can't be between cells", text)
	}
	return delimiter, nil
}

var sepLine = lazyregexp.New(`^"?(?i:sep)=([^" ])"?[,;\t ]*$`)

// declaredDelimiter returns the delimiter of Excel's line "sep=;", or "".
func declaredDelimiter(line string) string {
	if len(line) < 5 || line[3] != '=' && line[4] != '=' {
		return ""
	}
	if m := sepLine.FindStringSubmatch(line); m != nil {
		return strings.Clone(m[1])
	}
	return ""
}

// A reading is a row as one delimiter splits it.
type reading struct {
	Match
	row       row
	delimiter string
	cells     []string
}

// Titles returns the number of rows that ReadHeader skipped above the header.
func (c *CSV) Titles() int { return len(c.titles) }

// Title returns the cells and the line of one of those rows.
func (c *CSV) Title(i int) (cells []string, line int) {
	cells, _, _ = split(nil, c.titles[i].text, c.delimiters[0], false) // a title may have misplaced quotes
	return cells, c.titles[i].line
}

// Detected returns the delimiter that ReadHeader has found, or "" if it was given.
func (c *CSV) Detected() string {
	if c.o.Delimiter != "" {
		return ""
	}
	return c.delimiters[0]
}

// ReadHeader finds the delimiter and returns the header, or nil if an optional one is missing. If no row is
// the required header, it returns the most similar one and found is false. Input without rows is io.EOF.
func (c *CSV) ReadHeader() (header []string, found bool, err error) {
	if c.delimiters = []string{",", ";", "\t", "|"}; c.o.Delimiter != "" {
		c.delimiters = []string{c.o.Delimiter}
	}
	if err := c.in.Skip(c.o.Skip); err != nil {
		return nil, false, err
	}
	var best reading
	for size := 0; ; size += len(c.held[len(c.held)-1].text) {
		if len(c.held) > TitlesMax || size > titleBytesMax {
			c.gaveUp = true
			break
		}
		if err := c.holdRow(); err == io.EOF && len(c.held) > 0 {
			break
		} else if err != nil {
			return nil, false, err
		}
		r, fits, err := c.interpret()
		switch {
		case err != nil:
			return nil, false, err
		case r.Header:
			return r.cells, true, c.useHeader(r)
		case fits:
			c.useDefaults(r.delimiter)
			return nil, true, nil
		case best.cells == nil || r.Known > best.Known:
			best = r
		}
		if r.Stop {
			break
		}
	}
	if c.row = best.row; c.o.Width > 0 { // the rows are wrong, and Next says how
		c.useDefaults(best.delimiter)
		return nil, true, nil
	}
	return best.cells, false, nil
}

// WithSearchLimit adds to the error for a missing header that ReadHeader stopped at its limit, if it did.
func (c *CSV) WithSearchLimit(err error) error {
	if !c.gaveUp {
		return err
	}
	return fmt.Errorf("%w (the limit above a header is %d rows or %d MiB; import --skip-lines skips more)",
		err, TitlesMax, titleBytesMax>>20)
}

// holdRow adds the next row that is not empty to c.held. It obeys a first line such as "sep=;".
func (c *CSV) holdRow() error {
	for {
		if err := c.readRow(true); err != nil {
			return err
		}
		if d := declaredDelimiter(c.row.text); d != "" && len(c.held) == 0 {
			if c.o.Delimiter == "" {
				c.delimiters = []string{d}
			}
		} else if c.hasContent() {
			c.row.text = strings.Clone(c.row.text)
			c.held = append(c.held, c.row)
			return nil
		}
	}
}

// hasContent reports whether the current row has more than blanks, quotes and delimiters.
func (c *CSV) hasContent() bool {
	return strings.ContainsFunc(c.row.text, func(r rune) bool {
		isDelimiter := slices.ContainsFunc(c.delimiters, func(d string) bool { return strings.ContainsRune(d, r) })
		return !isDelimiter && r != ' ' && r != '\t' && r != '"'
	})
}

// interpret splits the current row with each candidate, and returns the best reading. fits means that it
// is a row of input without a header.
func (c *CSV) interpret() (best reading, fits bool, err error) {
	var headers, rows []reading
	for _, d := range c.delimiters {
		cells := make([]string, 0, min(strings.Count(c.row.text, d), ColumnsMax)+1)
		cells, open, err := split(cells, c.row.text, d, false)
		r := reading{row: c.row, delimiter: d, cells: cells}
		if len(cells) > ColumnsMax {
			return best, false, fmt.Errorf("more than %d columns, the limit for CSV", ColumnsMax)
		}
		if err == nil && !open {
			r.Match = c.o.Match(cells)
		}
		if c.o.Grid && len(cells) < c.o.Least && Numeric(cells) {
			cells = resized(cells, c.o.Least)
		}
		switch {
		case r.Header:
			headers = append(headers, r)
		case c.o.Width > 0 && len(cells) >= max(c.o.Least, c.o.Time+1) && filled(cells) <= c.o.Width &&
			hasDigit(cells[c.o.Time]):
			rows = append(rows, r)
		}
		if best.delimiter == "" || r.Known > best.Known || r.Known == best.Known && len(cells) > len(best.cells) {
			best = r
		}
	}
	fitting := headers
	if headers == nil {
		fitting = c.withPlainTime(rows)
	}
	if len(fitting) == 0 {
		return best, false, nil
	}
	for _, other := range fitting[1:] {
		if !slices.Equal(other.cells, fitting[0].cells) {
			return best, false, fmt.Errorf("%w: both %q and %q fit; name one with --delimiter", ErrDelimiter,
				fitting[0].delimiter, other.delimiter)
		}
	}
	return fitting[0], true, nil
}

// withPlainTime prefers the readings whose time contains no other candidate.
func (c *CSV) withPlainTime(rows []reading) []reading {
	plain := slices.DeleteFunc(slices.Clone(rows), func(r reading) bool {
		return strings.ContainsAny(r.cells[c.o.Time], strings.Join(c.delimiters, ""))
	})
	if len(plain) == 0 {
		return rows
	}
	return plain
}

func (c *CSV) useDefaults(delimiter string) {
	c.delimiters = []string{delimiter}
	c.least, c.width, c.columns, c.time = c.o.Least, c.o.Width, c.o.Width, c.o.Time
}

// useHeader makes the rows before the header titles, unless one of them looks like a record.
func (c *CSV) useHeader(r reading) error {
	c.delimiters, c.header, c.columns = []string{r.delimiter}, r.cells, len(r.cells)
	c.titles, c.held = c.held[:len(c.held)-1], nil
	c.setColumns(r.cells, r.Time)
	for _, title := range c.titles {
		cells, _, _ := split(nil, title.text, r.delimiter, false)
		if c.o.Grid {
			cells = resized(cells, c.width)
		}
		if len(cells) < c.least || filled(cells) > c.width || filled(cells)*2 <= c.least ||
			!hasDigit(cells[c.time]) || c.o.Unwanted != nil && c.o.Unwanted(c.header, cells) {
			continue
		}
		c.row = title
		return fmt.Errorf("it looks like a record, but the header is on line %d: remove what is above that, "+
			"or import with --skip-lines %d", r.row.line, r.row.line-1)
	}
	return nil
}

func (c *CSV) setColumns(header []string, time int) {
	c.least, c.width, c.time, c.timeName, c.first = filled(header), len(header), time, "", 0
	if hasDigit(header[time]) {
		c.timeName = strings.Clone(header[time])
	}
}

// nextHeader handles a header after the first row.
func (c *CSV) nextHeader() error {
	m, cells := c.o.Match(c.cells), c.cells[:filled(c.cells)]
	c.foreign = 0
	switch {
	case c.header == nil && m.InOrder:
		return nil
	case c.header != nil && slices.EqualFunc(cells, c.header[:filled(c.header)], sameName):
		c.order = nil
	case c.header == nil || c.o.Unwanted == nil:
		return errors.New("a second header has other columns than the rows before it: split the input there")
	default:
		c.order = make([]int, len(c.header))
		places := make(map[string]int, len(cells))
		for i, name := range slices.Backward(cells) {
			places[FoldName(name)], places["="+name] = i+1, i+1
		}
		for i, name := range c.header {
			c.order[i] = cmp.Or(places["="+name], places[FoldName(name)]) - 1 // an exact match wins
		}
	}
	c.setColumns(c.cells, m.Time)
	return nil
}

func sameName(a, b string) bool { return a == b || FoldName(a) == FoldName(b) }

// ForeignHeader returns the line of the header above the last row, if that header lacks a needed column, or 0. The
// row may have the right number of cells, but they mean something else.
func (c *CSV) ForeignHeader() int { return c.foreign }

// watchSections notices the header of another table. It has no numbers, and either shares names with the first
// header, or follows a title or an empty row. nextHeader then decides whether it has all needed columns.
func (c *CSV) watchSections() {
	names := 0
	numeric := false
	for _, cell := range c.cells {
		if cell = strings.TrimLeft(cell, " +-($"); cell != "" {
			names++
			numeric = numeric || hasDigit(cell[:1])
		}
	}
	if names < 2 {
		return
	}
	separated := c.row.line > c.lastWide+1
	afterRecords := c.lastWide > 0 // a row of units may follow the first header
	c.lastWide = c.row.line
	if numeric || c.hasTime() {
		return
	}
	known := c.o.Match(c.cells).Known
	if known >= 2 || afterRecords && names*2 > c.least && (separated || known == 1) {
		c.foreign = c.row.line
	}
}

// FindColumn returns the index of a name in a header, or -1. An exact match wins; otherwise letter case
// and blanks are ignored. Two equally good matches are an error, which comes with the index of the first.
// A name may end with the number of its column, as in Price#7, or in #1 if the header is empty.
func FindColumn(header []string, name string) (int, error) {
	if i := slices.Index(header, name); i >= 0 {
		if slices.Contains(header[i+1:], name) {
			return i, fmt.Errorf("the column %q appears twice", name)
		}
		return i, nil
	}
	if base, number, ok := strings.CutLast(name, "#"); ok {
		if n, _ := strconv.Atoi(number); n > 0 && n <= len(header) && FoldName(header[n-1]) == FoldName(base) {
			return n - 1, nil
		}
	}
	found, folded := -1, FoldName(name)
	for i, cell := range header {
		if FoldName(cell) != folded {
			continue
		}
		if found >= 0 {
			return found, fmt.Errorf("the column %q could be %.40q or %.40q: use the exact name", name,
				header[found], cell)
		}
		found = i
	}
	return found, nil
}

// FoldName returns a column's name in lower case, without blanks.
func FoldName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || r == '\ufeff' {
			return -1
		}
		return unicode.ToLower(r)
	}, Comparable(name))
}

// Comparable returns a cell as it would be typed in an option: in composed form, and read as Windows-1252
// if it is not UTF-8. That is a guess, so the result is for comparing and must not be stored.
func Comparable(cell string) string {
	if !utf8.ValidString(cell) {
		cell, _ = charmap.Windows1252.NewDecoder().String(cell) // every byte has a character
	}
	return norm.NFC.String(cell)
}
