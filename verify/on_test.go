package verify_test

import (
	"example.com/ledger/internal/base/access"
	"example.com/ledger/stream"
)

// The engine on a model disk.
var (
	createOn = stream.Internal(access.Key{}).Create
	openOn   = stream.Internal(access.Key{}).Open
)
