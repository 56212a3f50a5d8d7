package roles

import (
	"encoding/json"

	"example.com/ledger/schema"
)

// MetadataKey is the key under which the metadata of an Arrow or Parquet file has the stream's meanings, as JSON.
const MetadataKey = "ledger.meanings"

// Exported returns what h states, under the names that the fields have in s, or nil if that is nothing.
func Exported(h *schema.History, s *schema.Schema) *schema.Meanings {
	m := Rename(h, func(original string) string {
		field, _ := h.Member(s, original)
		return field.Name
	})
	if m.IsZero() {
		return nil
	}
	return m
}

// Metadata returns the value for MetadataKey.
func Metadata(m *schema.Meanings) string {
	text, _ := json.Marshal(m) // it has only strings and integers
	return string(text)
}
