package textio

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/ledger/internal/text/formula"
)

// ErrQuote means that a quote leaves the end of a row unknown, so that nothing after it can be read.
var ErrQuote = errors.New("a quote is not closed")

// errWait means that the next row has not arrived completely.
var errWait = errors.New("no complete row yet")

// A RowError concerns one row. The rows after it can be read.
type RowError struct{ Err error }

func (e *RowError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *RowError) Unwrap() error { return e.Err }

// A row is the text of one or more lines.
type row struct {
	text  string
	line  int  // the first
	plain bool // it has no quote
	spans bool // a quoted cell has a line break
	alone bool // it has an error, but cannot have swallowed other rows
}

// A CSV reads rows of cells as in RFC 4180. It finds the delimiter and the header, and skips empty rows and
// repeated headers. After an error other than a *RowError it must not be read further.
type CSV struct {
	// LastRequired tells the reader that the last named column is never empty in a good row. Extra empty
	// cells at the end of a row then cannot be the result of a stray delimiter.
	LastRequired bool

	in         *Lines
	o          CSVOptions
	delimiters []string // the candidates; one after ReadHeader
	header     []string // nil if the input has none
	titles     []row    // above the header
	held       []row    // read while looking for a header, and still to be returned
	gaveUp     bool     // the search for a header ended at its limit

	least, width int    // cells in a row
	time         int    // the column of the time
	timeName     string // its name in the header, if that has a digit
	order        []int  // if not nil, the place of each column under the current section's header
	columns      int    // cells of a returned row
	first        int    // line of the first row with at least width cells, 0 before it
	extra        int    // its cells beyond width

	foreign  int // the line of the current section's header, if that lacks a needed column
	lastWide int // the line of the last row with several cells

	row     row
	partial []byte // the lines of a row whose quote is still open
	open    bool
	cells   []string
	moved   []string

	fetched bool // Ready has read the next result
	err     error

	spanning, firstSpanning int
	unwanted                uint64
	firstUnwanted           string
}

// NewCSV returns a reader of in. Call ReadHeader first.
func NewCSV(in *Lines, o CSVOptions) *CSV { return &CSV{in: in, o: o} }

// Line returns the line on which the last row or error starts.
func (c *CSV) Line() int { return c.row.line }

// Text returns the last row as it is in the input.
func (c *CSV) Text() string { return c.row.text }

// Misfit returns the cells of the row for which Next has returned a *RowError, as far as they could be told apart.
func (c *CSV) Misfit() []string { return c.cells }

// IsSkippable reports whether Next has failed at a row that CSVOptions.Unwanted could have excluded. Misfit has its
// cells, and a caller that stores nothing may read on.
func (c *CSV) IsSkippable() bool { return c.row.alone }

// ReadFailed reports whether an error is that of the underlying reader, and so has no line.
func (c *CSV) ReadFailed(err error) bool {
	return c.in.text.err != nil && errors.Is(err, c.in.text.err)
}

// Spanning returns how many rows so far had quoted line breaks, and the line of the first.
func (c *CSV) Spanning() (rows, first int) { return c.spanning, c.firstSpanning }

// Unwanted returns how many rows CSVOptions.Unwanted has excluded.
func (c *CSV) Unwanted() uint64 { return c.unwanted }

// FirstUnwanted returns the text of the first of those rows.
func (c *CSV) FirstUnwanted() string { return c.firstUnwanted }

// Ready reports whether Next can return without waiting for input. It invalidates the last row.
func (c *CSV) Ready() bool {
	if !c.fetched {
		c.err = c.advance(false)
		c.fetched = c.err != errWait
	}
	return c.fetched
}

// Next returns one cell for each column, valid until the next call of Next or Ready.
func (c *CSV) Next() ([]string, error) {
	if !c.fetched {
		c.err = c.advance(true)
	}
	if c.fetched = false; c.err != nil {
		return nil, c.err
	}
	if !c.o.NoEscape && strings.IndexByte(c.row.text, '\'') >= 0 {
		for i, cell := range c.cells {
			c.cells[i] = formula.Unescape(cell)
		}
	}
	return c.reorder(), nil
}

// reorder returns the cells in the order of the first header.
func (c *CSV) reorder() []string {
	if c.order == nil {
		return c.cells
	}
	c.moved = append(c.moved[:0], make([]string, c.columns)...)
	for i, from := range c.order {
		if from >= 0 && from < len(c.cells) {
			c.moved[i] = c.cells[from]
		}
	}
	return c.moved
}

// advance reads the next row that has data into c.cells. An unwanted row is no error, whatever its form.
func (c *CSV) advance(wait bool) error {
	for {
		c.row.alone = false
		err := c.nextRow(wait)
		if !c.row.alone || !c.skipUnwanted() {
			return err
		}
	}
}

func (c *CSV) nextRow(wait bool) error {
	for {
		err := c.readCells(wait)
		if err != nil {
			return err
		}
		if c.hasTime() && len(c.cells) == c.width {
			c.lastWide = c.row.line
			return c.checkExtra()
		}
		c.watchSections()
		if skip, err := c.decoration(); err != nil {
			return err
		} else if skip {
			continue
		}
		if c.o.Grid || len(c.cells) == c.width || !c.skipUnwanted() {
			return c.fit()
		}
	}
}

// skipUnwanted reports whether CSVOptions.Unwanted excludes the current row, and counts it if so.
func (c *CSV) skipUnwanted() bool {
	if c.o.Unwanted == nil || !c.o.Unwanted(c.header, c.reorder()) {
		return false
	}
	if c.unwanted == 0 {
		c.firstUnwanted = strings.Clone(c.row.text)
	}
	c.unwanted++
	return true
}

