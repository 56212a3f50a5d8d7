package query

import (
	"encoding/binary"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A fieldReader reads fields of single records in one walk. It opens a segment's columns on first use.
type fieldReader struct {
	fields []int
	first  uint64 // of the segment that values belongs to
	values []fieldValues
	buf    []byte
}

// fieldValues are those of one column in a segment. Opening a column checks all of it, so one that has a single
// value, such as the padding of an ID, is taken from its bounds.
type fieldValues struct {
	column   segment.Values
	stored   []byte // the column's bytes, if it is a plain one
	size     int    // of a value there
	constant bool
	value    int64
}

func (v *fieldValues) at(row int) int64 {
	if v.constant {
		return v.value
	}
	return v.column.At(row)
}

func (r *fieldReader) open(b *block) error {
	if len(r.values) > 0 && r.first == b.g.First() {
		return nil
	}
	r.first, r.values = b.g.First(), r.values[:0]
	for _, id := range r.fields {
		kind := b.col(id).kind
		if bounds, known := b.part.bounds(id, kind); known && bounds.lo == bounds.hi {
			r.values = append(r.values, fieldValues{constant: true, value: int64(order(bounds.lo, kind.Signed()))})
			continue
		}
		column, err := b.g.Values(id)
		if err != nil {
			return err
		}
		stored, _ := column.Slice()
		r.values = append(r.values, fieldValues{column: column, stored: stored, size: kind.Size()})
	}
	return nil
}

// key returns the bytes of a tradeKey, which are valid until the next call.
func (r *fieldReader) key(b *block, row int) ([]byte, error) {
	err := r.open(b)
	r.buf = r.buf[:0]
	for i := range r.values {
		r.buf = binary.LittleEndian.AppendUint64(r.buf, uint64(r.values[i].at(row)))
	}
	return r.buf, err
}

// prefetch reads a byte of each field of a record, so that their cache misses overlap. The compiler keeps the loads
// only because it cannot see that the caller ignores the sum.
//
//go:noinline
func (r *fieldReader) prefetch(row int) (sum byte) {
	for i := range r.values {
		if v := &r.values[i]; v.stored != nil {
			sum += v.stored[row*v.size]
		}
	}
	return sum
}

// record stores the fields in rec. The first one must be ts.
func (r *fieldReader) record(rec []byte, b *block, row int) error {
	if err := r.open(b); err != nil {
		return err
	}
	r.prefetch(row)
	schema.PutSeq(rec, b.g.SeqAt(row))
	schema.PutTime(rec, r.values[0].at(row))
	var word [8]byte
	for i, id := range r.fields[1:] {
		binary.LittleEndian.PutUint64(word[:], uint64(r.values[i+1].at(row)))
		copy(rec[b.s.Offset(id):], word[:b.s.Field(id).Kind.Size()])
	}
	return nil
}
