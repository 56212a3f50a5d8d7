package store

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A head holds one partition's next records during a merge.
type head struct {
	index  int
	next   func() (piece, error, bool)
	buffer []byte
	rows   []byte // the records in buffer that are not merged yet

	searches int // how many more refills come from merger.search, before next takes over
}

// lookupSearches is enough for a usual lookup: one search finds a batch of matches, and another finds no more. Each
// search lists the segments again, so a partition with further batches is cheaper to read with a goroutine.
const lookupSearches = 2

// A merger interleaves partitions by ts. Equal times are ordered by partition.
type merger struct {
	*scanner
	schema     *schema.Schema
	heads      []*head // the heads that have records, in merge order
	rows       []byte
	partitions []int
	full       func() bool
}

// merge yields the next page (see scanner.read) of a partition set's records, interleaving the partitions by ts.
func (s *scanner) merge(ctx context.Context, v *report.View) error {
	m := &merger{scanner: s, schema: v.Snapshots[0].Schema()}
	m.full = s.pageLimit(m.schema.Width())
	if err := m.run(ctx, v); !errors.Is(err, errPageFull) {
		return err
	}
	return m.flush()
}

// errPageFull interrupts a merge that has read enough from its current snapshots. The scan then takes new snapshots.
var errPageFull = errors.New("page full")

func (m *merger) run(ctx context.Context, v *report.View) error {
	s, width := m.scanner, m.schema.Width()
	for i := range s.cursor {
		next, stop := parallel.Pull(s.walk(ctx, v, i))
		defer stop()
		h := &head{index: i, next: next}
		if s.request.fresh {
			h.searches = lookupSearches
		}
		if err := m.enqueue(ctx, v, h); err != nil {
			return err
		}
	}
	for len(m.heads) > 0 && (s.due == nil || s.pending()) {
		h := m.heads[0]
		m.heads = slices.Delete(m.heads, 0, 1)
		m.rows, m.partitions = append(m.rows, h.rows[:width]...), append(m.partitions, h.index)
		s.pass(h.index, schema.Seq(h.rows))
		h.rows = h.rows[width:]
		if s.left--; s.left == 0 || len(m.partitions) == mergeRecords {
			if err := m.flush(); err != nil || m.full() {
				return err
			}
		}
		if err := m.enqueue(ctx, v, h); err != nil {
			return err
		}
	}
	return m.flush()
}

// search gives h the first records after the cursor, if there are any. It saves a lookup the goroutine of h.next, which
// costs more than the search. A later h.next continues at the cursor, after those records.
func (m *merger) search(ctx context.Context, v *report.View, h *head) error {
	for p, err := range m.walk(ctx, v, h.index) {
		if err == nil {
			err = m.take(h, p)
		}
		if err != nil || len(h.rows) > 0 {
			return err
		}
	}
	return nil
}

// take gives h the records of p, or else skips p.
func (m *merger) take(h *head, p piece) error {
	if p.records.Len() > 0 {
		if h.buffer, p.problem = p.records.AppendRows(h.buffer[:0]); p.problem == nil {
			h.rows = h.buffer
			return nil
		}
		if !errors.Is(p.problem, stream.ErrCorrupt) && !errors.Is(p.problem, stream.ErrFault) {
			return p.problem
		}
	}
	return m.skip(h.index, p)
}

// enqueue refills h if it is empty. Unless h's partition is exhausted, it then inserts h into m.heads in merge order.
func (m *merger) enqueue(ctx context.Context, v *report.View, h *head) error {
	if len(h.rows) == 0 && h.searches > 0 {
		h.searches--
		if err := m.search(ctx, v, h); err != nil || len(h.rows) == 0 {
			return err
		}
	}
	for len(h.rows) == 0 {
		p, err, ok := h.next()
		if err != nil || !ok {
			return err
		}
		if err := m.take(h, p); err != nil {
			return err
		}
	}
	at, _ := slices.BinarySearchFunc(m.heads, h, m.compare)
	m.heads = slices.Insert(m.heads, at, h)
	return nil
}

// skip moves a partition's cursor past p, which holds an error or only a position. It yields the error, if any.
func (m *merger) skip(index int, p piece) error {
	if p.problem == nil {
		if m.advance(index, p.reached); m.full() {
			return errPageFull
		}
		return nil
	}
	if err := m.flush(); err != nil { // yield buffered records before their cursor is moved past the error
		return err
	}
	if r := p.records; r.Len() > 0 {
		m.pass(index, r.Segment.SeqAt(int(r.At[r.Len()-1])))
	} else {
		m.advance(index, p.reached)
	}
	return m.emit(Records{}, p.problem)
}

func (m *merger) compare(a, b *head) int {
	order := cmp.Or(cmp.Compare(schema.Time(a.rows), schema.Time(b.rows)), a.index-b.index)
	if m.request.Reverse {
		return -order
	}
	return order
}

func (m *merger) flush() error {
	if len(m.rows) == 0 {
		return nil
	}
	r := FromRows(m.schema, m.rows, m.partitions)
	m.rows, m.partitions = m.rows[:0], m.partitions[:0]
	return m.emit(r, nil)
}
