package iceberg

import (
	"slices"

	"github.com/apache/iceberg-go"

	"example.com/ledger/internal/export/parquet"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/tier"
)

// schemaOf returns the columns of a stream's Parquet files, with their field ids: see the options
// Iceberg and AllNanos of package parquet.
func schemaOf(s *schema.Schema, allNanos bool) *iceberg.Schema {
	var fields []iceberg.NestedField
	var last []string
	add := func(name string, t iceberg.Type) {
		fields = append(fields, iceberg.NestedField{ID: len(fields) + 1, Name: name, Type: t, Required: true})
	}
	addTime := func(name string) {
		add(name, iceberg.PrimitiveTypes.TimestampTz)
		switch exact, displaced := parquet.NanosName(s, name); {
		case s.Unit() != schema.Nanosecond:
		case !displaced:
			add(exact, iceberg.PrimitiveTypes.Int64)
		case allNanos:
			last = append(last, exact)
		}
	}
	add("seq", iceberg.PrimitiveTypes.Int64)
	addTime("ts")
	for _, m := range s.Members() {
		switch {
		case m.IsTime():
			addTime(m.Name)
		case m.Kind.IsID():
			add(m.Name, iceberg.PrimitiveTypes.String)
			fields[len(fields)-1].Required = false // no ID is null
		default:
			add(m.Name, typeOf(m.Field))
		}
	}
	for _, name := range last {
		add(name, iceberg.PrimitiveTypes.Int64)
	}
	return iceberg.NewSchema(0, fields...)
}

// nullableColumns returns the columns of files with the schema s in which the streams have a null.
func nullableColumns(s *schema.Schema, tiers []*tier.Tier) (names []string, _ error) {
	for _, t := range tiers {
		h, err := t.Versions()
		if err != nil {
			return nil, err
		}
		for name := range roles.Resolve(h, s, nil, nil).Nulls() {
			names = append(names, name)
			if m, _ := s.Member(name); m.IsTime() {
				exact, _ := parquet.NanosName(s, name)
				names = append(names, exact)
			}
		}
	}
	return names, nil
}

// withOptional returns s with some more optional columns. Iceberg lets a table with files make that change.
func withOptional(s *iceberg.Schema, names []string) *iceberg.Schema {
	fields := s.Fields() // a copy
	for i, f := range fields {
		fields[i].Required = f.Required && !slices.Contains(names, f.Name)
	}
	return iceberg.NewSchemaWithIdentifiers(0, s.IdentifierFieldIDs, fields...)
}

// readsFilesOf reports whether Iceberg's rules let the schema s read files that were written with old. Each field
// must be in old: only an ID is optional.
func readsFilesOf(s, old *iceberg.Schema) bool {
	for _, field := range s.Fields() {
		before, ok := old.FindFieldByID(field.ID)
		if !ok || !promotes(before.Type, field.Type) {
			return false
		}
	}
	return true
}

// promotes reports whether the specification allows a field to change from one type to the other.
func promotes(from, to iceberg.Type) bool {
	narrow, wasDecimal := from.(iceberg.DecimalType)
	wide, isDecimal := to.(iceberg.DecimalType)
	if wasDecimal && isDecimal {
		return narrow.Scale() == wide.Scale() && narrow.Precision() <= wide.Precision()
	}
	return from.Equals(to) || from.Equals(iceberg.PrimitiveTypes.Int32) && to.Equals(iceberg.PrimitiveTypes.Int64)
}

// digits is how many decimal digits the values of a kind have at most.
var digits = [...]int{schema.I8: 3, schema.U8: 3, schema.I16: 5, schema.U16: 5, schema.I32: 10, schema.U32: 10,
	schema.I64: 19, schema.U64: 20}

func typeOf(f schema.Field) iceberg.Type {
	switch {
	case f.Scale > 0 || f.Kind == schema.U64:
		return iceberg.DecimalTypeOf(max(digits[f.Kind], int(f.Scale)), int(f.Scale))
	case f.Kind == schema.U32 || f.Kind == schema.I64:
		return iceberg.PrimitiveTypes.Int64
	}
	return iceberg.PrimitiveTypes.Int32
}
