package query

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// LatestRecords is the result of LatestBy. It stays valid after the snapshots are closed.
type LatestRecords struct {
	// Positions has the end of the query's range in each snapshot. A program that loads its state
	// from the result continues to read there.
	Positions []stream.Position

	s     *schema.Schema
	rows  [][]byte // of each snapshot, by sequence number
	order []recordIndex
}

type recordIndex struct{ snapshot, row uint32 }

// Len returns the number of records.
func (r *LatestRecords) Len() int { return len(r.order) }

// Record returns record i in row format.
func (r *LatestRecords) Record(i int) []byte { return r.record(r.order[i]) }

// Stream returns the index of the snapshot that has record i.
func (r *LatestRecords) Stream(i int) int { return int(r.order[i].snapshot) }

func (r *LatestRecords) record(at recordIndex) []byte {
	width := r.s.Width()
	return r.rows[at.snapshot][int(at.row)*width:][:width:width]
}

// load reads the records that a search has chosen, and frees its table.
func (r *LatestRecords) load(ctx context.Context, sources []*Query, chosen *keytable.Table, f *recordFetch,
	mem *Budget) (err error) {
	chosen.FreeIndex()
	seqs := make([][]uint64, len(sources))
	for id := range uint32(chosen.Len()) {
		v := chosen.Value(id)
		list := &seqs[v[latestSnapshot]]
		if len(*list) == cap(*list) {
			if *list, err = budget.Move(mem, *list, 1+chosen.Len()/len(sources)); err != nil {
				return err
			}
		}
		*list = append(*list, v[latestSeq])
	}
	chosen.Free()
	for i, source := range sources {
		sortDistinct(seqs[i], mem)
		f.q, f.rows = source, nil
		if err := f.run(ctx, seqs[i], mem); err != nil {
			return err
		}
		r.rows = append(r.rows, f.rows)
		budget.Free(mem, seqs[i])
	}
	return nil
}

// sortDistinct sorts different numbers, through a bitmap if they are close together.
func sortDistinct(numbers []uint64, mem *Budget) {
	if len(numbers) == 0 {
		return
	}
	var bitmap []uint64
	lowest := slices.Min(numbers)
	if size := (slices.Max(numbers)-lowest)/64 + 1; size <= 4*uint64(len(numbers)) {
		bitmap, _ = budget.Make[uint64](mem, int(size)) // sorting in place needs no memory
	}
	if bitmap == nil {
		slices.Sort(numbers)
		return
	}
	for _, n := range numbers {
		bitmap[(n-lowest)/64] |= 1 << ((n - lowest) % 64)
	}
	at := 0
	for i, word := range bitmap {
		for ; word != 0; word, at = word&(word-1), at+1 {
			numbers[at] = lowest + 64*uint64(i) + uint64(bits.TrailingZeros64(word))
		}
	}
	budget.Free(mem, bitmap)
}

// arrange merges the snapshots' records by ts, and applies the query's Last, Reverse and Limit.
func (r *LatestRecords) arrange(q *Query, mem *Budget) (err error) {
	var next []recordIndex
	var times []int64
	total, width := 0, r.s.Width()
	for i, rows := range r.rows {
		if total += len(rows) / width; len(rows) > 0 {
			next, times = append(next, recordIndex{uint32(i), 0}), append(times, schema.Time(rows))
		}
	}
	if r.order, err = budget.Make[recordIndex](mem, total); err != nil {
		return err
	}
	for n := range r.order {
		i := firstLowest(times)
		r.order[n] = next[i]
		if next[i].row++; int(next[i].row)*width == len(r.rows[next[i].snapshot]) {
			next, times = slices.Delete(next, i, i+1), slices.Delete(times, i, i+1)
		} else if len(next) > 1 {
			times[i] = schema.Time(r.record(next[i]))
		}
	}
	if q.last > 0 {
		r.order = r.order[max(0, total-q.last):]
	}
	if q.reverse {
		slices.Reverse(r.order)
	}
	if q.limit > 0 {
		r.order = r.order[:min(q.limit, len(r.order))]
	}
	return nil
}

const fetchBatch = 512

// A recordFetch reads records of one snapshot by sequence number. It opens only their segments.
type recordFetch struct {
	q      *Query
	having *Filter
	ids    []int // of the columns to read: seq, then stored ones
	rows   []byte
	mem    *Budget

	reader columns.Reader
	at     [fetchBatch]uint32
	values [fetchBatch]int64
}

