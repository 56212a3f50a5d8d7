package partition

import "example.com/ledger/internal/base/access"

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI's methods are documented at the functions that they call.
type internalAPI struct{}

func (internalAPI) CreateClosed(dir string, o Options) error {
	return createClosed(dir, o)
}
