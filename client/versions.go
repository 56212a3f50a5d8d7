package client

import (
	"bytes"
	"encoding/json"
	"fmt"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// useSchema takes the schema from the first Opened, and checks that each later one has the same.
func (s *wireStream) useSchema(opened *protocol.Opened) error {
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
	s.schema = sch
	return nil
}

func (s *wireStream) mismatch(has, want *schema.Schema) error {
	return fmt.Errorf("%w: %s has schema %q, expected %q", stream.ErrSchemaMismatch, s.name, has, want)
}
