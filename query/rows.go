package query

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Rows is a run of records that a query found, with the columns asked for. It is
// valid until the loop's next turn.
type Rows struct {
	Columns []Column

	ids   []int
	nulls []*int64 // of each column; nil: it has none
	n     int
	vals  [][]int64
	words [][][]int64 // of each column, for IDs
	first uint64      // the first record's sequence number, if seqs is empty
	seqs  []uint64    // empty if the records are consecutive
	g     segment.Segment
	s     *schema.Schema

	// With several snapshots: the snapshot of each record, and the current segment of each snapshot.
	from     []uint32
	segments []segment.Segment
}

// Len returns the number of records.
func (r *Rows) Len() int { return r.n }

// Seq returns the number of record i.
func (r *Rows) Seq(i int) stream.Seq {
	if len(r.seqs) == 0 && uint(i) < uint(r.n) {
		return stream.Seq(r.first + uint64(i))
	}
	return stream.Seq(r.seqs[i])
}

// Stream returns which of the query's snapshots has record i, from 0 on.
func (r *Rows) Stream(i int) int {
	if r.from == nil {
		return 0
	}
	return int(r.from[i])
}

// Bits returns a column's values as fields hold them: sign-extended, and for U64
// and seq the bit pattern. It must not be changed.
func (r *Rows) Bits(column int) []int64 { return r.vals[column][:r.n] }

// At returns the value of record i in a column.
func (r *Rows) At(i, column int) Value {
	c := &r.Columns[column]
	null := r.nulls[column]
	if c.Kind.IsID() || null != nil && *null == r.vals[column][i] {
		return Value{scale: c.Scale, digits: c.Scale}
	}
	return fieldValue(uint64(r.vals[column][i]), c.Kind, c.Scale)
}

// Record appends record i in row form, with all its fields, to dst.
func (r *Rows) Record(dst []byte, i int) ([]byte, error) {
	g := r.g
	if r.from != nil {
		g = r.segments[r.from[i]]
	}
	return g.Record(dst, int(uint64(r.Seq(i))-g.First()))
}

// Limit ends Rows after n records; 0 is no limit.
func (q *Query) Limit(n int) *Query {
	if n < 0 {
		q.fail("at most %d records", n)
	}
	q.limit = n
	return q
}

// Last keeps the last n of the records that Rows would yield; 0 keeps all.
func (q *Query) Last(n int) *Query {
	if n < 0 {
		q.fail("the last %d records", n)
	}
	q.last = n
	return q
}

// Reverse makes Rows yield the records from the last to the first.
func (q *Query) Reverse() *Query {
	q.reverse = true
	return q
}

// rowsWindow is the number of records in a Rows, at most.
const rowsWindow = 2048

// Rows yields the records for which the condition holds, by number, with these
// fields, or seq, ts and all fields where none are named. Nothing is read before
// the loop begins. Those of several snapshots come by ts: see From. An error comes last, with nil Rows. Records that are gone are
// passed over: see OnMissing. Aggregation's settings (By, Every,
// Top) are errors here.
func (q *Query) Rows(ctx context.Context, fields ...string) iter.Seq2[*Rows, error] {
	if q.err == nil && q.s.HasIDs() {
		return q.idRows(ctx, fields)
	}
	return q.storedRows(ctx, fields...)
}

// storedRows is Rows for the names of stored columns, as storedNames returns them.
func (q *Query) storedRows(ctx context.Context, fields ...string) iter.Seq2[*Rows, error] {
	if q.pending != nil {
		return func(yield func(*Rows, error) bool) {
			amended, err := q.amendedWhole(ctx)
			if err != nil {
				yield(nil, err)
				return
			}
			amended.storedRows(ctx, fields...)(yield)
		}
	}
	if q.several != nil {
		return q.mergedRows(ctx, fields)
	}
	return func(yield func(*Rows, error) bool) {
		s, err := q.rowScan(ctx, fields)
		if err != nil {
			yield(nil, err)
			return
		}
		defer s.w.finish()
		if err := s.run(yield); err != nil {
			yield(nil, err)
		}
	}
}

