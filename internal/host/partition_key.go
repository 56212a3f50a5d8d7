package host

import (
	"example.com/ledger/report"
	"example.com/ledger/store"
)

var _ report.KeyedSource = source{}

// PartitionKey implements report.KeyedSource.
func (s source) PartitionKey() string { return store.KeyIn(s.d.Layout(), s.of.history, s.of.schema) }
