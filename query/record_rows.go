package query

import "example.com/ledger/schema"

// recordRows turn records in row form into the Rows that a scan of them would yield.
type recordRows struct{ Rows }

// bind takes the names of stored columns.
func (r *recordRows) bind(q *Query, fields []string) error {
	r.s = q.s
	for _, name := range fields {
		c, err := lookupStored(q.s, name)
		if err != nil {
			return err
		}
		var null *int64
		if v, ok := q.nulls[name]; ok {
			null = &v
		}
		r.Columns, r.ids, r.nulls = append(r.Columns, c.head()), append(r.ids, c.id), append(r.nulls, null)
	}
	r.vals = make([][]int64, len(fields))
	return nil
}

// load takes at most rowsWindow records. The result is valid until the next call.
func (r *recordRows) load(records []byte) *Rows {
	width := r.s.Width()
	r.n, r.seqs = len(records)/width, r.seqs[:0]
	for c := range r.vals {
		r.vals[c] = r.vals[c][:0]
	}
	for ; len(records) > 0; records = records[width:] {
		r.seqs = append(r.seqs, schema.Seq(records))
		for c, id := range r.ids {
			r.vals[c] = append(r.vals[c], storedBits(r.s, records[:width], id))
		}
	}
	return &r.Rows
}
