package abi

import (
	"context"
	"errors"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/host"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

var streams = stream.Internal(access.Key{})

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
//
// A single record in a directory costs little more than the call from C. So if the stream's writer is known, this
// leaves out the layers of the store, and makes as few calls as it can.
func Append(h Handle, rows Rows, ranges []Range) (int, error) {
	s, _ := objectOf(h).(*openStream)
	if s == nil || rows.Width != uint64(s.width) || len(rows.Bytes) == 0 {
		return appendThroughStore(h, rows, ranges)
	}
	w := s.writer.Load()
	if w == nil {
		return appendThroughStore(h, rows, ranges)
	}
	b := s.scratches.Get().(*scratch)
	if _, err := s.encode(s.ctx, b, rows.Bytes); err != nil { // a directory needs no guard for its codes
		return 0, err
	}
	first, end, err := streams.Append(w, b.records)
	s.scratches.Put(b)
	if err != nil && errors.Is(err, stream.ErrClosed) {
		return appendThroughStore(h, rows, ranges)
	}
	if err != nil {
		return 0, err
	}
	if len(ranges) > 0 {
		ranges[0] = Range{First: uint64(first), End: uint64(end)}
	}
	return 1, nil
}

func appendThroughStore(h Handle, rows Rows, ranges []Range) (int, error) {
	s, err := lookupRows(h, rows)
	if err != nil {
		return 0, err
	}
	ctx, cancel := s.call()
	defer cancel()
	n, err := s.append(ctx, rows.Bytes, ranges)
	s.writer.Store(host.OpenedWriter(s.stream))
	if err == nil {
		s.noteWriting()
	}
	return n, err
}

func (s *openStream) append(ctx context.Context, rows []byte, ranges []Range) (int, error) {
	for try := 1; ; try++ {
		b := s.scratches.Get().(*scratch)
		guard, err := s.encode(ctx, b, rows)
		if err != nil {
			return 0, err
		}
		results, err := s.stream.AppendGuarded(ctx, codeguard.Rows{Bytes: b.records, Guard: guard},
			stream.AppendOptions{})
		n := putRanges(ranges, results)
		if err == nil { // otherwise the records may still be on their way
			s.scratches.Put(b)
			return n, nil
		}
		if !codeguard.MayEncodeAgain(try, err) {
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
