package abi

import (
	"context"

	"example.com/ledger/store"
)

// A Range has the memory of a ledger_range.
type Range struct{ First, End, Partition uint64 }

// putRanges stores as many results as fit, and returns how many there are.
func putRanges(ranges []Range, results []store.Appended) int {
	for i := range min(len(ranges), len(results)) {
		ranges[i] = Range{uint64(results[i].First), uint64(results[i].End), uint64(results[i].Partition)}
	}
	return len(results)
}

// Append implements ledger_append. ranges is zeroed.
func Append(h Handle, rows Rows, ranges []Range) (int, error) {
	s, err := lookupRows(h, rows)
	if err != nil {
		return 0, err
	}
	if s.timeout == 0 {
		return s.append(s.ctx, rows.Bytes, ranges)
	}
	ctx, cancel := s.call()
	defer cancel()
	return s.append(ctx, rows.Bytes, ranges)
}

func (s *openStream) append(ctx context.Context, rows []byte, ranges []Range) (int, error) {
	for try := 1; ; try++ {
		b := s.scratches.Get().(*scratch)
		guarded, err := s.encode(ctx, b, rows)
		if err != nil {
			return 0, err
		}
		results, err := stores.Append(guarded, s.stream, b.records, &b.options, b.result[:0])
		n := putRanges(ranges, results)
		if err == nil { // otherwise the records may still be on their way
			s.scratches.Put(b)
			return n, nil
		}
		if !stores.MayEncodeAgain(try, err) {
			return 0, err
		}
	}
}

// Sync implements ledger_sync.
func Sync(h Handle) error {
	s, err := lookup[*openStream](h)
	if err != nil {
		return InDoubt(err)
	}
	ctx, cancel := s.call()
	defer cancel()
	if err := s.stream.Sync(ctx); err != nil {
		return InDoubt(err)
	}
	return nil
}

// Route implements ledger_route.
func Route(h Handle, row Rows) (int, error) {
	s, err := lookupRows(h, row)
	if err != nil {
		return 0, err
	}
	ctx, cancel := s.call()
	defer cancel()
	var b scratch
	if _, err := s.encode(ctx, &b, row.Bytes); err != nil {
		return 0, err
	}
	route, err := s.stream.Router()
	if err != nil {
		return 0, err
	}
	return route(b.records), nil
}
