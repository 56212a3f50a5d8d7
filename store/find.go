package store

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// withParams returns the request with its Params filled into Where.
func (r ScanRequest) withParams() (_ ScanRequest, err error) {
	if len(r.Params) > 0 {
		r.Where, err = query.Fill(r.Where, r.Params...)
		r.Params = nil
	}
	return r, err
}

// Find returns the records in which the given field has one of the given IDs, in the order of Scan. It does not apply
// busts or corrections. It sees every record that was acknowledged before the call, whatever the handle's MaxStaleness.
// Pass an integer ID as decimal text.
//
// An ID that is empty or does not fit the field is an error. If records in the middle of the stream have been dropped,
// Find returns the matches among the remaining records, and a *stream.DroppedError.
func (t Typed[T]) Find(ctx context.Context, field string, ids ...string) ([]T, error) {
	r, err := t.s.FindRequest(field, ids)
	if err != nil {
		return nil, err
	}
	var found []T
	var gaps error
	t.s = t.s.fresh() // also for the checks of the decoding
	for values, err := range t.Scan(ctx, r) {
		if err != nil && !errors.Is(err, stream.ErrDropped) {
			return nil, err
		}
		found = append(found, values...)
		gaps = errors.Join(gaps, err)
	}
	return found, gaps
}

// FindRequest returns the request with which Scan finds records as Typed.Find does.
func (s *Stream) FindRequest(field string, ids []string) (r ScanRequest, _ error) {
	if _, ok := s.Schema().Member(field); !ok {
		return r, fmt.Errorf("%w: %s has no field %q", query.ErrInvalid, s.Name(), field)
	}
	if slices.Contains(ids, "") {
		return r, fmt.Errorf("%w: an empty string is no ID", query.ErrInvalid)
	}
	// Skip the search for busts, whose only result is a warning.
	return ScanRequest{Where: field + " in ?", Params: []any{ids}, Amendments: AmendmentsIgnore,
		OnEvent: s.noteOnly(report.NoteUnknownString), fresh: true}, nil
}
