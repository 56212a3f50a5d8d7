package report

import (
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// unsorted reports whether time goes back in a partition. An error concerns records that may be outside
// the query, and counts as unsorted.
func unsorted(v *stream.Snapshot) bool {
	sorted, err := query.TimesSorted(v)
	return err != nil || !sorted
}

// noteFillOrder tells that the order of the file has decided that of fills with equal times.
func (r *positionsRun) noteFillOrder(o query.FillOrder) {
	if o.Reversed > 0 {
		r.note("in %s, fills with equal times count in reverse, because they are stored newest first; "+
			"--order seq takes them as stored", units.Plural(uint64(o.Reversed), "position"))
	}
}
