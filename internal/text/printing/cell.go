package printing

import (
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/digits"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
)

// cellSpace is the room for a number or a time, and its comma.
const cellSpace = digits.Space + 2

// A cell prints the values of one column.
type cell struct {
	Column
	unsigned bool
	isText   bool     // in a result: the printed values may need quotes
	factors  []Column // if set, values are trimmed to the symbol's decimals of these fields
	null     *int64
	clock    *units.Clock // nil unless the values are printed as times
	names    names
	spelling spelling // if there are names

	values  []int64            // of the batch
	ids     columns.IDs        // of the batch, if the column has IDs; printed refers to them
	printed [][]byte           // if not empty, replaces values
	texts   [sheetLines]string // of the sheet, if the column has names
	ends    [sheetLines]uint32 // of the column's cells in the sheet, after the comma
}

// lookUp finds the strings of the values. It returns the length of the longest, and whether CSV must
// quote or escape any.
func (c *cell) lookUp(values []int64) (longest int, quoted bool) {
	none := ""
	for k, v := range values {
		var text string
		switch e := c.names.entry(uint64(v)); {
		case e != nil && c.spelling.listing:
			text = codetext.Escape(e.Text)
		case e != nil:
			text = e.Text
		case v != 0:
			text = c.spelling.code(string(c.Field.AppendValue(nil, v)))
		default:
			if none == "" {
				none = c.spelling.code("0")
			}
			text = none
		}
		c.texts[k], longest, quoted = text, max(longest, len(text)), quoted || !listing.Plain(text)
	}
	return longest, quoted
}

// put stores each of the values [from, to) and a comma at sheet[starts[k]:], and sets c.ends.
func (c *cell) put(sheet []byte, starts *[sheetLines]uint32, from, to int, symbols []*dictionary.Entry) {
	c.ends = *starts
	ends, values := c.ends[:to-from], c.values[from:to]
	switch {
	case len(c.printed) > 0:
		for k, text := range c.printed[from:to] {
			ends[k] = uint32(len(append(append(sheet[:ends[k]], text...), ',')))
		}
	case c.clock != nil:
		c.clock.PutEach(sheet, ends, values)
		for k := 0; c.Number != ColumnTime && k < len(values); k++ {
			if values[k] == 0 { // a field without a time
				ends[k] = starts[k] + uint32(copy(sheet[starts[k]:], "0,"))
			}
		}
	case c.names != nil:
		for k, text := range c.texts[:len(values)] {
			ends[k] = uint32(len(append(append(sheet[:ends[k]], text...), ',')))
		}
	default:
		digits.PutEach(sheet, ends, values, c.Field.Scale, c.unsigned)
		for k := 0; c.factors != nil && k < len(values); k++ {
			ends[k] = uint32(len(append(trim(sheet[:ends[k]-1], c.Field.Scale, decimals(c.factors, symbols[k])), ',')))
		}
	}
	for k := 0; c.null != nil && k < len(values); k++ {
		if values[k] == *c.null {
			sheet[starts[k]], ends[k] = ',', starts[k]+1
		}
	}
}

// loadIDs decodes the reader's records of an ID column.
func (c *cell) loadIDs(r *columns.Reader) error {
	c.ids.Reset()
	if err := r.ReadIDs(&c.ids, columns.Column(c.Column)); err != nil {
		return err
	}
	c.printed = c.printed[:0]
	for i := range c.ids.Len() {
		c.printed = append(c.printed, c.ids.At(i))
	}
	return nil
}

// quotesID reports whether CSV must quote or escape an ID in the rows [from, to).
func (c *cell) quotesID(from, to int) bool {
	if c.ids.Len() == 0 && !c.isText {
		return false
	}
	for _, id := range c.printed[from:to] {
		if !listing.Plain(id) {
			return true
		}
	}
	return false
}
