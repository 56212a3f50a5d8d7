package query

// Null declares the value that stands for none in a field, as it is stored: of a price
// that the venue left undefined, say. Aggregates of the field leave the records out
// that have it, as SQL does with nulls; the others and Count take them. Candles are made
// of records with a price. Rows return it as a null Value.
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
