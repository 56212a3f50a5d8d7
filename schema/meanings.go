package schema

import (
	"maps"
)

// Meanings tells queries how to interpret a stream's fields and values. It changes neither the records nor the schema.
//
//	&schema.Meanings{
//		Roles:  map[string]string{"status": "state"},
//		Values: map[string]map[string]string{"side": {"1": "buy", "0": "sell"}},
//		Null:   map[string]int64{"price": 0},
//	}
//
// A caller may use any alias of a role, and any current or former name of a field. A stream's own copy uses each role's
// standard name and each field's original name (see History.Original). That copy is shared, so change only a Clone.
type Meanings struct {
	// Revision rises with each change. The stream sets it.
	Revision uint64 `json:"revision,omitempty"`
	// Roles maps a role, such as px, sym or status, to the field that plays it. "" means that no field has the role.
	Roles map[string]string `json:"roles,omitempty"`
	// Values maps a field name and a stored value to the word that the value stands for: a side, kind or status. A
	// value is a decimal integer, or the string of a dictionary or char field. Several values may share a word.
	Values map[string]map[string]string `json:"values,omitempty"`
	// Null maps a field name to the stored integer that means "no value", as Schema.Int returns it.
	Null map[string]int64 `json:"null,omitempty"`
	// Holds says what each record represents: HoldsFills, HoldsOrders, HoldsTable, or "" if that is not stated.
	Holds string `json:"holds,omitempty"`
	// Required means that a release of Ledger that does not support meanings would misread the stream, and must refuse
	// to open it. The stream sets Required and never clears it.
	Required bool `json:"required,omitempty"`
}

// The values of Meanings.Holds.
const (
	HoldsFills  = "fills"  // each record is a fill
	HoldsOrders = "orders" // each record is a state of an order
	HoldsTable  = "table"  // the records are not about trading, whatever their fields are called
)

// IsZero reports whether nothing is stated. m may be nil.
func (m *Meanings) IsZero() bool { return m.Equal(nil) }

// Equal reports whether m and other state the same meanings, ignoring Revision and Required. Either may be nil.
func (m *Meanings) Equal(other *Meanings) bool {
	if m == nil {
		m = &Meanings{}
	}
	if other == nil {
		other = &Meanings{}
	}
	return m.Holds == other.Holds && maps.Equal(m.Roles, other.Roles) && maps.Equal(m.Null, other.Null) &&
		maps.EqualFunc(m.Values, other.Values, maps.Equal[map[string]string, map[string]string])
}

// Clone returns a copy that shares nothing with m, and whose maps are not nil. m may be nil.
func (m *Meanings) Clone() *Meanings {
	c := &Meanings{Roles: map[string]string{}, Values: map[string]map[string]string{}, Null: map[string]int64{}}
	if m == nil {
		return c
	}
	c.Revision, c.Holds, c.Required = m.Revision, m.Holds, m.Required
	maps.Copy(c.Roles, m.Roles)
	maps.Copy(c.Null, m.Null)
	for field, words := range m.Values {
		c.Values[field] = maps.Clone(words)
	}
	return c
}

// Newest returns other if it has a higher revision, and otherwise m. Either may be nil, which counts as oldest.
func (m *Meanings) Newest(other *Meanings) *Meanings {
	if m == nil || (other != nil && other.Revision > m.Revision) {
		return other
	}
	return m
}

// IsRequired returns m.Required, or false if m is nil.
func (m *Meanings) IsRequired() bool { return m != nil && m.Required }

// Meanings returns the stream's hints for queries (see the type Meanings), or nil if none were ever set. h may be nil.
func (h *History) Meanings() *Meanings {
	if h == nil {
		return nil
	}
	return h.meanings
}

// WithMeanings returns a copy of h whose Meanings are m, which may be nil. Histories derived from the result inherit m.
// MarshalJSON does not encode m.
func (h *History) WithMeanings(m *Meanings) *History {
	if m == h.meanings {
		return h
	}
	with := *h
	with.meanings = m
	return &with
}
