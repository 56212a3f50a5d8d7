package fills

import (
	"context"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// NetFilters returns a copy of a scan's filter for each snapshot, which yields the net records, and the causes for
// which those are in doubt. In each snapshot, the records from its element of ends on do not count.
func (s *Stream) NetFilters(ctx context.Context, where *query.Filter, ends []stream.Seq) (
	filters []*query.Filter, causes []string, err error) {
	q, hasDropped := s.Query(), s.hasDropped()
	if len(s.snapshots) == 1 {
		q.Seqs(s.From, s.To)
	}
	q.Amend(query.AmendmentOptions{Mode: query.ApplyAmendments, OnAmendment: func(a query.Amendment) {
		// A scan reads every field, and a correction often omits a label such as a desk.
		if !slices.ContainsFunc(strings.Split(a.Cleared, ", "), s.isAmount) {
			a.Cleared = ""
		}
		if cause := a.Doubt(hasDropped); cause != "" {
			causes = append(causes, cause)
		}
	}})
	if filters, err = queries.AmendedFilters(ctx, where, q, ends); err != nil {
		return nil, nil, err
	}
	var fields []string
	for _, m := range s.Schema.Members() {
		fields = append(fields, m.Name)
	}
	selected := query.And(s.partOf(where, fields...), query.Ge("seq", s.From))
	stored, err := s.StoredDoubts(ctx, selected)
	if err != nil {
		return nil, nil, err
	}
	isFill := s.Sized()
	if s.Form == roles.Executions {
		isFill = s.HasFillKind()
	}
	unsure, err := s.unsureDoubts(ctx, query.And(selected, isFill))
	for _, d := range slices.Concat(stored, unsure) {
		causes = append(causes, d.Cause)
	}
	return filters, slices.Compact(causes), err
}

func (s *Stream) isAmount(field string) bool {
	m, _ := s.Schema.Member(field)
	return m.Scale > 0 || field == s.Field(roles.Price) || field == s.Field(roles.Quantity)
}

// partOf returns what a filter demands of ts, seq and some fields.
func (s *Stream) partOf(where *query.Filter, fields ...string) query.Pred {
	var all []string
	for _, m := range s.Schema.Members() {
		all = append(all, m.Name)
	}
	_, ofPlace, _ := where.Split(all...)
	ofFields, _, _ := where.Split(fields...)
	return query.And(ofPlace, ofFields)
}
