package query

import (
	"context"
	"slices"
	"sort"

	"example.com/ledger/stream"
)

// spareGroupedFiles drops the stretches in which time only steps back from one symbol to another, as in a statement
// that is sorted by symbol. Their file shows that, or without one their day.
func (t *timeline) spareGroupedFiles(ctx context.Context, snapshot int) (err error) {
	c, q := &t.courses[snapshot], t.fills[snapshot]
	var judged stream.Seq
	var rises bool
	c.falling = slices.DeleteFunc(c.falling, func(s stretch) bool {
		if s.from < judged || err != nil {
			return rises
		}
		day := c.days[sort.Search(len(c.days)-1, func(i int) bool { return c.days[i].to > s.from })]
		from, to := day.from, day.to
		if i, _ := slices.BinarySearch(c.fileEnds, s.from+1); i < len(c.fileEnds) {
			if from, to = 0, c.fileEnds[i]; i > 0 {
				from = c.fileEnds[i-1]
			}
		}
		rises, err = t.symbolsRise(ctx, *q, from, to)
		judged = to
		return rises
	})
	return err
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
			if previous, isKnown := last[symbol]; isKnown && ts < previous {
				return false, nil
			} else if isKnown && ts > previous {
				rises = true
			}
			last[symbol] = ts
		}
	}
	return rises, nil
}
