package dictionary

import (
	"example.com/ledger/internal/access"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI's methods are documented at the functions that they call.
type internalAPI struct{}

func (internalAPI) Decode(path string, b []byte, id [16]byte) (*Dictionary, error) {
	return decode(path, b, id)
}

func (internalAPI) Replicate(content []byte, id [16]byte, field string, texts []string,
	highest uint64, details ...Entry) (next []byte, numbers []uint64, err error) {
	return replicate(content, id, field, texts, highest, details...)
}
