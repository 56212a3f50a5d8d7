package query

import (
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// Columns are named by their field's number; these two are not fields.
const (
	colTime = segment.TimeField // -1
	colSeq  = -2
)

// midColumn is the column that has the sum of two fields: twice their mean. Which
// ones is for the query to decide; there is at most one.
func midColumn(s *schema.Schema) int { return s.NumFields() }

// A column is a field of the records, or seq, or ts.
type column struct {
	id    int
	name  string
	kind  schema.Kind
	scale uint8
	unit  schema.Unit // of ts and other times; else 0
}

// lookup finds the column of a name.
func lookup(s *schema.Schema, name string, pos int) (column, error) {
	switch name {
	case "seq":
		return column{id: colSeq, name: name, kind: schema.U64}, nil
	case "ts":
		return column{id: colTime, name: name, kind: schema.I64, unit: s.Unit()}, nil
	}
	i, ok := s.Index(name)
	if !ok {
		return column{}, badAt(pos, "there is no field %s; there are %s", quote(name), fieldNames(s))
	}
	return columnAt(s, i), nil
}

// columnAt returns the column of a number.
func columnAt(s *schema.Schema, id int) column {
	switch id {
	case colSeq:
		return column{id: id, name: "seq", kind: schema.U64}
	case colTime:
		return column{id: id, name: "ts", kind: schema.I64, unit: s.Unit()}
	}
	if id == midColumn(s) {
		return column{id: id, name: "mid", kind: schema.I64}
	}
	f := s.Field(id)
	c := column{id: id, name: f.Name, kind: f.Kind, scale: f.Scale}
	if f.IsTime() {
		c.unit = s.Unit()
	}
	return c
}

func fieldNames(s *schema.Schema) string {
	names := "seq, ts"
	for i := range s.NumFields() {
		names += ", " + s.Field(i).Name
	}
	return names
}
