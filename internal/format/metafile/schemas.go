package metafile

import (
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

// SchemasFile is a second copy of the schema history and the meanings in stream.json. Only repair reads it: segments
// record neither defaults nor the versions whose records were dropped, nor long names, nor meanings.
const SchemasFile = "schemas.json"

// schemasVersionExtended is the version of a SchemasFile whose history is Extended.
const schemasVersionExtended = 2

// schemasVersionMeanings is the version of a SchemasFile with required meanings, which an older release's repair
// would leave out of stream.json.
const schemasVersionMeanings = 3

// NeedsSchemasFile reports whether a stream with the history h has a SchemasFile.
func NeedsSchemasFile(h *schema.History) bool {
	return h.Len() > 1 || Extended(h) || h.Meanings() != nil
}

// Schemas is the content of SchemasFile.
type Schemas struct {
	Version int             `json:"version"`
	ID      string          `json:"id"`
	Schemas *schema.History `json:"schemas"`
}

// storedSchemas is Schemas as it is in the file. The JSON of a history omits its meanings.
type storedSchemas struct {
	Schemas
	Meanings *schema.Meanings `json:"meanings,omitempty"`
}

// Encode returns the bytes of SchemasFile.
func (s Schemas) Encode() ([]byte, error) {
	s.Version = version
	if Extended(s.Schemas) {
		s.Version = schemasVersionExtended
	}
	if s.Schemas.Meanings().IsRequired() {
		s.Version = schemasVersionMeanings
	}
	return seal(storedSchemas{Schemas: s, Meanings: s.Schemas.Meanings()})
}

// DecodeSchemas reads SchemasFile. path is for errors only.
func DecodeSchemas(path string, b []byte) (Schemas, error) {
	var stored storedSchemas
	if err := openUpTo(schemasVersionMeanings, path, b, &stored); err != nil {
		return Schemas{}, err
	}
	s := stored.Schemas
	if _, err := ParseID(s.ID); err != nil || s.Schemas == nil {
		return Schemas{}, &disk.CorruptError{Path: path, Offset: -1, Detail: "a field is missing", Err: err}
	}
	s.Schemas = s.Schemas.WithMeanings(stored.Meanings)
	return s, nil
}
