package metafile

import (
	"example.com/ledger/internal/disk"
	"example.com/ledger/schema"
)

// SchemasFile is a second copy of the schema history in stream.json. Only repair reads it: segments
// record neither defaults nor the versions whose records were dropped, nor long names.
const SchemasFile = "schemas.json"

// schemasVersionExtended is the version of a SchemasFile whose history is Extended.
const schemasVersionExtended = 2

// NeedsSchemasFile reports whether a stream with the history h has a SchemasFile.
func NeedsSchemasFile(h *schema.History) bool { return h.Len() > 1 || Extended(h) }

// Schemas is the content of SchemasFile.
type Schemas struct {
	Version int             `json:"version"`
	ID      string          `json:"id"`
	Schemas *schema.History `json:"schemas"`
}

// Encode returns the bytes of SchemasFile.
func (s Schemas) Encode() ([]byte, error) {
	s.Version = version
	if Extended(s.Schemas) {
		s.Version = schemasVersionExtended
	}
	return seal(s)
}

// DecodeSchemas reads SchemasFile. path is for errors only.
func DecodeSchemas(path string, b []byte) (Schemas, error) {
	var s Schemas
	if err := openUpTo(schemasVersionExtended, path, b, &s); err != nil {
		return Schemas{}, err
	}
	if _, err := ParseID(s.ID); err != nil || s.Schemas == nil {
		return Schemas{}, &disk.CorruptError{Path: path, Offset: -1, Detail: "a field is missing", Err: err}
	}
	return s, nil
}
