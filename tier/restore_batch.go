package tier

import (
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
)

// openBatch returns how many records follow the last complete batch in a file of producers. An upload
// cuts that file at the root's end, so a batch that crosses the end is not in it.
func (r *restore) openBatch(producers []byte) uint64 {
	id, err := metafile.ParseID(r.root.Stream)
	if err != nil || r.report.Tail > 0 { // a piece of the tail ends with a batch
		return 0
	}
	table, err := producer.Decode(producers, id)
	if err != nil {
		return 0 // the stream has no producers, or opening it reports the damage
	}
	complete := uint64(r.report.First)
	table.Cut(r.end, func(newest producer.Batch) bool {
		complete = max(complete, newest.End())
		return false
	})
	return r.end - min(complete, r.end)
}
