package segment

import "example.com/ledger/internal/base/access"

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI holds the operations of Internal, which fields.go has. Each says why it cannot be public.
type internalAPI struct{}
