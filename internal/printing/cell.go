package printing

import (
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/digits"
	"example.com/ledger/internal/listing"
	"example.com/ledger/internal/units"
)

// cellSpace is the room for a number or a time, and its comma.
const cellSpace = digits.Space + 2

// A cell prints the values of one column.
type cell struct {
	Column
	unsigned bool
	factors  []Column // if set, values are trimmed to the symbol's decimals of these fields
	null     *int64
	clock    *units.Clock // nil unless the values are printed as times
	names    names

	values  []int64                       // of the batch
	printed [][]byte                      // if not empty, replaces values
	entries [sheetLines]*dictionary.Entry // of the sheet, if the column has names
	ends    [sheetLines]uint32            // of the column's cells in the sheet, after the comma
}

// lookUp finds the strings of the values. It returns the length of the longest, and whether CSV must
// quote or escape any.
func (c *cell) lookUp(values []int64) (longest int, quoted bool) {
	for k, v := range values {
		e := c.names.entry(uint64(v))
		if c.entries[k] = e; e != nil {
			longest, quoted = max(longest, len(e.Text)), quoted || !listing.Plain(e.Text)
		}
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
		for k, e := range c.entries[:len(values)] {
			if e == nil {
				digits.PutEach(sheet, ends[k:], values[k:k+1], c.Field.Scale, c.unsigned)
			} else {
				ends[k] = uint32(len(append(append(sheet[:ends[k]], e.Text...), ',')))
			}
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
