package query

import (
	"strconv"

	"example.com/ledger/internal/format/syntax"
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

// lookup finds the column of a name, which must not be an ID.
func lookup(s *schema.Schema, name string, pos int) (column, error) {
	c, err := lookupAny(s, name, pos)
	if c.kind.IsID() {
		return column{}, notNumber(name, c.kind, pos)
	}
	return c, err
}

// lookupStored is lookup that also finds the words of IDs. It is not for names that users give.
func lookupStored(s *schema.Schema, name string) (column, error) {
	if i, ok := s.Index(name); ok {
		return columnAt(s, i), nil
	}
	return lookup(s, name, 0)
}

// lookupAny is lookup that also finds an ID, whose number is that of its first word.
func lookupAny(s *schema.Schema, name string, pos int) (column, error) {
	switch name {
	case "seq":
		return column{id: colSeq, name: name, kind: schema.U64}, nil
	case "ts":
		return column{id: colTime, name: name, kind: schema.I64, unit: s.Unit()}, nil
	}
	m, ok := s.Member(name)
	if !ok {
		return column{}, noField(s, name, pos)
	}
	if m.Kind.IsID() {
		return column{id: m.Index, name: name, kind: m.Kind}, nil
	}
	return columnAt(s, m.Index), nil
}

func noField(s *schema.Schema, name string, pos int) error {
	return &syntax.Error{Pos: pos, Missing: name,
		Msg: "there is no field " + strconv.Quote(name) + "; there are " + fieldNames(s)}
}

// head describes c as a column of results.
func (c column) head() Column {
	return Column{Name: c.name, Kind: c.kind, Scale: c.scale, Time: c.id == colTime}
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
	for _, m := range s.Members() {
		names += ", " + m.Name
	}
	return names
}
