package query

import (
	"context"
	"slices"
	"sort"

	"example.com/ledger/stream"
)

// spareGroupedFiles drops the stretches in which time only steps back from one symbol to another, as in a statement
// that is sorted by symbol. Their file shows that, or without one their day.
func (t *timeline) spareGroupedFiles(ctx context.Context, snapshot int) error {
	c, q := &t.courses[snapshot], t.fills[snapshot]
	kept := c.falling[:0]
	// The stretches ascend, so one reading of a file decides about all that begin before its end.
	var judgedTo stream.Seq
	var isGrouped bool
	for _, s := range c.falling {
		if s.from >= judgedTo {
			from, to := c.fileOrDayOf(s.from)
			rises, err := t.symbolsRise(ctx, *q, from, to)
			if err != nil {
				return err
			}
			judgedTo, isGrouped = to, rises
		}
		if !isGrouped {
			kept = append(kept, s)
		}
	}
	c.falling = kept
	return nil
}

// fileOrDayOf returns the range of the imported file that has a record, or that of its day if it follows all files.
func (c *course) fileOrDayOf(seq stream.Seq) (from, to stream.Seq) {
	file, _ := slices.BinarySearch(c.fileEnds, seq+1)
	if file == len(c.fileEnds) {
		day := sort.Search(len(c.days)-1, func(i int) bool { return c.days[i].to > seq })
		return c.days[day].from, c.days[day].to
	}
	if file > 0 {
		from = c.fileEnds[file-1]
	}
	return from, c.fileEnds[file]
}

// symbolsRise reports whether the times of some symbol step forward in a range, and those of none step back.
func (t *timeline) symbolsRise(ctx context.Context, q Query, from, to stream.Seq) (rises bool, _ error) {
	if t.symbol == "" {
		return false, nil
	}
	last := map[int64]int64{}
	for r, err := range q.Seqs(from, to).storedRows(ctx, append(slices.Clone(t.fields), t.symbol)...) {
		if err != nil {
			return false, err
		}
		for i, symbol := range r.Bits(len(t.fields)) {
			if t.isAmendment(r, i) {
				continue
			}
			ts := r.Bits(0)[i]
			previous, isKnown := last[symbol]
			if isKnown && ts < previous {
				return false, nil
			}
			if isKnown && ts > previous {
				rises = true
			}
			last[symbol] = ts
		}
	}
	return rises, nil
}
