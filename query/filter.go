package query

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A Filter is a condition bound to a schema, for callers that have the records
// already: a loop over batches, a tail. Any number of goroutines may use one.
type Filter struct {
	s *schema.Schema
	t *tree
	b sync.Pool // of *block

	lookup atomic.Pointer[filterLookup] // the last one

	ofSchema *node // the condition, if it was bound without a stream

	edits editList // see internalAPI.AmendedFilters
}

// NewFilter binds a condition to a schema. The error is ErrInvalid. A schema declares no nulls, so Match and Select
// take them for numbers. Scan uses those of its snapshot.
func NewFilter(s *schema.Schema, p Pred) (*Filter, error) {
	r := roles.Resolve(nil, s, nil, nil)
	f, err := newFilter(r, r.Nulls(), p)
	if err == nil {
		f.ofSchema = p.node()
	}
	return f, err
}

// in returns f with the meanings of a snapshot.
func (f *Filter) in(v *stream.Snapshot) (*Filter, error) {
	if f.ofSchema == nil || v.Versions().Meanings() == nil {
		return f, nil
	}
	return From(v).filter(Pred{f.ofSchema})
}

// All reports whether the condition holds for every record there can be.
func (f *Filter) All() bool { return f.t == always }

// May reports whether the condition can hold for a record of p, as far as its
// numbers, its times and its columns' smallest and largest values tell: where it
// is false no record of p has to be read. It reads no values, and of a
// column file at most the footer. p must have the filter's schema.
func (f *Filter) May(p stream.Part) bool {
	if p.Len() == 0 {
		return false
	}
	h, sealed := p.Header()
	pt := &part{Part: p, h: h, sealed: sealed}
	left := f.t.under(func(id int) (span, bool) { // what costs nothing comes first
		if id >= 0 {
			return span{}, false
		}
		return pt.bounds(id, columnAt(f.s, id).kind)
	})
	if left == always || left == never {
		return left == always
	}
	return left.under(func(id int) (span, bool) { return pt.bounds(id, columnAt(f.s, id).kind) }) != never
}

// Match reports whether the condition holds for a record in row form.
func (f *Filter) Match(rec []byte) bool { return f.match(f.t, rec) }

func (f *Filter) match(t *tree, rec []byte) bool {
	switch t.op {
	case opAnd:
		for _, k := range t.kids {
			if !f.match(k, rec) {
				return false
			}
		}
		return true
	case opOr:
		for _, k := range t.kids {
			if f.match(k, rec) {
				return true
			}
		}
		return false
	case opIDs:
		return t.ids.match(f, rec)
	case opTest:
		if x, ok := f.compute(t.test.term, rec); ok {
			return t.test.holds[1+x.Cmp(t.test.k)]
		}
		return t.test.null
	}
	return t.set.has(order(f.bits(rec, t.col, t.kind), t.kind.Signed()))
}

// bits returns a column of a record in row form, widened to 64 bits.
func (f *Filter) bits(rec []byte, col int, kind schema.Kind) uint64 {
	switch {
	case col == colSeq:
		return binary.LittleEndian.Uint64(rec)
	case col == colTime:
		return binary.LittleEndian.Uint64(rec[8:])
	case kind.Signed():
		return uint64(f.s.Int(rec, col))
	}
	return f.s.Uint(rec, col)
}

// Select appends the positions in g of the records for which the condition holds
// to dst, in order. g must have the filter's schema. Only the columns that the
// condition needs are read and checked; what can't be read is an error, and so
// is a fault on a mapped file.
func (f *Filter) Select(dst []uint32, g segment.Segment) ([]uint32, error) {
	if f.t == never {
		return dst, nil
	}
	b, _ := f.b.Get().(*block)
	if b == nil {
		b = newBlock(f.s)
		b.most = f.t.window()
	}
	defer func() {
		b.close()
		f.b.Put(b)
	}()
	err := disk.Guard(func() error {
		if err := b.open(g, f.t.columns(nil)); err != nil {
			return err
		}
		for lo, end := 0, 0; lo < g.Len(); lo = end {
			end = b.windowEnd(lo, g.Len())
			b.load(lo, end)
			n := len(dst)
			dst = b.selected(dst, f.t)
			for i := range dst[n:] {
				dst[n+i] += uint32(lo)
			}
		}
		return nil
	})
	return dst, err
}

// storedBits returns a column of a record in row form, as Rows.Bits does.
func storedBits(s *schema.Schema, rec []byte, id int) int64 {
	switch {
	case id == colSeq:
		return int64(binary.LittleEndian.Uint64(rec))
	case id == colTime:
		return schema.Time(rec)
	case s.Field(id).Kind.Signed():
		return s.Int(rec, id)
	}
	return int64(s.Uint(rec, id))
}
