package query

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Both passes of a reconciliation read through rows, which gives IDs the same form on both sides.

// amendFills finds the edits of a side that holds executions or has Amend. Others are compared as stored.
func (s *reconcileSide) amendFills(ctx context.Context, mem *Budget, onAmendment func(Amendment)) error {
	if !s.q.holdsExecutions() && s.q.pending == nil {
		return nil
	}
	var fields []string
	for _, c := range s.columns {
		fields = append(fields, c.name)
	}
	q := s.q.trades().Within(mem)
	q, err := q.amended(ctx, cmp.Or(q.pending, &AmendmentOptions{OnAmendment: onAmendment}), fields, nil)
	if err != nil {
		return err
	}
	s.q = q
	return nil
}

// rows yields the compared words of the records of q, which is s.q in either direction.
func (s *reconcileSide) rows(ctx context.Context, q *Query) iter.Seq2[*Rows, error] {
	stored := q.storedRows(ctx, s.names...)
	ref, refEnd := s.refWords()
	if len(s.recodings) == 0 && ref == refEnd {
		return stored
	}
	return func(yield func(*Rows, error) bool) {
		edited := &Rows{vals: make([][]int64, len(s.names))}
		for rows, err := range stored {
			if err != nil {
				yield(nil, err)
				return
			}
			hasUnproven := ref < refEnd && slices.Contains(rows.Bits(ref), unprovenWord)
			if hasUnproven || len(s.recodings) > 0 {
				edited.copyValues(rows)
				rows = edited
			}
			if hasUnproven {
				s.clearDurations(rows, rows.vals[ref])
				clearUnproven(rows.vals[ref:refEnd])
			}
			for i := range s.recodings {
				if err := s.recodings[i].apply(rows); err != nil {
					yield(nil, err)
					return
				}
			}
			if rows.n > 0 && !yield(rows, nil) {
				return
			}
		}
	}
}

// unprovenWord begins a ref with a report's totals. Releases keep those in different records, so they are no
// difference.
var unprovenWord = int64(binary.LittleEndian.Uint64([]byte(fixrecord.Unproven)))

func clearUnproven(ref [][]int64) {
	for i, first := range ref[0] {
		if first != unprovenWord {
			continue
		}
		for _, word := range ref {
			word[i] = 0
		}
	}
}

// clearDurations removes the duration that release 9 has put into the flags of a fill with totals.
func (s *reconcileSide) clearDurations(rows *Rows, refs []int64) {
	flags, kind := slices.Index(s.names, s.q.role("flags").Name), slices.Index(s.names, s.q.role("kind").Name)
	if flags < 0 || kind < 0 {
		return
	}
	for i, first := range refs {
		if first == unprovenWord && rows.vals[kind][i] == int64(shapes.Execute) {
			rows.vals[flags][i] &^= int64(shapes.FlagDay | shapes.FlagLasting)
		}
	}
}

func (s *reconcileSide) isRef(c column) bool {
	return s.q.holdsExecutions() && c.name == s.q.role("ref").Name
}

// refWords returns the range of words in which the ref of executions is compared. It may be empty.
func (s *reconcileSide) refWords() (from, to int) {
	pair := slices.IndexFunc(s.columns, s.isRef)
	if pair < 0 {
		return 0, 0
	}
	stored, _ := lookupAny(s.q.s, s.columns[pair].name, 0)
	from = slices.Index(s.names, stored.words(s.q.s)[0].name)
	return from, from + wordCount(s.columns[pair].kind)
}

// copyValues makes r a copy of rows whose values can be changed.
func (r *Rows) copyValues(rows *Rows) {
	vals := r.vals
	*r = *rows
	r.vals = vals
	for c := range vals {
		vals[c] = append(vals[c][:0], rows.Bits(c)...)
	}
}

// A recoding rewrites a field as the words of a text ID. A broker's file seldom has IDs of the width of executions.
type recoding struct {
	first int // of the side's words
	from  comparedField
	to    schema.Field
}

// commonID returns the kind in which an ID of executions is compared with a field of another kind.
func (c *reconciler) commonID(left, right column) (schema.Kind, bool) {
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
			recoding{len(s.fields), newComparedField(s.q, c, v), schema.Field{Name: c.name, Kind: kind}})
	}
	words := c.words(s.q.s)
	for i := range wordCount(kind) {
		s.addField(newComparedField(s.q, words[min(i, len(words)-1)], nil), nil)
	}
	c.kind = kind
	s.columns = append(s.columns, c)
}

func (r *recoding) apply(rows *Rows) error {
	words := rows.vals[r.first:][:wordCount(r.to.Kind)]
	if isText(r.from.Kind) {
		for _, padding := range words[wordCount(r.from.Kind):] {
			clear(padding)
		}
		return nil
	}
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