// eachRows calls visit for each run of storedRows.
func (q *Query) eachRows(ctx context.Context, fields []string, visit func(*Rows) error) error {
	for rows, err := range q.storedRows(ctx, fields...) {
		if err != nil {
			return err
		}
		if err := visit(rows); err != nil {
			return err
		}
	}
	return nil
}

// A rowScan is one loop over Rows.
type rowScan struct {
	q       *Query
	w       *worker
	p       *plan
	out     Rows
	left    int // records still wanted; -1 is all
	reverse bool
	missing func(*stream.DroppedError) error

	// narrow, unless nil, returns some of the window's selected positions, before their values are copied. It never
	// returns nil, and a run may be empty with it.
	narrow func(sel []uint32, n int) []uint32
}

func (q *Query) rowScan(ctx context.Context, fields []string) (*rowScan, error) {
	p, err := q.plan(nil)
	if err != nil {
		return nil, err
	}
	if len(p.keys) > 0 || p.cut != nil || q.top > 0 {
		return nil, fmt.Errorf("%w: records are not grouped", ErrInvalid)
	}
	s := &rowScan{q: q, p: p, left: -1, reverse: q.reverse, missing: q.miss}
	if len(fields) == 0 {
		fields = []string{"seq", "ts"}
		for i := range q.s.NumFields() {
			fields = append(fields, q.s.Field(i).Name)
		}
	}
	for _, name := range fields {
		c, err := lookupStored(q.s, name)
		if err != nil {
			return nil, err
		}
		s.out.Columns = append(s.out.Columns, c.head())
		s.out.ids = append(s.out.ids, c.id)
		var null *int64
		if v, ok := q.nulls[name]; ok {
			null = &v
		}
		s.out.nulls = append(s.out.nulls, null)
		s.out.vals = append(s.out.vals, nil)
	}
	s.out.s = q.s
	if q.limit > 0 {
		s.left = q.limit
	}
	s.w = workerPool.Get().(*worker)
	s.w.reset(ctx, p)
	return s, nil
}

func (s *rowScan) run(yield func(*Rows, error) bool) error {
	if s.p.where == never { // not even a dropped record can match
		return nil
	}
	from, to := s.p.seqs()
	if err := s.q.begin(from, to); err != nil {
		return err
	}
	if s.q.last > 0 && !s.reverse {
		at, err := s.lastFrom(from, to)
		if err != nil {
			return err
		}
		from = max(from, at)
		s.p.where = combine(opAnd, []*tree{s.p.where, leaf(colSeq, schema.U64, set{{from, ^uint64(0)}})})
		s.w.where = s.p.where
	}
	if s.q.last > 0 && s.reverse && (s.left < 0 || s.q.last < s.left) {
		s.left = s.q.last
	}
	return s.walk(from, to, s.reverse, s.out.ids, s.take, func() bool {
		return yield(&s.out, nil) && s.left != 0
	})
}

// lastFrom returns the number of the first of the last records.
func (s *rowScan) lastFrom(from, to uint64) (seq uint64, err error) {
	left := s.q.last
	seq = to
	s.missing = func(d *stream.DroppedError) error {
		seq = uint64(d.From) // it may hold wanted records, so the forward pass must report it
		return nil
	}
	defer func() { s.missing = s.q.miss }()
	err = s.walk(from, to, true, nil, func(sel []uint32, n int) {
		b := s.w.b
		at := max(0, n-left)
		left -= n - at
		if sel != nil {
			at = int(sel[at])
		}
		seq = b.g.SeqAt(b.lo + at)
	}, func() bool { return left > 0 })
	return seq, err
}

