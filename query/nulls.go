package query

import "slices"

// Null declares the value that stands for none in a field, as it is stored: of a price
// that the venue left undefined, say. Aggregates of the field leave the records out
// that have it, as SQL does with nulls; the others and Count take them. No comparison holds for it, except one
// for equality with its own number. Candles are made
// of records with a price. Rows return it as a null Value. A query begins with the nulls that its stream
// declares, and with the 0 of each further time field.
func (q *Query) Null(field string, stored int64) *Query {
	if q.err == nil {
		if m, _ := q.s.Member(field); m.Kind.IsID() {
			q.fail("%s is an ID (%v), which needs no declared null: no ID is null", field, m.Kind)
		}
	}
	nulls := map[string]int64{field: stored}
	for k, v := range q.nulls {
		if k != field {
			nulls[k] = v
		}
	}
	q.nulls = nulls
	return q
}

// notNull is the condition that a field with a null has a value.
func (q *Query) notNull(field string) Pred {
	if i, ok := q.s.Index(field); ok && !q.s.Field(i).Kind.Signed() {
		return Ne(field, uint64(q.nulls[field]))
	}
	return Ne(field, q.nulls[field])
}

// valued returns a copy of q without the records that have a null in one of the fields.
func (q *Query) valued(fields ...string) *Query {
	valued := *q
	for _, field := range fields {
		if _, ok := q.nulls[field]; ok {
			valued.Where(q.notNull(field))
			valued.present = append(slices.Clip(valued.present), field)
		}
	}
	return &valued
}

// isNull reports whether a stored value is a null, which may be nil.
func isNull(stored uint64, null *int64) bool { return null != nil && int64(stored) == *null }

// appendNulls appends whether each value of a column is null. It appends nothing if the column has no null.
func (r *Rows) appendNulls(dst []bool, column int) []bool {
	for i := 0; r.nulls[column] != nil && i < r.n; i++ {
		dst = append(dst, r.vals[column][i] == *r.nulls[column])
	}
	return dst
}

// zeroNulls replaces the nulls in a column with 0, by which trading queries know an absent value.
func (r *Rows) zeroNulls(column int) {
	if null := r.nulls[column]; null != nil && *null != 0 {
		values := r.Bits(column)
		for i, v := range values {
			if v == *null {
				values[i] = 0
			}
		}
	}
}

// exchanged swaps a null and 0. That serves a key such as an account, where 0 is a value of its own.
func exchanged(v, null int64) int64 {
	switch v {
	case null:
		return 0
	case 0:
		return null
	}
	return v
}

// zeroNullsBeside is zeroNulls for all columns but some.
func (r *Rows) zeroNullsBeside(kept ...int) {
	for column := range r.nulls {
		if !slices.Contains(kept, column) {
			r.zeroNulls(column)
		}
	}
}
