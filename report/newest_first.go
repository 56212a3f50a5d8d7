package report

import (
	"iter"
	"slices"

	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// unsorted reports whether time goes back in a partition. An error concerns records that may be outside
// the query, and counts as unsorted.
func unsorted(v *stream.Snapshot) bool {
	sorted, err := query.TimesSorted(v)
	return err != nil || !sorted
}

// noteNewestFirst warns if the last record of a partition is older than its first.
func (x *execution) noteNewestFirst() {
	if slices.ContainsFunc(x.view.Snapshots, func(v *stream.Snapshot) bool {
		if v.Oldest() >= v.End() || !unsorted(v) {
			return false
		}
		first, err := v.Get(nil, v.Oldest())
		last, lastErr := v.Get(nil, v.End()-1)
		return err == nil && lastErr == nil && schema.Time(last) < schema.Time(first)
	}) {
		x.note("the newest records are first, so these are not the latest in time; use --order time")
	}
}

// noteFillOrder tells that the order of the file has decided that of fills with equal times.
func (x *execution) noteFillOrder(o query.FillOrder) {
	if o.Reversed > 0 {
		x.note("in %s, fills with equal times count in reverse, because they are stored newest first; "+
			"--order seq takes them as stored", units.Plural(uint64(o.Reversed), "position"))
	}
}

// checkBarOrder refuses bars of trades that are stored newest first, and warns of late trades.
func (x *execution) checkBarOrder(bars iter.Seq[query.Bar]) error {
	forward, backward := 0, 0
	for bar := range bars {
		if bar.End > bar.Start {
			forward++
		} else if bar.End < bar.Start {
			backward++
		}
	}
	switch {
	case backward > forward:
		return invalid("the newest trades are first, and bars need them in time order; copy them with " +
			"ledgerctl dump OLD --reverse | ledgerctl append NEW")
	case backward > 0:
		x.note("records are not in the order of time: %d of the bars end before they start", backward)
	}
	return nil
}
