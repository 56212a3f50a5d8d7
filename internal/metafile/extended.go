package metafile

import (
	"slices"

	"example.com/ledger/schema"
)

// ExtendedFields is what messages call the fields that Extended finds.
const ExtendedFields = "ID fields or field names longer than 12 bytes"

// Extended reports whether any version of a schema has an ID or a name longer than schema.NameMax. A release
// without these cannot parse such a schema and would call it corrupt, so every format that holds one has a
// higher version.
func Extended(h *schema.History) bool {
	for n := 1; n <= h.Len(); n++ {
		if ExtendedSchema(h.Version(n).Stored) {
			return true
		}
	}
	return false
}

// ExtendedSchema is Extended for one version, which may be nil.
func ExtendedSchema(s *schema.Schema) bool {
	for i := 0; s != nil && i < s.NumFields(); i++ {
		if extendedField(s.MemberOf(i).Field) {
			return true
		}
	}
	return false
}

// ExtendedChange reports whether a schema is Extended after the change, which may be nil, whatever it was before.
func ExtendedChange(c *schema.Change) bool {
	if c == nil {
		return false
	}
	return slices.ContainsFunc(c.Add, func(f schema.NewField) bool { return extendedField(f.Field) }) ||
		slices.ContainsFunc(c.Rename, func(r schema.Rename) bool { return len(r.To) > schema.NameMax })
}

func extendedField(f schema.Field) bool { return f.Kind.IsID() || len(f.Name) > schema.NameMax }

// Extended reports whether the stream's schema is Extended.
func (s Stream) Extended() bool {
	if s.Schemas != nil {
		return Extended(s.Schemas)
	}
	return ExtendedSchema(s.Schema)
}
