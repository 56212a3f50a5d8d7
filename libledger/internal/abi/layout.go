package abi

import (
	"errors"
	"fmt"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A Layout is a ledger_layout: a struct as the host's compiler has laid it out.
type Layout struct {
	Unit   string
	Size   uint64
	Fields []Field
}

// A Field is a ledger_field.
type Field struct {
	Name, Kind         string
	Offset, Size, Type uint32
}

// The values of enum ledger_type.
const (
	otherType = iota
	signedType
	unsignedType
	bytesType
)

// FieldsMax is the most fields that a Layout can have.
const FieldsMax = len(head) + schema.MaxFields

// head has the members that every record begins with.
var head = [...]schema.Member{
	{Name: "seq", Kind: schema.U64, Offset: 0},
	{Name: "ts", Kind: schema.I64, Offset: 8},
}

// schema returns the schema whose records have this layout, and the names of the fields that hold symbols.
func (l Layout) schema() (s *schema.Schema, symbolic []string, err error) {
	unit, err := schema.ParseUnit(l.Unit)
	if err != nil {
		return nil, nil, err
	}
	var fields []schema.Field
	for i, f := range l.Fields {
		kind, isDict := strings.CutSuffix(f.Kind, ":dict")
		if i < len(head) && f.Name+":"+f.Kind == head[i].String() {
			continue
		}
		if i < len(head) {
			return nil, nil, errHead
		}
		field, err := schema.ParseField(f.Name + ":" + kind)
		if err != nil {
			return nil, nil, err
		}
		if isDict && (field.Kind.IsID() || field.Scale != 0) {
			return nil, nil, fmt.Errorf("%w: %v cannot hold symbols", schema.ErrSchema, field)
		}
		if isDict {
			symbolic = append(symbolic, f.Name)
		}
		fields = append(fields, field)
	}
	if len(l.Fields) < len(head) {
		return nil, nil, errHead
	}
	if s, err = schema.New(unit, fields...); err != nil {
		return nil, nil, err
	}
	return s, symbolic, l.check(s)
}

var errHead = fmt.Errorf("%w: a layout begins with seq, of kind u64, and ts, of kind i64", stream.ErrSchemaMismatch)

func members(s *schema.Schema) []schema.Member { return append(head[:], s.Members()...) }

// check returns every difference between the struct and the records of its schema.
func (l Layout) check(s *schema.Schema) error {
	var differences []error
	for i, m := range members(s) {
		want := Field{Offset: uint32(m.Offset), Size: uint32(m.Kind.Size()), Type: typeOf(m.Kind)}
		got := Field{Offset: l.Fields[i].Offset, Size: l.Fields[i].Size, Type: l.Fields[i].Type}
		if got != want {
			differences = append(differences, fmt.Errorf("%v needs %v, and the struct has %v", m.Field, want, got))
		}
	}
	if l.Size != uint64(s.Width()) {
		differences = append(differences, fmt.Errorf("a record has %d bytes, and the struct has %d", s.Width(), l.Size))
	}
	if differences == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", stream.ErrSchemaMismatch, errors.Join(differences...))
}

func typeOf(k schema.Kind) uint32 {
	switch {
	case k.IsID():
		return bytesType
	case k.Signed():
		return signedType
	}
	return unsignedType
}

func (f Field) String() string {
	what := "another type"
	switch f.Type {
	case signedType:
		what = "a signed integer"
	case unsignedType:
		what = "an unsigned integer"
	case bytesType:
		what = "an array"
	}
	return fmt.Sprintf("%s of %d bytes at offset %d", what, f.Size, f.Offset)
}
