// Package columns finds the columns of a stream's records that an export asks for by
// name: seq and ts, which every record has, and the fields of its schema.
package columns

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// Seq is the Number of seq. Fields count from 0, and ts is segment.TimeField.
const Seq = -2

// A Column is one column of records.
type Column struct {
	Number int          // of a field or an ID's first word, segment.TimeField or Seq
	Field  schema.Field // seq is a U64 and ts an I64
}

// IsTime reports whether the values are times in the stream's unit.
func (c Column) IsTime() bool { return c.Number == segment.TimeField || c.Field.IsTime() }

// Choose returns the columns of these names, in their order; all of them if there are no
// names: seq, ts and the fields. A name that no column has, or that is there twice, is
// segment.ErrField.
func Choose(s *schema.Schema, names []string) ([]Column, error) {
	all := []Column{
		{Seq, schema.Field{Name: "seq", Kind: schema.U64}},
		{segment.TimeField, schema.Field{Name: "ts", Kind: schema.I64}},
	}
	for _, m := range s.Members() {
		all = append(all, Column{m.Index, m.Field})
	}
	if len(names) == 0 {
		return all, nil
	}
	chosen := make([]Column, 0, len(names))
	for i, name := range names {
		at := slices.IndexFunc(all, func(c Column) bool { return c.Field.Name == name })
		if at < 0 {
			return nil, fmt.Errorf("%w: %q in %s", segment.ErrField, name,
				strings.TrimSpace("seq ts "+s.String()))
		}
		if slices.Contains(names[:i], name) {
			return nil, fmt.Errorf("%w: %q is named twice", segment.ErrField, name)
		}
		chosen = append(chosen, all[at])
	}
	return chosen, nil
}

// Digits is how many decimal digits the values of a kind have at most.
func Digits(k schema.Kind) int {
	return [...]int{schema.I8: 3, schema.U8: 3, schema.I16: 5, schema.U16: 5, schema.I32: 10,
		schema.U32: 10, schema.I64: 19, schema.U64: 20}[k]
}
