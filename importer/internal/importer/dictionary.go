package importer

import (
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/access"
)

// openDictionary returns a stream's dictionary without reading the entries of a large one. If a lookup
// fails, so does Save, which precedes each append.
func openDictionary(dir string, id [16]byte) (*dictionary.Dictionary, error) {
	return dictionary.Internal(access.Key{}).OpenOnDemand(dir, id, nil)
}
