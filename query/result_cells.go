package query

import "example.com/ledger/internal/format/exact"

const cellBatch = 64

// A cellReader is a faster Result.At for one goroutine that reads rows in rising order.
type cellReader struct {
	*Result
	from, to int // the rows in batch
	row      int
	batch    []cellColumn

	keyedByID bool
}

type cellColumn struct {
	whole  bool // values is valid
	values [cellBatch]int64
}

func newCellReader(r *Result) *cellReader {
	return &cellReader{Result: r, batch: make([]cellColumn, len(r.Columns)), keyedByID: hasID(r.p.by)}
}

// seek selects a row.
func (r *cellReader) seek(row int) {
	if r.row = row; row >= r.from && row < r.to {
		return
	}
	r.from, r.to = row, min(row+cellBatch, r.Len())
	for c := range r.batch {
		r.batch[c].whole = r.Int64s(r.batch[c].values[:r.to-row], row, c)
	}
}

// read sets v to a column of the row. It assigns single words, because copying a Value is slower.
func (r *cellReader) read(v *Value, column int) {
	c := &r.batch[column]
	if !c.whole {
		*v = r.At(r.row, column)
		return
	}
	n, scale := c.values[r.row-r.from], r.Columns[column].Scale
	v.num[0], v.num[1], v.num[2] = uint64(n), uint64(n>>63), uint64(n>>63)
	v.den, v.set, v.scale, v.digits = exact.Int{}, true, scale, scale
}

// word returns a time, a count or a sequence number.
func (r *cellReader) word(column int) int64 {
	var v Value
	r.read(&v, column)
	return int64(v.num[0])
}

// cells returns the columns [from, to) of the row.
func (r *cellReader) cells(from, to int) []Value {
	if from == to {
		return nil
	}
	cells := make([]Value, to-from)
	for i := range cells {
		r.read(&cells[i], from+i)
	}
	return cells
}
