package verify_test

import "example.com/ledger/internal/testkit/streamtest"

// The engine on a model disk.
var (
	createOn = streamtest.Create
	openOn   = streamtest.Open
)