func newRecordFetch(q *Query, o LatestOptions) (*recordFetch, error) {
	s := q.s
	having, err := q.filter(o.Having)
	for i := 0; i < len(o.Fields) && err == nil; i++ {
		_, err = lookupAny(s, o.Fields[i], 0)
	}
	if err != nil {
		return nil, err
	}
	f := &recordFetch{having: having, ids: []int{colSeq, colTime}}
	for id := range s.NumFields() {
		if o.Fields == nil || !having.All() || slices.Contains(o.Fields, s.MemberOf(id).Name) {
			f.ids = append(f.ids, id)
		}
	}
	return f, nil
}

// run reads the records with the given ascending sequence numbers.
func (f *recordFetch) run(ctx context.Context, seqs []uint64, mem *Budget) (err error) {
	if len(seqs) > math.MaxInt/f.q.s.Width() {
		return fmt.Errorf("%w: %d records", ErrMemory, len(seqs))
	}
	f.mem = mem
	if f.having.All() {
		err = f.reserve(len(seqs))
	}
	if err == nil && len(seqs) > 0 && f.q.edits == nil {
		seqs, err = f.base(ctx, seqs)
	}
	if err != nil || len(seqs) == 0 {
		return err
	}
	between := func(from, to stream.Seq) []uint64 {
		i, _ := slices.BinarySearch(seqs, uint64(from))
		j, _ := slices.BinarySearch(seqs, uint64(to))
		return seqs[i:max(i, j)]
	}
	for _, pt := range f.q.editedParts(seqs[0], seqs[len(seqs)-1]+1, always) {
		err := pt.err
		if wanted := between(pt.First, pt.End); err == nil && len(wanted) > 0 {
			err = f.part(ctx, pt, wanted)
		}
		gap, err := pt.gapOf(err)
		if gap != nil && len(between(gap.From, gap.To)) > 0 {
			err = f.q.miss(gap)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// reserve makes room for n more records.
func (f *recordFetch) reserve(n int) (err error) {
	f.rows, err = budget.Grow(f.mem, f.rows, n*f.q.s.Width())
	return err
}

func (f *recordFetch) part(ctx context.Context, pt part, seqs []uint64) error {
	g, err := pt.Acquire()
	if err != nil {
		return within(err, uint64(pt.First), uint64(pt.End))
	}
	defer pt.Release()
	if pt.Remote() {
		g.Ahead(f.ids[1:])
	}
	for batch := range slices.Chunk(seqs, fetchBatch) {
		if err := ctx.Err(); err != nil {
			return err
		}
		for i, seq := range batch {
			f.at[i] = uint32(seq - g.First())
		}
		f.reader.Select(g, f.at[:len(batch)])
		if err := disk.Guard(func() error { return f.batch(len(batch)) }); err != nil {
			return err
		}
	}
	return nil
}

// batch appends those of the reader's n records that pass the filter.
func (f *recordFetch) batch(n int) error {
	if err := f.reserve(n); err != nil {
		return err
	}
	s, width := f.q.s, f.q.s.Width()
	rows := f.rows[len(f.rows) : len(f.rows)+n*width]
	for _, id := range f.ids {
		if err := f.reader.Read(f.values[:n], id); err != nil {
			return err
		}
		offset := 8 * (id - colSeq)
		if id >= 0 {
			offset = s.Offset(id)
		}
		storeColumn(rows[offset:], width, columnAt(s, id).kind.Size(), f.values[:n])
	}
	if f.having.All() {
		f.rows = f.rows[:len(f.rows)+len(rows)]
		return nil
	}
	for record := range slices.Chunk(rows, width) {
		if f.having.Match(record) {
			f.rows = append(f.rows, record...)
		}
	}
	return nil
}

func storeColumn(dst []byte, stride, size int, values []int64) {
	for i, v := range values {
		switch field := dst[i*stride:]; size {
		case 8:
			binary.LittleEndian.PutUint64(field, uint64(v))
		case 4:
			binary.LittleEndian.PutUint32(field, uint32(v))
		case 2:
			binary.LittleEndian.PutUint16(field, uint16(v))
		default:
			field[0] = byte(v)
		}
	}
}
