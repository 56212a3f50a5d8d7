package listing

import (
	"io"

	"example.com/ledger/internal/text/formula"
)

// csvWriter writes RFC 4180 with bare line feeds, as encoding/csv does.
type csvWriter struct {
	w       io.Writer
	columns []Column
	escape  formula.Mode
	line    []byte
	begun   bool
}

// NewCSV is New for CSV, with a choice of the strings that are escaped for spreadsheets.
func NewCSV(w io.Writer, columns []Column, escape formula.Mode) Writer {
	return &csvWriter{w: w, columns: columns, escape: escape}
}

func (c *csvWriter) header() error {
	if c.begun {
		return nil
	}
	c.begun = true
	line := c.line[:0]
	for i, column := range c.columns {
		if i > 0 {
			line = append(line, ',')
		}
		line = c.appendText(line, []byte(column.Name))
	}
	_, err := c.w.Write(append(line, '\n'))
	return err
}

func (c *csvWriter) Write(r *Row) error {
	if !c.begun {
		if err := c.header(); err != nil {
			return err
		}
	}
	if c.verbatim(r) {
		end := r.ends[len(c.columns)-1]
		r.Buf[end] = '\n'
		_, err := c.w.Write(r.Buf[:end+1])
		r.Buf[end] = ','
		return err
	}
	line := c.line[:0]
	for i, column := range c.columns {
		if i > 0 {
			line = append(line, ',')
		}
		if column.Kind == Text {
			line = c.appendText(line, r.Cell(i))
		} else {
			line = append(line, r.Cell(i)...)
		}
	}
	c.line = append(line, '\n')
	_, err := c.w.Write(c.line)
	return err
}

// A CSVWriter also accepts lines that are already CSV.
type CSVWriter interface {
	WriteLines(lines []byte) error
}

// WriteLines implements CSVWriter.
func (c *csvWriter) WriteLines(lines []byte) error {
	err := c.header()
	if err == nil {
		_, err = c.w.Write(lines)
	}
	return err
}

func (c *csvWriter) Flush() error { return c.header() }
func (c *csvWriter) Close() error { return c.header() }

// verbatim reports whether the row's buffer is valid CSV.
func (c *csvWriter) verbatim(r *Row) bool {
	columns := c.columns
	for i := range columns {
		if columns[i].Kind == Text && !Plain(r.Cell(i)) {
			return false
		}
	}
	return len(columns) > 0
}

// Plain reports whether a string is written to CSV as it is, whatever is escaped.
func Plain[T string | []byte](cell T) bool {
	return !needsQuotes(cell) && !formula.Escapes(formula.All, cell)
}

// needsQuotes reports whether CSV must quote a cell. That includes cells that begin or end with a
// blank, because some readers trim them.
func needsQuotes[T string | []byte](cell T) bool {
	for i := range len(cell) {
		c := cell[i]
		if c <= ',' && (c == ',' || c == '"' || c == '\r' || c == '\n' || blank(c) && (i == 0 || i == len(cell)-1)) {
			return true
		}
	}
	return false
}

// appendText escapes a cell, and puts quotes around one that needs them.
func (c *csvWriter) appendText(line, cell []byte) []byte {
	if formula.Escapes(c.escape, cell) {
		cell = append([]byte{'\''}, cell...)
	}
	if !needsQuotes(cell) {
		return append(line, cell...)
	}
	line = append(line, '"')
	for _, c := range cell {
		if c == '"' {
			line = append(line, '"')
		}
		line = append(line, c)
	}
	return append(line, '"')
}

func blank(c byte) bool { return c == ' ' || c == '\t' }
