package query

import (
	"context"
	"iter"
	"math/bits"
)

// AppendID appends the text in a row and a column whose Kind is that of an ID, where At returns null.
// It appends nothing for no ID, and for other columns. It panics outside the result.
func (r *Result) AppendID(b []byte, row, column int) []byte {
	kind, group := r.Columns[column].Kind, r.rows[row]
	if !kind.IsID() {
		return b
	}
	r.readAhead(row)
	if column < r.Keys {
		return appendID(b, kind, r.keyID(group, column).word)
	}
	a := &r.p.aggs[column-r.Keys]
	return appendID(b, kind, func(i int) uint64 { return r.g.words(group, a.id[i])[0] })
}

// A swappedID is an ID in a key after swapIDs. It may lack its padding.
type swappedID []uint64

// word returns a word as it is stored.
func (id swappedID) word(i int) uint64 {
	if i >= len(id) {
		return 0
	}
	return bits.ReverseBytes64(id[i])
}

func (r *Result) keyID(group uint32, column int) swappedID {
	return r.g.table.Key(group)[r.p.keyWord(column):r.p.keyWord(column+1)]
}

// AppendID appends the text of record i in a column whose Kind is that of an ID, where At returns null
// and Bits only the first 8 bytes. It appends nothing for no ID, and for other columns.
func (r *Rows) AppendID(b []byte, i, column int) []byte {
	kind := r.Columns[column].Kind
	if !kind.IsID() {
		return b
	}
	return appendID(b, kind, func(w int) uint64 { return uint64(r.words[column][w][i]) })
}

// idRows is Rows for a schema with IDs. It presents the words of each as one column.
func (q *Query) idRows(ctx context.Context, fields []string) iter.Seq2[*Rows, error] {
	if len(fields) == 0 {
		fields = []string{"seq", "ts"}
		for _, m := range q.s.Members() {
			fields = append(fields, m.Name)
		}
	}
	return func(yield func(*Rows, error) bool) {
		stored, columns, err := storedNames(q.s, fields)
		if err != nil {
			yield(nil, err)
			return
		}
		n := len(columns)
		heads, nulls := make([]Column, n), make([]*int64, n)
		vals, words := make([][]int64, n), make([][][]int64, n)
		for rows, err := range q.storedRows(ctx, stored...) {
			if err != nil {
				yield(nil, err)
				return
			}
			at := 0
			for i, c := range columns {
				heads[i], nulls[i] = c.head(), rows.nulls[at]
				vals[i], words[i] = rows.vals[at], rows.vals[at:]
				at += wordCount(c.kind)
			}
			view := *rows
			view.Columns, view.nulls, view.vals, view.words = heads, nulls, vals, words
			if !yield(&view, nil) {
				return
			}
		}
	}
}
