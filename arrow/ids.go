package arrow

import (
	"fmt"
	"math"

	apache "github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/segment"
)

// idBlock is the number of IDs that are converted at a time.
const idBlock = 4096

// ids returns the texts of an ID column. A UUID is text too, because Polars shows Arrow's UUID type as bytes.
func (c *Converter) ids(col column, g segment.Segment, at []uint32, n int) (apache.Array, error) {
	b := array.NewStringBuilder(c.mem)
	defer b.Release() // also where a file can't be read
	b.Reserve(n)
	var reader columns.Reader
	var block columns.IDs
	for from := 0; from < n; from += idBlock {
		to := min(n, from+idBlock)
		if at == nil {
			reader.SelectRange(g, from, to)
		} else {
			reader.Select(g, at[from:to])
		}
		block.Reset()
		if err := reader.ReadIDs(&block, columns.Column{Number: col.number, Field: col.field}); err != nil {
			return nil, err
		}
		for i := range block.Len() {
			switch id := block.At(i); {
			case len(id) == 0:
				b.AppendNull()
			case len(id) > math.MaxInt32-b.DataLen():
				return nil, fmt.Errorf("arrow: the IDs of %s in one batch have more than 2 GiB: "+
					"choose fewer BatchRecords", col.field.Name)
			default:
				b.BinaryBuilder.Append(id)
			}
		}
	}
	return b.NewArray(), nil
}
