package printing

import (
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/text/listing"
)

// sheetLines is the number of rows that are formatted at a time.
const sheetLines = 64

// A sheet formats a batch of rows. It has a fixed space for each line and is filled column by
// column, which avoids choosing a format for every value.
type sheet struct {
	cells   []cell
	symbols names   // nil unless a column's decimals depend on the symbol
	codes   []int64 // the batch's symbols

	text    []byte
	starts  [sheetLines]uint32 // of the lines in text
	lines   []byte
	scratch []byte // the text of the cells' printed values
	row     listing.Row
	ends    []int
}

// format fills the sheet with the batch's rows [from, to), and reports whether CSV must quote a cell.
func (s *sheet) format(from, to int) (quoted bool) {
	width := len(s.cells) * cellSpace
	for i := range s.cells {
		if c := &s.cells[i]; len(c.printed) > 0 {
			width += len(slices.MaxFunc(c.printed[from:to], func(a, b []byte) int { return len(a) - len(b) }))
			quoted = quoted || c.quotesID(from, to)
		} else if c.names != nil {
			longest, quotes := c.lookUp(c.values[from:to])
			width, quoted = width+longest, quoted || quotes
		} else if c.isText { // a negative number there may need an escape
			quoted = true
		}
	}
	if len(s.text) < width*sheetLines {
		s.text = make([]byte, width*sheetLines)
		for k := range s.starts {
			s.starts[k] = uint32(k * width)
		}
	}
	var symbols [sheetLines]*dictionary.Entry
	for k := from; s.symbols != nil && k < to; k++ {
		symbols[k-from] = s.symbols.entry(uint64(s.codes[k]))
	}
	starts := &s.starts
	for i := range s.cells {
		c := &s.cells[i]
		c.put(s.text, starts, from, to, symbols[:])
		starts = &c.ends
	}
	return quoted
}

// write writes the sheet's first n lines, all at once if they are valid CSV and w takes that.
func (s *sheet) write(n int, quoted bool, w RowWriter) error {
	if csv, ok := w.(listing.CSVWriter); ok && !quoted {
		return csv.WriteLines(s.join(n))
	}
	return s.writeRows(n, w.Write)
}

// join returns the sheet's first n lines as CSV.
func (s *sheet) join(n int) []byte {
	lines := s.lines[:0]
	for k, end := range s.cells[len(s.cells)-1].ends[:n] {
		lines = append(lines, s.text[s.starts[k]:end]...)
		lines[len(lines)-1] = '\n'
	}
	s.lines = lines
	return lines
}

// writeRows writes the sheet's first n lines.
func (s *sheet) writeRows(n int, write func(*listing.Row) error) error {
	s.ends = slices.Grow(s.ends[:0], len(s.cells))[:len(s.cells)]
	for k, start := range s.starts[:n] {
		end := start
		for i := range s.cells {
			end = s.cells[i].ends[k]
			s.ends[i] = int(end-start) - 1
		}
		listing.SetRow(&s.row, s.text[start:end], s.ends)
		if err := write(&s.row); err != nil {
			return err
		}
	}
	return nil
}
