// Package retry recognizes a producer's batch that is sent again after a change of the schema.
//
// A stream knows a batch by the checksum of its records. The same text gives other bytes in each version of
// the schema, so a front end that parses text cannot repeat the bytes of the first attempt.
package retry

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Append is s.AppendGuarded for a stream of db. If the batch's number is in use for other bytes, it offers the
// batch in each other version that holds the same values, so that a retry gets its original result.
func Append(ctx context.Context, db *store.Store, s *store.Stream, rows codeguard.Rows,
	o stream.AppendOptions) ([]store.Appended, error) {
	done, refusal := s.AppendGuarded(ctx, rows, o)
	if !errors.Is(refusal, stream.ErrProducer) {
		return done, refusal
	}
	// The other attempt may have had a version that was added after s was opened.
	now, err := db.Open(ctx, s.Name(), store.OpenOptions{})
	if err != nil {
		return nil, err
	}
	defer now.Close() // a number that is in use appends nothing
	if now.ID() != s.ID() {
		return nil, fmt.Errorf("%w: %s has ID %x, expected %x", stream.ErrStreamChanged, s.Name(), now.ID(), s.ID())
	}
	return InOtherVersions(now.Versions(), s.Schema(), rows.Bytes, refusal,
		func(version *schema.Schema, rows []byte) ([]store.Appended, error) {
			view, err := now.WithSchema(version)
			if err != nil {
				return nil, err
			}
			return view.AppendWith(ctx, rows, o)
		})
}

// InOtherVersions is the search of Append, for rows that were refused in the version tried.
func InOtherVersions(h *schema.History, tried *schema.Schema, rows []byte, refusal error,
	send func(version *schema.Schema, rows []byte) ([]store.Appended, error)) ([]store.Appended, error) {
	for n := h.Len(); n >= 1; n-- {
		version := h.Version(n).Stored
		converted, exact := convertExactly(h, tried, version, rows)
		if !exact || version.Equal(tried) {
			continue
		}
		if done, err := send(version, converted); !errors.Is(err, stream.ErrProducer) {
			return done, err
		}
	}
	return nil, refusal
}

// convertExactly converts records to another version, and reports whether that loses nothing.
func convertExactly(h *schema.History, from, to *schema.Schema, rows []byte) ([]byte, bool) {
	there, err := h.Mapping(from, to)
	if there == nil {
		return rows, err == nil
	}
	converted, err := there.Append(nil, rows)
	back, unknown := h.Mapping(to, from)
	if err != nil || unknown != nil {
		return nil, false
	}
	again, err := back.Append(nil, converted)
	return converted, err == nil && bytes.Equal(again, rows)
}
