package roles

import (
	"encoding/json"

	"example.com/ledger/schema"
)

// MetadataKey is the key under which the metadata of an Arrow or Parquet file has the stream's meanings, as JSON.
const MetadataKey = "ledger.meanings"

// Exported returns the meanings of h for a new stream with the schema s, which is one of its versions, or nil if there
// are none.
func Exported(h *schema.History, s *schema.Schema) *schema.Meanings {
	m := Copied(h, s, s, func(original string) string {
		field, _ := h.Member(s, original)
		return field.Name
	})
	if m.IsZero() {
		return nil
	}
	return m
}

// Copied is Rename for a copy of the version from that has the schema to. The copy does not know a field's former
// names, so it states the roles that rest on those.
func Copied(h *schema.History, from, to *schema.Schema, newName func(field string) string) *schema.Meanings {
	m := Rename(h, newName)
	copied := Resolve(schema.NewHistory(to).WithMeanings(m.Clone()), to, nil, nil)
	for role, field := range Resolve(h, from, nil, nil).All() {
		name := newName(field)
		isLost := name != "" && copied.Field(role) != name
		hasOtherRole := Of(name) != "" && Of(name) != role
		if isLost && !hasOtherRole && !copied.has(role) {
			m.Roles[role] = name
		}
	}
	return m
}

// Metadata returns the value for MetadataKey.
func Metadata(m *schema.Meanings) string {
	text, _ := json.Marshal(m) // it has only strings and integers
	return string(text)
}
