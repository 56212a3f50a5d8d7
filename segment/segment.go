package segment

import (
	"context"
	"fmt"

	"example.com/ledger/internal/base/lease"
	"example.com/ledger/schema"
)

// TimeField is ts where a field's number is asked for.
const TimeField = -1

// A Segment is a run of records with dense numbers, in a sealed file or in
// memory. It is a small value; any number of goroutines may use it, as long as
// its File is held or its rows are kept.
type Segment struct {
	s     *schema.Schema
	v     *view  // nil: rows in memory
	rows  []byte // of a row file or in memory, from record 0 of the file
	first uint64 // number of the first record of the run
	lo, n int    // the run, in records of the file

	m       *schema.Mapping // from s to what callers see; nil if they see s
	lease   *lease.Lease
	request *context.Context // see internalAPI.For; may be nil
	sparse  bool             // see FromRecords
}

// Leased returns the records, readable until l ends. It is for package stream, which
// keeps their memory valid for that long.
func (seg Segment) Leased(l *lease.Lease) Segment {
	seg.lease = l
	return seg
}

// FromRows returns rows in memory, whole records in row form, as a Segment. The
// first record's number is first. The rows must not change while it is used. It
// panics if the length is not a multiple of the width.
func FromRows(s *schema.Schema, first uint64, rows []byte) Segment {
	if len(rows)%s.Width() != 0 {
		panic(fmt.Sprintf("segment: %d bytes are no whole records of %d", len(rows), s.Width()))
	}
	return Segment{s: s, rows: aligned(rows), first: first, n: len(rows) / s.Width()}
}

// First returns the sequence number of the first record.
func (seg Segment) First() uint64 { return seg.first }

// Len returns the number of records.
func (seg Segment) Len() int { return seg.n }

// SeqAt returns the sequence number of record i, 0 ≤ i < Len.
func (seg Segment) SeqAt(i int) uint64 {
	if seg.sparse {
		return schema.Seq(seg.rows[(seg.lo+i)*seg.s.Width():])
	}
	return seg.first + uint64(i)
}

// RowOf returns the first record whose sequence number is at least seq; Len if there is
// none.
func (seg Segment) RowOf(seq uint64) int {
	if seq <= seg.first {
		return 0
	}
	return int(min(seq-seg.first, uint64(seg.n)))
}

// Schema returns what the records are.
func (seg Segment) Schema() *schema.Schema {
	if seg.m != nil {
		return seg.m.To()
	}
	return seg.s
}

// Slice returns records [lo, hi), 0 ≤ lo ≤ hi ≤ Len. It panics outside.
func (seg Segment) Slice(lo, hi int) Segment {
	if lo < 0 || hi < lo || hi > seg.n {
		panic(fmt.Sprintf("segment: records [%d, %d) of %d", lo, hi, seg.n))
	}
	seg.first += uint64(lo)
	seg.lo += lo
	seg.n = hi - lo
	return seg
}

// Check checks a field, or TimeField, against its CRC unless that was done
// before; in a row file, all fields. An error is a *CorruptError, or ErrFault
// where the file can't be read. Rows in memory are always right. Released records are ErrStale.
func (seg Segment) Check(field int) error {
	field, stored := seg.storedField(field)
	if err := seg.lease.Err(); err != nil || seg.v == nil || !stored {
		return err
	}
	return seg.v.f.checkColumn(seg.context(), seg.v, field)
}

// WillNeed asks the system to read a field, or TimeField, of the run ahead. It
// is a hint: rows in memory, and what can't be read, are passed over.
func (seg Segment) WillNeed(field int) {
	field, stored := seg.storedField(field)
	if !stored || seg.v == nil || seg.n == 0 || seg.lease.Err() != nil {
		return
	}
	if seg.v.geo.Layout == Rows {
		seg.willNeed(HeaderSize+seg.lo*seg.s.Width(), seg.n*seg.s.Width())
		return
	}
	p, all := seg.v.cols[field+1], int64(seg.v.geo.Count)
	from := int64(p.bytes) * int64(seg.lo) / all // of a packed column about there
	to := int64(p.bytes) * int64(seg.lo+seg.n) / all
	seg.willNeed(p.off+int(from), int(to-from))
}

// bytes returns a field's values, unchecked, from the run's first on. They aren't packed.
func (seg Segment) bytes(field int) (base []byte, stride int) {
	if seg.v != nil && seg.v.geo.Layout != Rows {
		p := seg.v.cols[field+1]
		return seg.v.data[p.off+seg.lo*p.size:], p.size
	}
	stride = seg.s.Width()
	if seg.n == 0 {
		return nil, stride
	}
	return seg.rows[seg.lo*stride+recordOffset(seg.s, field+1):], stride
}

// index returns the number of the field of that name.
func (seg Segment) index(name string) (int, error) {
	if name == "ts" {
		return TimeField, nil
	}
	m, ok := seg.Schema().Member(name)
	if !ok {
		return 0, fmt.Errorf("%w: %q", ErrField, name)
	}
	if m.Kind.IsID() {
		return 0, fmt.Errorf("%w: %s is %v, not an integer: read it from rows with schema.Member.Bytes",
			ErrKind, name, m.Kind)
	}
	return m.Index, nil
}

// File returns the sealed file that has the records, or nil if they are in memory.
func (seg Segment) File() *File {
	if seg.v == nil {
		return nil
	}
	return seg.v.f
}

// OnlyValue returns a field's value if the minimum and maximum in seg's file show that all records have that value.
func (seg Segment) OnlyValue(field int) (value int64, ok bool) {
	if seg.v == nil {
		return 0, false
	}
	lo, hi, known := seg.v.f.ProjectedBounds(seg.m, field)
	return lo, known && lo == hi
}
