package faults

import (
	"example.com/ledger/internal/base/access"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

var (
	openReaderOn = stream.Internal(access.Key{}).OpenReader
	verifyOn     = verify.StreamOn
)

// The engine's functions on a file system that fails.
var (
	createOn = stream.Internal(access.Key{}).Create
	openOn   = stream.Internal(access.Key{}).Open
	alterOn  = stream.Internal(access.Key{}).Alter
)
