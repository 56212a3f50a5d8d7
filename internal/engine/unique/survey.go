package unique

import (
	"strings"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A Survey tells a producer where a stream has the keys after some time, and which it lacks.
type Survey struct {
	From   stream.Seq `json:"from"`          // the records below have left the disk, and need not be read
	Before int64      `json:"before,string"` // the latest ts of those whose keys are not saved
	savedkeys.Gaps
}

// NewSurvey returns that for a key's fields. Without any, no saved key counts.
func NewSurvey(snap *stream.Snapshot, fields []string, after int64) (s Survey, err error) {
	saved := stream.Internal(access.Key{}).SavedKeys(snap)
	original := Original(snap.Versions(), fields)
	from, before := saved.AfterBucket(original, after)
	s.From, s.Before = stream.Seq(from), before
	s.Gaps, err = saved.Missing(original, from)
	return s, err
}

// Original returns the name of a key's fields that is the same in all versions of a schema.
func Original(h *schema.History, fields []string) string {
	var names []string
	for _, field := range fields {
		names = append(names, h.Original(field))
	}
	return strings.Join(names, ",")
}

// EarlierPartitions returns from how many of the first partitions keys have moved to one, in a set that has had those
// counts before. They move only to new partitions.
func EarlierPartitions(counts []int, index int) (earlier int) {
	for _, count := range counts {
		if count <= index {
			earlier = count
		}
	}
	return earlier
}