// hasTime is a quick test that the row is neither empty nor a header.
func (c *CSV) hasTime() bool {
	return c.time < len(c.cells) && hasDigit(c.cells[c.time]) &&
		(c.timeName == "" || !strings.EqualFold(c.cells[c.time], c.timeName))
}

// readCells reads and splits the next row.
func (c *CSV) readCells(wait bool) (err error) {
	if len(c.held) > 0 {
		c.row, c.held = c.held[0], c.held[1:]
	} else if err := c.readRow(wait); err != nil {
		return err
	}
	if c.row.plain && len(c.delimiters[0]) == 1 {
		c.cells = splitPlain(c.cells[:0], c.row.text, c.delimiters[0][0])
		return nil
	}
	var open bool
	c.cells, open, err = split(c.cells[:0], c.row.text, c.delimiters[0], false)
	if c.row.spans {
		if c.spanning++; c.spanning == 1 {
			c.firstSpanning = c.row.line
		}
	}
	c.row.alone = err != nil && !open && !c.row.spans
	switch {
	case err == nil && !open:
		return nil
	case err == nil:
		return ErrQuote
	case open, c.row.spans, err == errAfterQuote && strings.Count(c.row.text, `"`)%2 == 1:
		return fmt.Errorf("%w, or not doubled inside a cell: %w", ErrQuote, err)
	}
	return &RowError{err}
}

// readRow reads lines until no quote is open. Without wait it may return errWait, and continues there later.
func (c *CSV) readRow(wait bool) error {
	for {
		if !wait && !c.in.buffered() {
			return errWait
		}
		b, err := c.in.read()
		if !c.open {
			c.row = row{line: c.in.n}
		}
		switch {
		case c.open && err == io.EOF:
			return fmt.Errorf("%w before the end of the input", ErrQuote)
		case c.open && (err == ErrTooLong || len(c.partial)+len(b) > LineMax):
			return fmt.Errorf("%w within %d bytes, the limit for a row", ErrQuote, LineMax)
		case err != nil:
			return err
		}
		line := alias(trimLineEnd(b))
		if !c.open {
			line = strings.TrimPrefix(line, "\ufeff") // of concatenated files
			c.row.plain = strings.IndexByte(line, '"') < 0
			if c.open = !c.row.plain && c.endsInQuote(line, false); !c.open {
				c.row.text = line
				return nil
			}
			c.partial = append(append(c.partial[:0], line...), '\n')
			continue
		}
		c.partial = append(c.partial, line...)
		if c.open = c.endsInQuote(line, true); !c.open {
			c.row.text, c.row.spans = alias(c.partial), true
			return nil
		}
		c.partial = append(c.partial, '\n')
	}
}

// endsInQuote reports whether a well-formed row continues after this line.
func (c *CSV) endsInQuote(line string, inside bool) bool {
	if n := strings.Count(line, `"`); n == 0 || !inside && n%2 == 0 {
		return inside
	}
	for _, delimiter := range c.delimiters {
		var open bool
		var err error
		if c.cells, open, err = split(c.cells[:0], line, delimiter, inside); open && err == nil {
			return true
		}
	}
	return false
}

// decoration reports whether the row is empty, or repeats a title or the header.
func (c *CSV) decoration() (bool, error) {
	n := filled(c.cells)
	switch {
	case n == 0, declaredDelimiter(c.row.text) == c.delimiters[0]:
		return true, nil
	case n < c.least && slices.ContainsFunc(c.titles, func(t row) bool { return t.text == c.row.text }):
		return true, nil
	case c.hasTime(), !c.o.Match(c.cells).Header:
		return false, nil
	}
	return true, c.nextHeader()
}

// fit checks the number of cells, and makes it that of the columns.
func (c *CSV) fit() error {
	if c.o.Grid && (c.header != nil || len(c.cells) < c.width) {
		c.cells = resized(c.cells, c.width)
	}
	n := len(c.cells)
	if n >= c.least && filled(c.cells) <= c.width {
		if err := c.checkExtra(); err != nil {
			return err
		}
		c.cells = resized(c.cells, c.width)
		return nil
	}
	switch {
	case c.header != nil:
		return c.wrongWidth(fmt.Errorf("%d cells, the header has %d", n, c.least))
	case c.least < c.width:
		return c.wrongWidth(fmt.Errorf("%d cells, where there should be %d to %d", n, c.least, c.width))
	}
	return c.wrongWidth(fmt.Errorf("%d cells, where there should be %d", n, c.width))
}

// resized cuts cells to a width, or adds empty ones.
func resized(cells []string, width int) []string {
	return append(cells, make([]string, max(0, width-len(cells)))...)[:width]
}

// checkExtra accepts empty cells beyond the last column only if all rows have them alike. In a single row
// they may be what an unquoted delimiter, as in 1,000, has pushed out.
func (c *CSV) checkExtra() error {
	extra := max(0, len(c.cells)-c.width)
	switch {
	case c.first == 0:
		c.first, c.extra = c.row.line, extra
	case extra == c.extra, c.LastRequired:
	case extra > c.extra:
		return c.wrongWidth(fmt.Errorf("%d cells, where line %d has %d", len(c.cells), c.first, c.width+c.extra))
	default:
		c.row.alone = !c.row.spans
		return fmt.Errorf("%d cells, where line %d has %d: does a cell there have a delimiter without quotes?",
			len(c.cells), c.first, c.width+c.extra)
	}
	return nil
}

// wrongWidth returns the error of a row with too few or too many cells.
func (c *CSV) wrongWidth(err error) error {
	if c.row.spans { // it may have swallowed rows
		c.row.alone = strings.Count(c.row.text, c.delimiters[0]) < c.least-1
		return fmt.Errorf("%w where it should be: up to line %d there are %w", ErrQuote, c.in.n, err)
	}
	return &RowError{err}
}
