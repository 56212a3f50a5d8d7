package faults

import (
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/verify"
)

var (
	openReaderOn = streamtest.OpenReader
	verifyOn     = verify.StreamOn
)

// The engine's functions on a file system that fails.
var (
	createOn = streamtest.Create
	openOn   = streamtest.Open
	alterOn  = streamtest.Alter
)
