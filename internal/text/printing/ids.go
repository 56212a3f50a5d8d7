package printing

import (
	"example.com/ledger/internal/listing"
	"example.com/ledger/internal/reading/columns"
)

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
