package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
)

// Resets is a rule for recognising that a venue has restarted its sequence numbers.
type Resets uint8

const (
	// ResetsAuto takes a number for a reset if it is less than half of the highest so far and fills
	// no gap. If the numbers jump from that lower half, or from below the lowest, back to the highest
	// or beyond, they were a retransmission instead.
	ResetsAuto Resets = iota
	// ResetsNever takes every lower number for a late arrival or a duplicate.
	ResetsNever
	// ResetsAlways takes every lower number for a reset.
	ResetsAlways
)

// GapOptions describe a venue's sequence numbers.
type GapOptions struct {
	// Field has the numbers; the default is venue_seq. Records with a value below 1 have none.
	Field  string
	Resets Resets
	// PartitionKey is the field that routes records to the query's snapshots. If the query is
	// grouped by it, records dropped from one partition cast no doubt on the gaps of another.
	PartitionKey string
}

// A SequenceGap is a range of a venue's sequence numbers that never arrived, or a reset.
type SequenceGap struct {
	Keys []Value // of the fields in By; null for an ID
	// Previous and Next have the numbers on both sides of the gap. For a reset they have the highest
	// number before it and the first after it.
	Previous, Next Arrival
	Reset          bool
	// IDs has the text of each key that is an ID, at its index in Keys. It is nil if no key is one.
	IDs []string
}

// Missing returns how many numbers are missing, which is 0 for a reset.
func (g SequenceGap) Missing() uint64 {
	if g.Reset {
		return 0
	}
	return g.Next.Number - g.Previous.Number - 1
}

// SequenceGaps is the result of Gaps.
type SequenceGaps struct {
	// List is ordered by key, then by the resets, then by number.
	List []SequenceGap
	// Unverified counts the gaps that List omits because dropped records may have had their numbers.
	Unverified int
	// Sequences counts the groups that have a number. If it is 0, nothing was checked.
	Sequences int
}

// Gaps finds the numbers that are missing from a venue's sequence, separately for each group of By.
// Duplicates are ignored, and a late arrival fills its gap. Dropped records are treated as by Rows.
func (q *Query) Gaps(ctx context.Context, o GapOptions) (*SequenceGaps, error) {
	if err := q.wholeRange("gaps"); err != nil {
		return nil, err
	}
	field, err := lookup(q.s, cmp.Or(o.Field, "venue_seq"), 0)
	switch {
	case err != nil:
		return nil, err
	case field.scale > 0:
		return nil, fmt.Errorf("%w: %s has decimals and cannot be a sequence number", ErrInvalid, field.name)
	case o.Resets > ResetsAlways:
		return nil, fmt.Errorf("%w: unknown rule %d for resets", ErrInvalid, o.Resets)
	}
	words, columns, err := storedNames(q.s, q.by)
	if err != nil {
		return nil, err
	}
	s := &gapSearch{rule: o.Resets, mem: q.memory(), columns: columns, keys: make([][]uint64, len(words))}
	s.table = keytable.New(len(words), nil, s.mem)
	scan := *q
	scan.by = nil
	s.dropped = watchDrops(&scan, slices.Contains(q.by, o.PartitionKey))
	for rows, err := range scan.Where(Gt(field.name, 0)).storedRows(ctx, append(words, field.name, "ts")...) {
		if err == nil {
			err = s.add(rows)
		}
		if err == nil && len(s.feeds) > q.groups {
			err = fmt.Errorf("%w: more than %d", ErrTooMany, q.groups)
		}
		if err != nil {
			return nil, err
		}
	}
	if err := s.dropped.findTimes(ctx); err != nil {
		return nil, err
	}
	return s.result()
}

// wholeRange checks a query for an operation that reads all selected records in order.
func (q *Query) wholeRange(operation string) error {
	if q.err == nil && (q.limit > 0 || q.last > 0 || q.reverse) {
		return fmt.Errorf("%w: Limit, Last and Reverse do not apply to %s", ErrInvalid, operation)
	}
	return q.err
}

type gapSearch struct {
	rule    Resets
	mem     *Budget
	dropped *droppedRanges
	columns []column // of the keys
	table   *keytable.Table
	feeds   []venueFeed // by id
	keys    [][]uint64
	ids     [rowsWindow]uint32
}

// add takes rows with the keys, the number and ts.
func (s *gapSearch) add(rows *Rows) (err error) {
	ids, width := s.ids[:rows.n], len(s.keys)
	for c := range s.keys {
		s.keys[c] = rows.keyWords(c)
	}
	if width > 0 {
		if err := s.table.Insert(s.keys, ids); err != nil {
			return err
		}
	}
	feeds := max(1, s.table.Len())
	if s.feeds, err = budget.Grow(s.mem, s.feeds, feeds-len(s.feeds)); err != nil {
		return err
	}
	s.feeds = s.feeds[:feeds]
	numbers, times := rows.keyWords(width), rows.Bits(width+1)
	for i, id := range ids {
		f, a := &s.feeds[id], Arrival{numbers[i], rows.Stream(i), rows.Seq(i), times[i]}
		if f.top != nil && a.Number == f.top.Number+1 {
			*f.top = a
		} else if err := f.take(a, s.rule, s.mem); err != nil {
			return err
		}
	}
	return nil
}

func (s *gapSearch) result() (_ *SequenceGaps, err error) {
	ids := make([]uint32, min(1, len(s.feeds)))
	if len(s.columns) > 0 {
		if ids, err = s.table.Sorted(swapIDs(s.table, s.columns)); err != nil {
			return nil, err
		}
		swapIDs(s.table, s.columns) // back, for valuesOf
	}
	r := &SequenceGaps{Sequences: len(s.feeds)}
	for _, id := range ids {
		start := len(r.List)
		if err := s.list(r, s.feeds[id]); err != nil {
			return nil, err
		}
		if len(r.List) == start || len(s.columns) == 0 {
			continue
		}
		keys, texts := valuesOf(s.columns, s.table.Key(id))
		size := int64(len(keys))*budget.Footprint[Value]() + int64(len(texts))*(budget.Footprint[string]()+idSizeMax)
		if err := s.mem.Reserve(size); err != nil {
			return nil, err
		}
		for i := start; i < len(r.List); i++ {
			r.List[i].Keys, r.List[i].IDs = keys, texts
		}
	}
	return r, nil
}

// list appends the gaps and resets of one feed.
func (s *gapSearch) list(r *SequenceGaps, f venueFeed) (err error) {
	add := func(g SequenceGap) bool {
		if r.List, err = budget.Grow(s.mem, r.List, 1); err == nil {
			r.List = append(r.List, g)
		}
		return err == nil
	}
	var sets []*received
	for set := f.received; set != nil; set = set.before {
		sets = append(sets, set)
	}
	for _, set := range slices.Backward(sets) {
		if set.before != nil && !add(SequenceGap{Previous: *set.before.highest(), Next: set.first, Reset: true}) {
			return err
		}
		for previous, next := range set.gaps {
			if s.dropped.between(previous, next) {
				r.Unverified++
			} else if !add(SequenceGap{Previous: *previous, Next: *next}) {
				return err
			}
		}
	}
	return nil
}
