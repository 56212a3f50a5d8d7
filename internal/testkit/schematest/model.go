// Package schematest is a naive model of a stream whose schema changes, for tests. It keeps every
// record as a map, and shares no conversion code with package schema.
package schematest

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"example.com/ledger/schema"
)

// A Model holds the versions and records that a stream should have. Sequence numbers start at 0.
type Model struct {
	// Views has one entry for each version, oldest first.
	Views []View
	// Keep lists original field names that RandomChange never retires.
	Keep []string

	fields  []field
	records []record
	names   int
}

// A View is one version as a program sees it.
type View struct {
	Schema *schema.Schema
	ids    []int
}

type field struct {
	schema.Field
	original string
	retired  bool
	initial  int64
}

type record struct {
	ts     int64
	values map[int]int64
}

// New returns the model of an empty stream.
func New(s *schema.Schema) *Model {
	m := &Model{Views: []View{{Schema: s}}}
	for i, f := range s.Fields() {
		m.fields = append(m.fields, field{Field: f, original: f.Name})
		m.Views[0].ids = append(m.Views[0].ids, i)
	}
	return m
}

// Len returns the number of records.
func (m *Model) Len() int { return len(m.records) }

// Newest returns the newest version.
func (m *Model) Newest() View { return m.Views[len(m.Views)-1] }

// RandomChange adds a version to the model, and returns the change that leads to it.
func (m *Model) RandomChange(rng *rand.Rand) schema.Change {
	var c schema.Change
	for c.IsZero() {
		for i := range m.fields {
			if !m.fields[i].retired {
				m.changeField(rng, &m.fields[i], &c)
			}
		}
		if len(m.fields) < schema.MaxFields && rng.IntN(2) == 0 {
			f := schema.Field{Name: m.newName(), Kind: schema.Kind(1 + rng.IntN(8)), Scale: uint8(rng.IntN(3))}
			added := field{Field: f, original: f.Name, initial: randomValue(rng, f.Kind)}
			m.fields = append(m.fields, added)
			c.Add = append(c.Add, schema.NewField{Field: f, Default: added.initial})
		}
	}
	var v View
	var visible []schema.Field
	for id, f := range m.fields {
		if !f.retired {
			v.ids, visible = append(v.ids, id), append(visible, f.Field)
		}
	}
	var err error
	if v.Schema, err = schema.New(m.Views[0].Schema.Unit(), visible...); err != nil {
		panic(err)
	}
	m.Views = append(m.Views, v)
	return c
}

func (m *Model) changeField(rng *rand.Rand, f *field, c *schema.Change) {
	to := schema.Kind(1 + rng.IntN(8))
	if rng.IntN(2) == 0 && to.Size() > f.Kind.Size() && (to.Signed() || !f.Kind.Signed()) {
		f.Kind = to
		c.Widen = append(c.Widen, f.Field)
	}
	last := f.original == m.fields[0].original // one field stays, so that a change is always possible
	switch dice := rng.IntN(12); {
	case dice == 0 && !last && !slices.Contains(m.Keep, f.original):
		f.retired = true
		c.Retire = append(c.Retire, f.Name)
	case dice == 1:
		c.Rename = append(c.Rename, schema.Rename{From: f.Name, To: m.newName()})
		f.Name = c.Rename[len(c.Rename)-1].To
	}
}

func (m *Model) newName() string {
	m.names++
	return fmt.Sprintf("f%d", m.names)
}

// randomValue is mostly small, so that most records fit earlier versions, and otherwise any value of the kind.
func randomValue(rng *rand.Rand, k schema.Kind) int64 {
	if rng.IntN(4) > 0 {
		return rng.Int64N(100)
	}
	shift := 64 - 8*k.Size()
	if k.Signed() {
		return int64(rng.Uint64()) >> shift
	}
	return int64(rng.Uint64() >> shift)
}

// RandomRows adds n records to the model, and returns them as a program of version v appends them.
// With small, every value fits all versions.
func (m *Model) RandomRows(rng *rand.Rand, v View, n int, small bool) []byte {
	from := m.Len()
	for range n {
		r := record{ts: int64(m.Len()+1) * 1000, values: map[int]int64{}}
		for i, id := range v.ids {
			if r.values[id] = randomValue(rng, v.Schema.Field(i).Kind); small {
				r.values[id] = rng.Int64N(100)
			}
		}
		m.records = append(m.records, r)
	}
	rows, _ := m.Rows(v, from, m.Len())
	return rows
}

// Rows returns the records [from, to) as a program of version v reads them. It is false if a value does not fit.
func (m *Model) Rows(v View, from, to int) ([]byte, bool) {
	width := v.Schema.Width()
	rows := make([]byte, (to-from)*width)
	for k, r := range m.records[from:to] {
		row := rows[k*width:]
		schema.PutSeq(row, uint64(from+k))
		schema.PutTime(row, r.ts)
		for i, id := range v.ids {
			value, ok := r.values[id]
			if !ok {
				value = m.fields[id].initial
			}
			var err error
			if m.fields[id].Kind == schema.U64 {
				err = v.Schema.PutUint(row, i, uint64(value))
			} else {
				err = v.Schema.PutInt(row, i, value)
			}
			if err != nil {
				return nil, false
			}
		}
	}
	return rows, true
}
