package faults

import (
	"example.com/ledger/internal/access"
	"example.com/ledger/stream"
)

// The engine's functions on a file system that fails.
var (
	createOn = stream.Internal(access.Key{}).Create
	openOn   = stream.Internal(access.Key{}).Open
	alterOn  = stream.Internal(access.Key{}).Alter
)
