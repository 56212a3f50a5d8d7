package source

import (
	"math"
	"slices"
	"strings"
	"time"

	"example.com/ledger/schema"
)

// An import need not parse a file whose records the stream has, if those records and the file's first rows give the
// same summary, notes and refusals. This file says when they do.

// Sample returns the first records of a file that has given total records before, in place of calls of Next. ok means
// that each of the file's other lines is a record too, and that Finish need not see them.
func (r *Reader) Sample(d Digest, total uint64) (records []byte, ok bool) {
	const sampleSize = 256
	t, isCSV := r.table.(*csvTable)
	if !isCSV || t.sheet || len(r.changes) > 0 || len(r.in.Partition) > 0 || r.mayRound() {
		return nil, false
	}
	width := r.schema.Width()
	records = make([]byte, int(min(total, sampleSize))*width)
	linesAbove := uint64(0)
	for at := 0; at < len(records); at += width {
		if good, err := r.Step(records[at:][:width]); !good || err != nil {
			return nil, false
		}
		if at == 0 {
			linesAbove = uint64(t.Line() - 1)
		}
	}
	if total == 0 || linesAbove+total != d.Lines || t.Unwanted() > 0 || r.raw != nil {
		return nil, false
	}
	for _, end := range r.env.ends {
		if end() != nil {
			return nil, false
		}
	}
	return records, len(r.env.notes) == 0 // a later row may withdraw a note, such as that a column is empty
}

// mayRound reports whether a value may count as rounded, which its record does not show.
func (r *Reader) mayRound() bool {
	return r.env.round || slices.ContainsFunc(r.bindings, func(b binding) bool {
		return b.rule.As.rounds || strings.HasPrefix(b.rule.As.format.String(), "midnight")
	})
}

// Accepts reports whether the row of a stored record would give that record again. A file's fingerprint has neither the
// ticks nor --fold.
func (r *Reader) Accepts(rec []byte) bool {
	if r.steps != nil && r.steps.See(rec) != nil {
		return false
	}
	second := schema.Time(rec) / r.schema.Unit().PerSecond()
	if second < r.unfolded.from || second >= r.unfolded.to {
		r.unfolded = unfoldedAround(time.Unix(second, 0).In(r.env.times.Zone))
	}
	return r.unfolded.from <= second && second < r.unfolded.to
}

// A period is the Unix times in [from, to).
type period struct{ from, to int64 }

// unfoldedAround returns the times with the offset of t that the clocks show only once.
func unfoldedAround(t time.Time) period {
	repeated := func(change time.Time) int64 {
		_, before := change.Add(-time.Second).Zone()
		_, after := change.Zone()
		return int64(max(before-after, 0))
	}
	p := period{math.MinInt64, math.MaxInt64}
	begin, end := t.ZoneBounds()
	if !begin.IsZero() {
		p.from = begin.Unix() + repeated(begin)
	}
	if !end.IsZero() {
		p.to = end.Unix() - repeated(end)
	}
	return p
}
