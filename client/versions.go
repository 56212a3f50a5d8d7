package client

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Versions returns the history of the stream's schema when it was opened. It is never nil. To use another
// version, open the stream with it as StreamOptions.Schema.
func (s *Stream) Versions() *schema.History { return s.history }

// nameVersion adds the stream's schema version to an Open, if the server and the stream's ID allow that.
func (s *Stream) nameVersion(l *link, open *protocol.Open) {
	if !l.welcome.Versions {
		return // such a server has only version 1
	}
	open.History = s.schema == nil
	if s.wanted != nil && s.id != [16]byte{} {
		open.Tagged, open.Tag = true, s.wanted.Tag(s.id)
	}
}

// useSchema takes the schema from the first Opened, and checks that each later one has the same.
func (s *Stream) useSchema(opened *protocol.Opened) error {
	if s.schema != nil && bytes.Equal(opened.Schema, s.opened.Schema) {
		return nil
	}
	sch := new(schema.Schema)
	if err := json.Unmarshal(opened.Schema, sch); err != nil {
		return fmt.Errorf("%w: %w", wire.ErrProtocol, err)
	}
	switch {
	case sch.Width() != int(opened.Width):
		return fmt.Errorf("%w: a record has %d bytes by its schema and %d by the server",
			wire.ErrProtocol, sch.Width(), opened.Width)
	case s.schema != nil && !s.schema.Equal(sch):
		return s.mismatch(sch, s.schema)
	case s.schema != nil:
		return nil
	}
	history := schema.NewHistory(sch)
	if len(opened.History) > 0 {
		history = new(schema.History)
		if err := json.Unmarshal(opened.History, history); err != nil {
			return fmt.Errorf("%w: %w", wire.ErrProtocol, err)
		}
	}
	s.schema, s.history = sch, history
	return nil
}

func (s *Stream) mismatch(has, want *schema.Schema) error {
	return fmt.Errorf("%w: %s has schema %q, expected %q", stream.ErrSchemaMismatch, s.name, has, want)
}

// sameFields reports whether two versions differ at most in the names of their fields.
func sameFields(h *schema.History, a, b *schema.Schema) bool {
	return slices.EqualFunc(a.Fields(), b.Fields(), func(x, y schema.Field) bool {
		return x.Kind == y.Kind && h.Original(x.Name) == h.Original(y.Name)
	})
}
