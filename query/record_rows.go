package query

import (
	"example.com/ledger/schema"
	"slices"
)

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
	r.reset()
	for record := range slices.Chunk(records, r.s.Width()) {
		r.add(record)
	}
	return &r.Rows
}

func (r *recordRows) reset() {
	r.n, r.seqs, r.from = 0, r.seqs[:0], r.from[:0]
	for c := range r.vals {
		r.vals[c] = r.vals[c][:0]
	}
}

func (r *recordRows) add(record []byte) {
	r.n++
	r.seqs = append(r.seqs, schema.Seq(record))
	for c, id := range r.ids {
		r.vals[c] = append(r.vals[c], storedBits(r.s, record, id))
	}
}
