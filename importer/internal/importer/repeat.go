package importer

import (
	"bytes"
	"context"
	"errors"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// repeat sends a batch whose number target i already has. Its checksum covers the records as they were
// first sent, so the batch is also tried in each earlier schema version that holds all its values.
func (s *sender) repeat(ctx context.Context, i int, rows []byte, o stream.AppendOptions) ([]store.Appended, error) {
	done, err := s.targets[i].AppendWith(ctx, rows, o)
	part, ok := s.targets[i].(*store.Stream)
	h := s.im.versions.h
	if !ok || h == nil {
		return done, err
	}
	for n := h.Len() - 1; n >= 1 && errors.Is(err, stream.ErrProducer); n-- {
		version := h.Version(n).Stored
		earlier, ok := convertExactly(h, s.im.schema, version, rows)
		if !ok {
			break
		}
		var view *store.Stream
		if view, err = part.WithSchema(version); err == nil {
			done, err = view.AppendWith(ctx, earlier, o)
		}
	}
	return done, err
}

// convertExactly returns rows in the schema to. It is false if that would lose a value.
func convertExactly(h *schema.History, from, to *schema.Schema, rows []byte) ([]byte, bool) {
	convert := func(from, to *schema.Schema, rows []byte) ([]byte, bool) {
		m, err := h.Mapping(from, to)
		if m == nil {
			return rows, err == nil
		}
		rows, err = m.Append(nil, rows)
		return rows, err == nil
	}
	converted, ok := convert(from, to, rows)
	if !ok {
		return nil, false
	}
	back, ok := convert(to, from, converted)
	return converted, ok && bytes.Equal(back, rows)
}
