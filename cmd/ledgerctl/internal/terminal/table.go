package terminal

import (
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/jedib0t/go-pretty/v6/text"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/listing"
)

// pageRows is how many rows a table looks at before it sets its widths. Longer
// tables go on page by page, so that memory stays small and output begins early.
const pageRows = 1000

// A tableWriter lays rows out in columns. Where the terminal is too narrow, it takes these steps until they fit:
//
//  1. It leaves out empty columns and parts of times, and says so in a note: see savings.
//  2. It wraps long text between words.
//  3. It continues each row on further lines, the bands.
//  4. It writes each row as a block of lines, with one cell a line.
//
// No other value is shortened or left out. If later rows need another layout, they get a new header.
type tableWriter struct {
	w       io.Writer
	columns []listing.Column
	o       Options
	rows    [][]string // not written yet
	begun   bool       // something has been written
	blocks  bool
	headed  plan   // of the latest header
	buffer  []byte // for the text of a page

	measures  []measure
	day       commonDay
	plain     []bool              // whether a column has had only printable ASCII, so that a length is a width
	names     []map[string]string // of each column's codes
	fractions []int               // the widest that each column has had
	decimals  []int               // the most that a number of each column has needed
}

func newTable(w io.Writer, columns []listing.Column, o Options) *tableWriter {
	if o.Color {
		text.EnableColors()
	}
	t := &tableWriter{w: w, columns: columns, o: o, measures: make([]measure, len(columns)),
		names: make([]map[string]string, len(columns)), fractions: make([]int, len(columns)),
		decimals: make([]int, len(columns)), plain: make([]bool, len(columns))}
	for i, c := range columns {
		t.plain[i] = isPlain(c.Name)
		if o.Names != nil && !o.Raw {
			t.names[i] = o.Names(c.Name)
		}
	}
	return t
}

func (t *tableWriter) Write(r *listing.Row) error {
	row := t.addRow()
	rest := string(r.Buf) // one allocation for all cells
	allPlain := isPlain(rest)
	for i := range row {
		size := len(r.Cell(i))
		cell := rest[:size]
		rest = rest[size+len(","):]
		if !allPlain && !isPlain(cell) {
			cell, t.plain[i] = Printable(cell), false
		}
		if name, ok := t.codeNames(i)[cell]; ok {
			cell, t.plain[i] = name, t.plain[i] && isPlain(name)
		}
		if t.columns[i].Name == "ref" && !t.o.Raw {
			cell = totalsInWords(cell)
		}
		row[i] = cell
	}
	if len(t.rows) < pageRows {
		return nil
	}
	return t.Flush()
}

// addRow returns the cells of a further row, in the memory of an earlier page if there was one.
func (t *tableWriter) addRow() []string {
	last := len(t.rows)
	t.rows = slices.Grow(t.rows, 1)[:last+1]
	if t.rows[last] == nil {
		t.rows[last] = make([]string, len(t.columns))
	}
	return t.rows[last]
}

func (t *tableWriter) Flush() error {
	if len(t.rows) == 0 {
		return nil
	}
	if t.hasRoomToSpare() {
		t.makeRoomForNames()
		t.makeRoomForDecimals()
	}
	return t.page(false)
}

// Close writes the header even if there were no rows, so that it is seen that
// there are none.
func (t *tableWriter) Close() error { return t.page(true) }

// page writes the rows at hand. The note stands below the last row, where the reader of a long table finds it. If
// more rows may follow, it also stands above the header.
func (t *tableWriter) page(isLast bool) error {
	page := t.buffer[:0]
	if len(t.rows) > 0 || !t.begun {
		page = t.appendPage(page, isLast)
	}
	if isLast {
		page = t.appendNote(page)
	}
	t.buffer, t.begun, t.rows = page, true, t.rows[:0]
	_, err := t.w.Write(page)
	return err
}

func (t *tableWriter) appendPage(page []byte, isLast bool) []byte {
	if !t.o.Raw {
		t.dropZeros()
		t.alignDecimals()
	}
	if t.blocks {
		return t.appendBlocks(page)
	}
	t.measure()
	if t.begun {
		if p := t.planWith(t.headed.saving); t.o.Width == 0 || p.continues(t.headed) {
			return t.appendRows(page, p)
		}
	}
	p := t.choosePlan()
	isOneRow := isLast && !t.begun && len(t.rows) == 1
	if len(p.bands) > bandsMax || (len(p.bands) > 1 && isOneRow) {
		t.blocks, t.headed = true, plan{}
		return t.appendBlocks(page)
	}
	t.headed = p
	if t.begun {
		page = append(page, '\n')
	}
	if !isLast {
		page = t.appendNote(page)
	}
	return t.appendRows(t.appendHeader(page, p), p)
}

// Printable returns s without what a terminal would act on, such as a file's name
// may contain.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return unicode.ReplacementChar
	}, s)
}

// keptTotals matches the totals of an order that a FIX import keeps in the field ref: see docs/spec/format.md.
// server/web/assets/codes.js has the same words.
var keptTotals = lazyregexp.New(`^(?:CumQty: |14=)([\d.]+)(?: 151=([\d.]+))?(?: 38=([\d.]+))?` +
	`(?: 432=(\d{4})(\d\d)(\d\d)| 59=([01]))?(?: 115=(.+))?$`)

// totalsInWords replaces "CumQty: 100 151=200" by "100 filled, 200 open". Any other cell stays as it is.
func totalsInWords(cell string) string {
	m := keptTotals.FindStringSubmatch(cell)
	if m == nil {
		return cell
	}
	filled, open, ordered, date, duration, route := m[1], m[2], m[3], m[4:7], m[7], m[8]
	parts := []string{filled + " filled"}
	if open != "" {
		parts = append(parts, open+" open")
	}
	if ordered != "" {
		parts = append(parts, ordered+" ordered")
	}
	switch {
	case date[0] != "":
		parts = append(parts, "until "+strings.Join(date, "-"))
	case duration == "0":
		parts = append(parts, "for the day")
	case duration == "1":
		parts = append(parts, "beyond the day")
	}
	if route != "" {
		parts = append(parts, "via "+route)
	}
	return strings.Join(parts, ", ")
}