// walk goes through the windows that have records for which the condition holds:
// see cursor.each.
func (s *rowScan) walk(from, to uint64, reverse bool, cols []int, take func([]uint32, int),
	give func() bool) error {
	if s.p.where == never {
		return nil
	}
	way := &walk{
		reverse: reverse, window: rowsWindow, stretch: true, cols: cols,
		ahead:   s.left < 0, // a short answer is found without more
		missing: s.missing,
		edits:   s.q.edits[s.q.v],
	}
	if s.left < 0 && s.q.last == 0 { // a round would be wasted on a short answer
		way.threads = s.q.preselector()
	}
	return s.w.eachIn(s.q.v, max(from, uint64(s.q.v.Oldest())), to, way, take, give)
}

// take copies the selected records of the window to out, in the order wanted.
func (s *rowScan) take(sel []uint32, n int) {
	b, out := s.w.b, &s.out
	if s.narrow != nil {
		sel = s.narrow(sel, n)
		n = len(sel)
	}
	keep := n
	if s.left >= 0 {
		keep = min(n, s.left)
		s.left -= keep
	}
	skip := 0
	if s.reverse {
		skip = n - keep
	}
	out.g, out.n, out.first, out.seqs = b.g, keep, b.g.SeqAt(b.lo), out.seqs[:0]
	if sel != nil {
		sel, skip = sel[skip:skip+keep], 0
	}
	if sel != nil || s.reverse {
		out.seqs = slices.Grow(out.seqs, keep)[:keep]
		fillSeqs(out.seqs, out.first+uint64(skip), sel)
	}
	for c, id := range out.ids {
		out.vals[c] = slices.Grow(out.vals[c][:0], keep)[:keep]
		if bounds, known := s.w.known(id); known && bounds.lo == bounds.hi && keep > 0 { // as the padding of an ID
			fillWith(out.vals[c], int64(order(bounds.lo, b.col(id).kind.Signed())))
			continue
		}
		b.copyColumn(out.vals[c], id, skip, sel)
		if s.reverse {
			slices.Reverse(out.vals[c])
		}
	}
	if s.reverse {
		slices.Reverse(out.seqs)
	}
}

// fillSeqs sets dst to first plus each position of sel, or to consecutive numbers if sel is nil.
func fillSeqs[T int64 | uint64](dst []T, first uint64, sel []uint32) {
	for i, k := range sel {
		dst[i] = T(first + uint64(k))
	}
	if sel == nil {
		for i := range dst {
			dst[i] = T(first + uint64(i))
		}
	}
}

// sparseStride is the mean distance between selected values above which they are decoded one by one.
const sparseStride = 32

// copyColumn fills dst with a column's values at the window's positions sel or, if sel is nil, with
// those from position skip on. Callers get a copy because mapped memory can fault.
func (b *block) copyColumn(dst []int64, id, skip int, sel []uint32) {
	c := b.col(id)
	size, ready := c.kind.Size(), c.stored != nil || c.have&haveValues != 0
	switch {
	case id == colSeq:
		fillSeqs(dst, b.g.SeqAt(b.lo+skip), sel)
	case !ready && sel == nil && size == 8:
		c.from.Copy(unsafe.Slice((*byte)(unsafe.Pointer(&dst[0])), 8*len(dst)), b.lo+skip)
	case !ready && sel != nil && len(sel)*sparseStride < b.n:
		for i, k := range sel {
			dst[i] = c.from.At(b.lo + int(k))
		}
	case sel != nil && size == 8:
		kernel.Take(asWords(dst), words[uint64](b.values(id)), sel)
	case len(sel) > 0:
		widenTo(asWords(dst), take(b.values(id), sel, b.scratch(&b.taken, len(sel))))
	case sel == nil:
		columns.Widen(dst, unsafe.Slice((*byte)(b.values(id).p), b.n*size)[skip*size:], c.kind)
	}
}

// keyWords returns a column in the form that a key table takes.
func (r *Rows) keyWords(column int) []uint64 { return asWords(r.Bits(column)) }

// asWords returns the same memory as unsigned numbers.
func asWords(values []int64) []uint64 {
	return unsafe.Slice((*uint64)(unsafe.Pointer(unsafe.SliceData(values))), len(values))
}
