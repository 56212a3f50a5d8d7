package parquet

import (
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"example.com/ledger/internal/reading/columns"
)

func idColumn(from columns.Column) column {
	return column{Column: from, node: parquet.Optional(parquet.String()), nullable: true, ids: new(columns.IDs)}
}

// readIDs adds the reader's records to the row group. The value of a row that has an ID is the row's number.
func (c *column) readIDs(r *columns.Reader) error {
	if err := r.ReadIDs(c.ids, c.Column); err != nil {
		return err
	}
	for row := len(c.present); row < c.ids.Len(); row++ {
		if len(c.ids.At(row)) == 0 {
			c.present = append(c.present, 0)
			continue
		}
		c.present = append(c.present, 1)
		c.values = append(c.values, int64(row))
	}
	return nil
}

// id returns the ID in a row. It is not copied, so it is valid only until the row group is written.
func (c *column) id(row int64) string {
	text := c.ids.At(int(row))
	return unsafe.String(unsafe.SliceData(text), len(text))
}
