package server

import (
	"errors"
	"fmt"
	"strings"

	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// parseSchema answers wirecall.OpSchema, so that clients in other languages need no copy of the shapes or of the
// rules for fields. It touches no stream, and therefore needs no role.
func parseSchema(text wirecall.SchemaText) (*schema.Schema, error) {
	s, err := schemaOf(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	return s, nil
}

func schemaOf(text wirecall.SchemaText) (*schema.Schema, error) {
	unit, err := schema.ParseUnit(text.Unit)
	if err != nil {
		return nil, err
	}
	if text.Shape != "" {
		if len(text.Fields) > 0 {
			return nil, errors.New("a shape cannot be combined with fields")
		}
		s, ok := shapes.ByName(text.Shape)
		if !ok {
			return nil, fmt.Errorf("unknown shape %.64q: use one of %s", text.Shape, strings.Join(shapes.Names(), ", "))
		}
		return s.WithUnit(unit)
	}
	if len(text.Fields) > schema.MaxFields { // schema.New would also report each of them
		return nil, fmt.Errorf("%d fields, at most %d", len(text.Fields), schema.MaxFields)
	}
	var fields []schema.Field
	for _, spelling := range text.Fields {
		if !strings.Contains(spelling, ":") {
			return nil, fmt.Errorf("field %.64q has no kind: write NAME:KIND[:SCALE], as in px:i64:2", spelling)
		}
		field, err := schema.ParseField(spelling)
		if err != nil {
			return nil, err
		}
		fields = append(fields, field)
	}
	return schema.New(unit, fields...)
}
