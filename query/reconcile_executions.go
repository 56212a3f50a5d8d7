package query

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"example.com/ledger/schema"
)

// Both passes of a reconciliation read through rows, which shows executions as their amended fills, and gives IDs
// the same form on both sides.

// amendFills finds the edits of a side that holds executions. Other streams are compared as stored.
func (s *reconcileSide) amendFills(ctx context.Context, mem *Budget, onAmendment func(Amendment)) error {
	if !s.q.holdsExecutions() {
		return nil
	}
	var fields []string
	for _, c := range s.columns {
		fields = append(fields, c.name)
	}
	q := s.q.trades().Within(mem)
	edits, err := q.amend(ctx, &AmendmentOptions{OnAmendment: onAmendment}, fields, nil)
	if err != nil {
		return err
	}
	s.edits = edits
	s.q, err = edits.widen(q)
	return err
}

// rows yields the compared words of the records of q, which is s.q in either direction.
func (s *reconcileSide) rows(ctx context.Context, q *Query) iter.Seq2[*Rows, error] {
	stored := q.storedRows(ctx, s.names...)
	if s.edits.count == 0 && s.recodings == nil {
		return stored
	}
	return func(yield func(*Rows, error) bool) {
		edited := &Rows{vals: make([][]int64, len(s.names))}
		for rows, err := range stored {
			if err == nil {
				s.edit(edited, rows)
			}
			for i := 0; err == nil && i < len(s.recodings); i++ {
				err = s.recodings[i].apply(edited)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if edited.n > 0 && !yield(edited, nil) {
				return
			}
		}
	}
}

// edit copies rows to out, without the removed records and with the corrected ones.
func (s *reconcileSide) edit(out, rows *Rows) {
	out.seqs, out.from = out.seqs[:0], out.from[:0]
	for c := range out.vals {
		out.vals[c] = out.vals[c][:0]
	}
	for i := range rows.Len() {
		corrected, edited := s.edits.find(rows.Stream(i), rows.Seq(i))
		if edited && corrected == nil {
			continue
		}
		out.seqs, out.from = append(out.seqs, uint64(rows.Seq(i))), append(out.from, uint32(rows.Stream(i)))
		for c, name := range s.names {
			word := rows.vals[c][i]
			if edited {
				word = int64(s.q.recordField(corrected, name).num[0])
			}
			out.vals[c] = append(out.vals[c], word)
		}
	}
	out.n = len(out.seqs)
}

// A recoding rewrites a field as the words of a text ID. A broker's file seldom has IDs of the width of executions.
type recoding struct {
	first int // of the side's words
	from  comparedField
	to    schema.Field
}

// commonID returns the kind in which an ID of executions is compared with a field of another kind.
func (c *reconciler) commonID(left, right column) (schema.Kind, bool) {
	isText := func(k schema.Kind) bool { return k.IsID() && k != schema.UUID }
	switch {
	case left.kind == right.kind, !c.left.q.holdsExecutions() && !c.right.q.holdsExecutions():
		return 0, false
	case isText(left.kind) && isText(right.kind):
		return max(left.kind, right.kind), true
	}
	return schema.Char64, isText(left.kind) || isText(right.kind)
}

// addID adds a field that is compared as an ID of the kind. Its last word is read again for those that it lacks.
func (s *reconcileSide) addID(c column, kind schema.Kind, v Vocabulary) {
	if c.kind != kind {
		s.recodings = append(s.recodings,
			recoding{len(s.fields), newComparedField(s.q.s, c, v), schema.Field{Name: c.name, Kind: kind}})
	}
	words := c.words(s.q.s)
	for i := range wordCount(kind) {
		s.addField(newComparedField(s.q.s, words[min(i, len(words)-1)], nil), nil)
	}
	c.kind = kind
	s.columns = append(s.columns, c)
}

func (r *recoding) apply(rows *Rows) error {
	words := rows.vals[r.first:][:wordCount(r.to.Kind)]
	stored := make([]byte, r.to.Kind.Size())
	var text []byte
	for i := range rows.Len() {
		text = text[:0]
		switch first := uint64(words[0][i]); {
		case r.from.Kind.IsID():
			text = appendID(text, r.from.Kind, func(w int) uint64 { return uint64(words[w][i]) })
		case first != 0:
			name, ok := r.from.text(first)
			if !ok {
				return fmt.Errorf("%w: record %d: the string of %s is lost", ErrInvalid, rows.Seq(i), r.to.Name)
			}
			text = append(text, name...)
		}
		if err := r.to.PutID(stored, text); err != nil {
			return fmt.Errorf("%w: record %d: %w", ErrInvalid, rows.Seq(i), err)
		}
		for w, word := range words {
			word[i] = int64(binary.LittleEndian.Uint64(stored[wordSize*w:]))
		}
	}
	return nil
}

// defaultKeys returns the key of executions: exec, and the fields within which it is unique, as far as both
// streams have them and they are not ignored. It is nil if neither stream holds executions.
func (o ReconcileOptions) defaultKeys(left, right *Query) ([]FieldPair, error) {
	if !left.holdsExecutions() && !right.holdsExecutions() {
		return nil, nil
	}
	var keys []FieldPair
	for _, name := range []string{"exec", "day", "session"} {
		pair := FieldPair{left.role(name).Name, right.role(name).Name}
		both := pair.Left != "" && pair.Right != ""
		if name == "exec" && !both {
			return nil, fmt.Errorf("%w: only one stream has a field exec; name the key, as in --key %s=%s",
				ErrInvalid, cmp.Or(pair.Left, "FIELD"), cmp.Or(pair.Right, "FIELD"))
		}
		if name == "exec" || both && !slices.Contains(o.Ignore, pair.Left) {
			keys = append(keys, pair)
		}
	}
	return keys, nil
}
