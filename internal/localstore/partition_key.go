package localstore

import "example.com/ledger/report"

var _ report.KeyedSource = source{}

// PartitionKey implements report.KeyedSource.
func (s source) PartitionKey() string { return s.d.Layout().Key }
