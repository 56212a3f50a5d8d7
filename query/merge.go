package query

import (
	"context"
	"iter"
	"slices"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A rowStream is one of the snapshots whose Rows are merged.
type rowStream struct {
	stream int
	pull   func() (*Rows, error, bool)
	rows   *Rows // nil at the end
	at     int
	times  []int64  // of the records from at on
	places []uint32 // of the same records in the merged Rows
}

// A rowMerge yields the Rows of several snapshots as one, by time.
type rowMerge struct {
	q       *Query
	streams []*rowStream
	ts      int // the column of the times
	columns int // that were asked for
	left    int // records still wanted; -1 is all
	out     Rows

	active []*rowStream // that have records, in the order that breaks ties
	heads  []int64      // the next time of each; inverted in reverse
}

func (q *Query) mergedRows(ctx context.Context, fields []string) iter.Seq2[*Rows, error] {
	return func(yield func(*Rows, error) bool) {
		if q.err != nil {
			yield(nil, q.err)
			return
		}
		m, fields := q.rowMerge(fields)
		var from []stream.Seq
		if q.last > 0 && !q.reverse {
			var err error
			if from, err = q.lastOfAll(ctx); err != nil {
				yield(nil, err)
				return
			}
		}
		for i := range q.several {
			one := q.of(i)
			if one.last = 0; from != nil {
				one.Where(Ge("seq", from[i]))
			}
			one.limit = max(0, m.left)
			pull, stop := parallel.Pull(one.storedRows(ctx, fields...))
			defer stop()
			m.streams = append(m.streams, &rowStream{stream: i, pull: pull, at: -1})
		}
		if err := m.run(yield); err != nil {
			yield(nil, err)
		}
	}
}

// rowMerge returns the merge, and the fields to ask each snapshot for.
func (q *Query) rowMerge(fields []string) (*rowMerge, []string) {
	m := &rowMerge{q: q, left: -1}
	if q.limit > 0 {
		m.left = q.limit
	}
	if q.last > 0 && q.reverse && (m.left < 0 || q.last < m.left) {
		m.left = q.last
	}
	if len(fields) == 0 {
		fields = []string{"seq", "ts"}
		for i := range q.s.NumFields() {
			fields = append(fields, q.s.Field(i).Name)
		}
	}
	m.columns = len(fields)
	if m.ts = slices.Index(fields, "ts"); m.ts < 0 {
		m.ts = len(fields)
		fields = append(slices.Clone(fields), "ts")
	}
	return m, fields
}

// lastOfAll returns, for each snapshot, the number where the last records of all begin.
func (q *Query) lastOfAll(ctx context.Context) ([]stream.Seq, error) {
	back := *q
	back.reverse, back.limit, back.last = true, q.last, 0
	back.missing, back.whole = nil, false // named on the way forward
	from := make([]stream.Seq, len(q.several))
	for i, v := range q.several {
		from[i] = v.End()
	}
	for rows, err := range back.Rows(ctx, "ts") {
		if err != nil {
			return nil, err
		}
		for i := range rows.Len() {
			from[rows.Stream(i)] = rows.Seq(i)
		}
	}
	return from, nil
}

func (m *rowMerge) run(yield func(*Rows, error) bool) error {
	for m.left != 0 {
		for _, s := range m.streams {
			if s.at >= 0 && (s.rows == nil || s.at < s.rows.n) {
				continue
			}
			rows, err, ok := s.pull()
			if err != nil {
				return err
			}
			if s.rows, s.at = rows, 0; !ok {
				s.rows = nil
			}
		}
		if !m.fill() || !yield(&m.out, nil) {
			return nil
		}
	}
	return nil
}

// fill takes records until a snapshot has to be asked for more: what it has given is valid
// only until then. It reports whether there were any.
func (m *rowMerge) fill() bool {
	m.active = m.active[:0]
	for _, s := range m.streams {
		if s.rows != nil {
			s.times, s.places = s.rows.Bits(m.ts)[s.at:], s.places[:0]
			m.active = append(m.active, s)
		}
	}
	if len(m.active) == 0 {
		return false
	}
	out := &m.out
	if out.vals == nil {
		first := m.active[0].rows
		out.Columns, out.nulls = first.Columns[:m.columns], first.nulls[:m.columns]
		out.s, out.vals, out.segments = m.q.s, make([][]int64, m.columns), make([]segment.Segment, len(m.streams))
	}
	if m.left < 0 {
		out.n = m.interleave(rowsWindow)
	} else {
		out.n = m.interleave(min(rowsWindow, m.left))
		m.left -= out.n
	}
	out.from, out.seqs = slices.Grow(out.from[:0], out.n)[:out.n], slices.Grow(out.seqs[:0], out.n)[:out.n]
	for c := range out.vals {
		out.vals[c] = slices.Grow(out.vals[c][:0], out.n)[:out.n]
	}
	for _, s := range m.active {
		m.take(s)
	}
	return true
}

// interleave assigns places to at most limit records, and returns their number.
func (m *rowMerge) interleave(limit int) int {
	var invert int64
	if m.q.reverse {
		invert = -1
		slices.Reverse(m.active)
	}
	m.heads = m.heads[:0]
	for _, s := range m.active {
		m.heads = append(m.heads, s.times[0]^invert)
	}
	for n := range limit {
		next := firstLowest(m.heads)
		s := m.active[next]
		if s.places = append(s.places, uint32(n)); len(s.places) == len(s.times) {
			return n + 1
		}
		m.heads[next] = s.times[len(s.places)] ^ invert
	}
	return limit
}

// firstLowest returns the index of the first minimum. If it were inlined, the compiler would use
// unpredictable branches instead of conditional moves, because the result is used in an address.
//
//go:noinline
func firstLowest(values []int64) (at int) {
	lowest := values[0]
	for i := 1; i < len(values); i++ {
		if v := values[i]; v < lowest {
			at, lowest = i, v
		}
	}
	return at
}

// take copies a snapshot's records to their places.
func (m *rowMerge) take(s *rowStream) {
	for c, dst := range m.out.vals {
		src := s.rows.vals[c][s.at:][:len(s.places)]
		for i, place := range s.places {
			dst[place] = src[i]
		}
	}
	for i, place := range s.places {
		m.out.seqs[place], m.out.from[place] = uint64(s.rows.Seq(s.at+i)), uint32(s.stream)
	}
	m.out.segments[s.stream] = s.rows.g
	s.at += len(s.places)
}
