package fills

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// These searches serve the checks. They pass over dropped records, which the query itself reports, and over nothing
// else: any other failure is an error, and never "not found".

// skipDropped is the argument of query.Query.OnMissing for a search.
func skipDropped(*stream.DroppedError) {}

// A Match is the record that a search has found.
type Match struct {
	IsFound bool
	Seq     stream.Seq
	Value   query.Value // of the field that the search has asked for
	id      string      // the same, if that field is an ID
	bits    int64       // as stored
}

// Last returns the last record of some partition for which p holds, within the request's sequence numbers.
func (s *Stream) Last(ctx context.Context, p query.Pred, field string) (Match, error) {
	return s.LastAnywhere(ctx, query.And(query.Ge("seq", s.From), query.Lt("seq", s.To), p), field)
}

// LastAnywhere is Last among all records.
func (s *Stream) LastAnywhere(ctx context.Context, p query.Pred, field string) (Match, error) {
	for _, snap := range s.snapshots {
		m, err := First(ctx, *query.From(snap).Reverse(), p, field)
		if m.IsFound || err != nil {
			return m, err
		}
	}
	return Match{}, nil
}

// Exists reports whether Last finds a record.
func (s *Stream) Exists(ctx context.Context, p query.Pred) (bool, error) {
	m, err := s.Last(ctx, p, "ts")
	return m.IsFound, err
}

// ExistsAnywhere is Exists among all records.
func (s *Stream) ExistsAnywhere(ctx context.Context, p query.Pred) (bool, error) {
	m, err := s.LastAnywhere(ctx, p, "ts")
	return m.IsFound, err
}

// First returns the first record of q for which a further condition holds.
func First(ctx context.Context, q query.Query, further query.Pred, field string) (Match, error) {
	for rows, err := range q.OnMissing(skipDropped).Where(further).Limit(1).Rows(ctx, field) {
		if err != nil {
			return Match{}, err
		}
		m := Match{IsFound: true, Seq: rows.Seq(0)}
		if rows.Columns[0].Kind.IsID() {
			m.id = string(rows.AppendID(nil, 0, 0))
		} else {
			m.Value, m.bits = rows.At(0, 0), rows.Bits(0)[0]
		}
		return m, nil
	}
	return Match{}, nil
}

// count returns the number of records for which p holds.
func (s *Stream) count(ctx context.Context, p query.Pred) (int64, error) {
	result, err := s.inRange(p).OnMissing(skipDropped).Run(ctx, query.Count())
	if err != nil || result.Len() == 0 {
		return 0, err
	}
	n, _ := result.At(0, 0).Int64()
	return n, nil
}

// hasGroup reports whether a condition on aggregates holds for some group of the selected records.
func (s *Stream) hasGroup(ctx context.Context, selected query.Pred, keys []string, condition string) (bool, error) {
	q := s.inRange(selected)
	if s.edits != nil { // a repeated report is no further record
		q = s.Amended(q)
	}
	return s.HasGroup(ctx, *q, keys, condition)
}

// HasGroup reports whether a condition on aggregates holds for some group of the records of q.
func (s *Stream) HasGroup(ctx context.Context, q query.Query, keys []string, condition string) (bool, error) {
	having, err := query.Scope{Schema: s.Schema}.ParseHaving(condition)
	if err != nil {
		return false, err
	}
	memory := s.Memory.Step()
	defer memory.Reset()
	q.Within(memory).MaxGroups(math.MaxInt32).OnMissing(skipDropped)
	result, err := q.By(keys...).Having(having).Run(ctx, query.Count())
	if err != nil {
		return false, err
	}
	return result.Len() > 0, nil
}

// Mixes reports whether the selected records of some group differ in a field.
func (s *Stream) Mixes(ctx context.Context, selected query.Pred, field string, keys []string) (bool, error) {
	isDecisive := func(key string) bool { // an order or a trade has one instrument
		isID := slices.Contains([]string{roles.Order, roles.Trade, roles.Exec}, roles.Of(key))
		return key == field || key == "seq" || isID
	}
	m, ok := s.Schema.Member(field)
	if !ok || slices.ContainsFunc(keys, isDecisive) {
		return false, nil
	}
	if s.Form == roles.Executions && !m.Kind.IsID() {
		selected = query.And(selected, query.Ne(field, 0)) // a bust may omit it
	}
	// Two records usually decide, and the groups near them most other cases.
	const nearby = 4096
	last, err := s.Last(ctx, selected, field)
	if !last.IsFound {
		return false, err
	}
	varies := fmt.Sprintf("distinct(%s) > 1", field)
	if !m.Kind.IsID() {
		last, err = s.Last(ctx, query.And(selected, query.Ne(field, last.Value.String())), field)
		if !last.IsFound || len(keys) == 0 {
			return last.IsFound, err
		}
		varies = fmt.Sprintf("min(%s) != max(%[1]s)", field)
	}
	near := query.And(selected, query.Between("seq", last.Seq-min(last.Seq, nearby), last.Seq+nearby))
	if found, err := s.hasGroup(ctx, near, keys, varies); found || err != nil {
		return found, err
	}
	return s.hasGroup(ctx, selected, keys, varies)
}

// MixedSymbol returns the field of the symbol if some group of the selected records has several, and otherwise "".
func (s *Stream) MixedSymbol(ctx context.Context, selected query.Pred, keys []string) (string, error) {
	for _, field := range s.SymbolFields() {
		if isMixed, err := s.Mixes(ctx, selected, field, keys); isMixed || err != nil {
			return field, err
		}
	}
	return "", nil
}
