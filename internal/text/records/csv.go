package records

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
)

// csvSource reads CSV: a header names the columns, in any order.
type csvSource struct {
	in      *textio.CSV
	b       *binder
	names   []string // that a header may have
	columns []int    // of each named cell; nil before the header
}

func newCSVSource(in *textio.Lines, b *binder) *csvSource {
	c := &csvSource{b: b, names: []string{"ts", "seq", "partition"}}
	for _, m := range b.s.Members() {
		c.names = append(c.names, m.Name)
	}
	c.in = textio.NewCSV(in, textio.CSVOptions{Delimiter: b.o.Delimiter, NoEscape: b.o.NoEscape, Match: c.match})
	c.in.LastRequired = !b.o.Defaults
	return c
}

func (c *csvSource) Line() int   { return c.in.Line() }
func (c *csvSource) Ready() bool { return c.columns != nil && c.in.Ready() }

func (c *csvSource) Next(rec []byte) error {
	if c.columns == nil {
		if err := c.header(); err != nil {
			return c.atLine(err) // no line at all is no record
		}
	}
	cells, err := c.in.Next()
	if err == nil {
		err = c.record(rec, cells)
	}
	return c.atLine(err)
}

// atLine adds the line to an error, unless it comes from the reader.
func (c *csvSource) atLine(err error) error {
	if err == nil || err == io.EOF || c.in.ReadFailed(err) {
		return err
	}
	return &LineError{"line", c.in.Line(), err}
}

// name returns the stream's name for a cell of the header, or the cell if there is none.
func (c *csvSource) name(cell string) (name string, known bool) {
	if i, err := textio.FindColumn(c.names, cell); i >= 0 && (err == nil || c.names[i] == cell) {
		return c.names[i], true
	}
	return cell, false
}

// match takes a row that names ts as the header, unless it is a title such as "ts,2024-03-04". A row
// that is mostly numbers ends the search, so that a pipe without a header is refused at once.
func (c *csvSource) match(cells []string) (m textio.Match) {
	numbers := 0
	for i, cell := range cells {
		name, known := c.name(cell)
		switch {
		case name == "ts":
			m.Header, m.Time = true, i
			m.Known++
		case known:
			m.Known++
		case cell != "" && cell[0] >= '0' && cell[0] <= '9':
			numbers++
		}
	}
	m.Header = m.Header && numbers < m.Known
	m.Stop = textio.Numeric(cells) || m.Known > 1 && m.Known*2 > len(cells)
	return m
}

func (c *csvSource) header() error {
	cells, found, err := c.in.ReadHeader()
	if err != nil {
		return err
	}
	return c.in.WithSearchLimit(c.useHeader(cells, found))
}

func (c *csvSource) useHeader(cells []string, found bool) (err error) {
	for len(cells) > 0 && cells[len(cells)-1] == "" {
		cells = cells[:len(cells)-1]
	}
	var columns []int
	c.b.seen = 0
	for _, cell := range cells {
		name, _ := c.name(cell)
		column, err := c.b.column(name)
		if err != nil {
			return fmt.Errorf("%w; the first line must name the columns", err)
		}
		switch {
		case column == columnTime:
			err = c.b.mark(c.b.timeBit(), name)
		case column >= 0:
			err = c.b.mark(1<<column, name)
		}
		if err != nil {
			return err
		}
		columns = append(columns, column)
	}
	if err := c.b.end(); err != nil {
		return err
	}
	if !found {
		return errors.New("the header has a misplaced quote")
	}
	c.columns = columns
	last := columns[len(columns)-1]
	c.in.LastRequired = c.in.LastRequired && last != columnSeq && !c.b.isID(last)
	if o := c.b.o; values.Doubts(c.in.Detected()) && !o.Separators {
		o.DoubtPoint = true
		c.b.convert, err = newConverter(c.b.s, o)
	}
	return err
}

func (c *csvSource) record(rec []byte, cells []string) error {
	if slices.ContainsFunc(cells[len(c.columns):], func(cell string) bool { return cell != "" }) {
		return fmt.Errorf("%d cells, the header has %d", len(cells), len(c.columns))
	}
	c.b.begin(rec)
	for i, column := range c.columns {
		if err := c.b.set(rec, column, cells[i]); err != nil {
			return err
		}
	}
	return c.b.done(rec)
}
