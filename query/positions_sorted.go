package query

import (
	"context"
	"slices"

	"example.com/ledger/stream"
)

// If the headers show that a stream's times never go back, its fills are booked without reading their times. The
// column of times is about a fifth of the bytes that positions read.

// isWhole reports whether the fills come from one stream that has all its records.
func (p *positionRun) isWhole() bool {
	q := p.all
	return q.several == nil && len(q.v.Dropped()) == 0 && q.v.Horizon() == 0 && q.wholeRange("positions") == nil
}

func (p *positionRun) hasSortedTimes() bool {
	isSorted, _ := TimesSorted(p.all.v) // false after an error, which booking meets again
	return isSorted
}

// fieldsWithoutTime returns p.fields without ts. The other fields keep their places.
func (p *positionRun) fieldsWithoutTime() []string {
	place := p.empty.time
	switch {
	case !p.o.ByTime:
		return p.fields
	case place == len(p.fields)-1:
		return p.fields[:place]
	}
	fields := slices.Clone(p.fields)
	fields[place] = fields[1] // the quantity stands in, because it is read anyway
	return fields
}

// bookSorted is bookStored for a stream with sorted times.
func (p *positionRun) bookSorted(ctx context.Context, a *accounts) (selectedTimes, error) {
	var first, end stream.Seq
	err := p.all.eachRows(ctx, p.fieldsWithoutTime(), func(r *Rows) error {
		if end == 0 {
			first = r.Seq(0)
		}
		end = r.Seq(r.Len()-1) + 1
		return a.add(r)
	})
	if err != nil || end == 0 {
		return noTimes, err
	}
	return sortedTimesOf(ctx, p.all.ungrouped().Seqs(first, end))
}

// sortedTimesOf describes the times of the selected records, which are sorted. Some of them may be equal.
func sortedTimesOf(ctx context.Context, q *Query) (selectedTimes, error) {
	times := noTimes
	times.tied = true
	if err := new(*q).firstTime(ctx, &times.earliest); err != nil {
		return times, err
	}
	return times, q.Reverse().firstTime(ctx, &times.latest)
}
