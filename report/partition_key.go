package report

// A KeyedSource is a Source that knows how records are routed to its partitions. Without that
// knowledge, queries can order the records of different partitions only by ts.
type KeyedSource interface {
	Source
	// PartitionKey returns the routing field, or "" if there is none.
	PartitionKey() string
}

func (x *execution) partitionKey() string {
	if keyed, ok := x.source.(KeyedSource); ok {
		return keyed.PartitionKey()
	}
	return ""
}
