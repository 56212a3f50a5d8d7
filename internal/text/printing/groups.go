package printing

import (
	"example.com/ledger/internal/listing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// batchGroups is the number of a result's rows that are read at a time.
const batchGroups = 4 * sheetLines

// Query calls write with each row of a result that has keys grouping columns; the
// row is valid during the call.
func (r *Results) Query(res *query.Result, keys int, write func(*listing.Row) error) error {
	s := r.newSheet(res)
	var scratch []byte
	for from := 0; from < res.Len(); from += batchGroups {
		n := min(batchGroups, res.Len()-from)
		if s.symbols != nil {
			r.loadSymbols(s.codes[:n], res, from, res.Keys-keys+r.symbolKey)
		}
		scratch = scratch[:0]
		for i := range s.cells {
			c := &s.cells[i]
			_, nullable := r.nullCode(i)
			c.printed = c.printed[:0]
			if !nullable && c.Field.Scale <= schema.ScaleMax && res.Int64s(c.values[:n], from, i) {
				continue
			}
			if res.Columns[i].Kind.IsID() {
				scratch = c.loadResultIDs(scratch, res, i, from, from+n)
				continue
			}
			for k := range n {
				v, start := res.At(from+k, i), len(scratch)
				if s.symbols != nil {
					r.symbol, r.oneSymbol = uint64(s.codes[k]), true
				}
				scratch = r.appendValue(scratch, i, &v)
				c.printed = append(c.printed, scratch[start:])
			}
		}
		for first := 0; first < n; first += sheetLines {
			s.format(first, min(first+sheetLines, n))
			if err := s.writeRows(min(sheetLines, n-first), write); err != nil {
				return err
			}
		}
	}
	return nil
}

// loadResultIDs takes the rows [from, to) of a column of IDs. Their text is appended to scratch.
func (c *cell) loadResultIDs(scratch []byte, res *query.Result, column, from, to int) []byte {
	for row := from; row < to; row++ {
		start := len(scratch)
		scratch = res.AppendID(scratch, row, column)
		c.printed = append(c.printed, scratch[start:])
	}
	return scratch
}

func (r *Results) newSheet(res *query.Result) *sheet {
	rows := min(batchGroups, res.Len())
	s := &sheet{cells: make([]cell, len(r.columns)), codes: make([]int64, rows)}
	for i, column := range r.columns {
		c := &s.cells[i]
		if c.values = make([]int64, rows); r.texts == nil {
			continue
		}
		c.Field.Scale, c.names, c.clock = column.Scale, r.names[i], r.clocks[i]
		if column.Time && !column.Optional {
			c.Number = ColumnTime
		}
		if c.names != nil {
			c.spelling = r.texts.spelling(column.Fields[0].Field.Name, false)
		}
		if column.Scale > 0 && len(column.Fields) > 0 && (r.symbolKey >= 0 || r.oneSymbol) && r.symbols != nil {
			c.factors, s.symbols = column.Fields, r.symbols
		}
	}
	return s
}

// loadSymbols sets codes to the symbols of a result's rows from one on. If the symbol is a key, it is
// in the given column.
func (r *Results) loadSymbols(codes []int64, res *query.Result, from, column int) {
	if r.symbolKey >= 0 && res.Int64s(codes, from, column) {
		return
	}
	for k := range codes {
		r.Begin(func(int) query.Value { return res.At(from+k, column) })
		codes[k] = int64(r.symbol)
	}
}
