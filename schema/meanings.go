package schema

import (
	"maps"
)

// Meanings states how queries read the integers of a stream. It changes no record and no schema.
//
//	&schema.Meanings{
//		Roles:  map[string]string{"status": "state"},
//		Values: map[string]map[string]string{"side": {"1": "buy", "0": "sell"}},
//		Null:   map[string]int64{"price": 0},
//	}
//
// A caller may use any name of a role or field. A stream's own copy has the standard name of each role, and the
// first name of each field: see History.Original. That copy is shared, so Clone it before a change.
type Meanings struct {
	// Revision rises with each change. The stream sets it.
	Revision uint64 `json:"revision,omitempty"`
	// Roles has the field of each role, such as px, sym or status. "" means that no field has the role.
	Roles map[string]string `json:"roles,omitempty"`
	// Values has, by field, the word for each stored value. A value is a decimal integer, or the string of a
	// dictionary or char field. The words are sides, kinds or statuses, and several values may have one word.
	Values map[string]map[string]string `json:"values,omitempty"`
	// Null has, by field, the stored integer that means absent, as Schema.Int returns it.
	Null map[string]int64 `json:"null,omitempty"`
	// Holds is HoldsFills, HoldsOrders, or "" if it is not stated.
	Holds string `json:"holds,omitempty"`
	// Required means that a release without meanings would misread the stream, and so refuses it. The stream sets
	// it, and never clears it.
	Required bool `json:"required,omitempty"`
}

// The values of Meanings.Holds.
const (
	HoldsFills  = "fills"  // each record is a fill
	HoldsOrders = "orders" // each record is a state of an order
)

// IsZero reports whether nothing is stated. m may be nil.
func (m *Meanings) IsZero() bool { return m.Equal(nil) }

// Equal reports whether both state the same, whatever their revisions. Either may be nil.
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

// Newest returns other if it has a higher revision, and otherwise m. Either may be nil, which is the oldest.
func (m *Meanings) Newest(other *Meanings) *Meanings {
	if m == nil || (other != nil && other.Revision > m.Revision) {
		return other
	}
	return m
}

// IsRequired is Required for an m that may be nil.
func (m *Meanings) IsRequired() bool { return m != nil && m.Required }

// Meanings returns what the stream states, or nil if it has never stated anything. h may be nil.
func (h *History) Meanings() *Meanings {
	if h == nil {
		return nil
	}
	return h.meanings
}

// WithMeanings returns the same versions with other meanings, which may be nil. Histories that are derived from the
// result keep them. The JSON of a history omits them.
func (h *History) WithMeanings(m *Meanings) *History {
	if m == h.meanings {
		return h
	}
	with := *h
	with.meanings = m
	return &with
}
