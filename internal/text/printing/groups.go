package printing

import (
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// batchGroups is the number of a result's rows that are read at a time.
const batchGroups = 4 * sheetLines

// pieceRows is the number of rows that a worker formats in one task.
const pieceRows = 8 * batchGroups

// InPieces calls write for consecutive ranges of n rows. If w allows it, several workers do so at once, each with its
// own copy of the printer.
func (r *Results) InPieces(w RowWriter, workers, n int,
	write func(own *Results, from, to int, w RowWriter) error) error {
	pieces := (n + pieceRows - 1) / pieceRows
	printers := []*Results{r}
	for len(printers) < min(workers, pieces) {
		own := *r
		own.Row, own.sheet, own.clock, own.clocks = listing.Row{}, nil, copyOf(r.clock), nil
		for _, clock := range r.clocks {
			own.clocks = append(own.clocks, copyOf(clock))
		}
		printers = append(printers, &own)
	}
	return listing.InPieces(w, workers, pieces, func(worker, piece int, w RowWriter) error {
		return write(printers[worker], piece*pieceRows, min(n, (piece+1)*pieceRows), w)
	})
}

// Query writes the rows of a result that has keys grouping columns.
func (r *Results) Query(res *query.Result, keys, workers int, w RowWriter) error {
	r.sheet = nil
	return r.InPieces(w, workers, res.Len(), func(own *Results, from, to int, w RowWriter) error {
		if own.sheet == nil {
			own.sheet = own.newSheet(res)
		}
		for ; from < to; from += batchGroups {
			if err := own.writeBatch(res, keys, from, w); err != nil {
				return err
			}
		}
		return nil
	})
}

// writeBatch writes up to batchGroups rows from one on.
func (r *Results) writeBatch(res *query.Result, keys, from int, w RowWriter) error {
	s := r.sheet
	n := min(batchGroups, res.Len()-from)
	if s.symbols != nil {
		r.loadSymbols(s.codes[:n], res, from, res.Keys-keys+r.symbolKey)
	}
	scratch := s.scratch[:0]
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
	s.scratch = scratch
	for first := 0; first < n; first += sheetLines {
		quoted := s.format(first, min(first+sheetLines, n))
		if err := s.write(min(sheetLines, n-first), quoted, w); err != nil {
			return err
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
		c.isText = r.kind(column) == listing.Text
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
