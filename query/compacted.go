package query

import (
	"iter"
	"slices"

	"example.com/ledger/internal/format/fieldname"
	"example.com/ledger/stream"
)

// missCompacted reports the part of [from, to) in which compaction has removed records.
func (q *Query) missCompacted(from, to uint64) error {
	d, ok := q.v.Compacted()
	if d.From, d.To = max(d.From, stream.Seq(from)), min(d.To, stream.Seq(to)); !ok || d.From >= d.To {
		return nil
	}
	return q.miss(&d)
}

// declaredSet returns the sorted names of fields, with one name for all words of an ID.
func declaredSet(fields []string) []string {
	names := make([]string, len(fields))
	for i, name := range fields {
		names[i] = fieldname.Declared(name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// listRuns bounds the runs of base records that a scan lists at a time. Each is a part of about 200 bytes.
const listRuns = 4096

// listRanges divides [from, to) into ranges that have at most listRuns runs of base records each.
func listRanges(v *stream.Snapshot, from, to uint64, reverse bool) iter.Seq2[uint64, uint64] {
	return func(yield func(from, to uint64) bool) {
		end := min(stream.Seq(to), v.Horizon())
		if stream.Seq(from) >= end {
			yield(from, to)
			return
		}
		var cuts []uint64
		runs := 0
		for p, err := range v.Parts(stream.Seq(from), end) {
			if runs++; err == nil && runs >= listRuns { // the scan reports errors
				cuts, runs = append(cuts, uint64(p.End)), 0
			}
		}
		cuts = slices.Concat([]uint64{from}, cuts, []uint64{to})
		for i := range len(cuts) - 1 {
			if reverse {
				i = len(cuts) - 2 - i
			}
			if !yield(cuts[i], cuts[i+1]) {
				return
			}
		}
	}
}

// eachIn is cursor.each over the parts of [from, to), which it lists a range at a time.
func (w *worker) eachIn(v *stream.Snapshot, from, to uint64, way *walk, take func([]uint32, int),
	give func() bool) error {
	more := true
	lookup := way.lookup
	if lookup == nil && !way.unindexed {
		lookup = indexLookup(v, w.where)
	}
	w.listsUnsifted = way.spreadIDs && lookup != nil
	if w.listsUnsifted {
		lookup.ScanShortRuns = true
	}
	for from, to := range listRanges(v, from, to, way.reverse) {
		w.parts = candidateParts(w.parts[:0], v, from, to, w.where, lookup)
		if way.passed != nil {
			way.pass(unlisted(w.parts, from, min(to, uint64(v.End()))))
		}
		way.parts = way.edits.apply(v.Schema(), w.parts, from, to)
		if err := w.each(way, take, func() bool { more = give(); return more }); err != nil || !more {
			return err
		}
	}
	return nil
}
