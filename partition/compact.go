package partition

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/stream"
)

// ErrGrowCompacted is the refusal to add partitions to a compacted set. It matches stream.ErrOption.
var ErrGrowCompacted = fmt.Errorf("%w: a compacted set cannot grow: "+
	"a tombstone that expires in a new partition would expose the record in the old one", stream.ErrOption)

// CheckCompaction returns stream.ErrOption unless a set that is routed by the field key can be compacted
// with c. The key is "" for a KeyFunc.
func CheckCompaction(c stream.Compaction, key string) error {
	isKey := func(name string) bool { return strings.TrimSpace(name) == key }
	if c.Key == "" || key != "" && slices.ContainsFunc(strings.Split(c.Key, ","), isKey) {
		return nil
	}
	return fmt.Errorf("%w: the compaction key (%s) must include the field that routes records to partitions, "+
		"so that all records of a key are in one partition", stream.ErrOption, c.Key)
}

// Compact compacts one partition after the other. See stream.Stream.Compact.
func (s *Stream) Compact(ctx context.Context) ([]stream.CompactReport, error) {
	var reports []stream.CompactReport
	for i, part := range s.parts {
		report, err := part.Compact(ctx)
		if err != nil {
			return reports, fmt.Errorf("partition %d: %w", i, err)
		}
		reports = append(reports, report)
	}
	return reports, nil
}
