package segment

import (
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/schema"
)

// Project returns a view of the same records in the schema m.To. m.From must equal the schema of seg.Stored(); a nil m
// gives seg.Stored(). Values are converted only when read: an added field reads as a constant, and reading a value that
// does not fit a narrower field fails with schema.ErrChanged.
func (seg Segment) Project(m *schema.Mapping) Segment {
	seg.m = m
	return seg
}

// Stored returns the records in the schema in which they were written.
func (seg Segment) Stored() Segment { return seg.Project(nil) }

// storedField returns the index of the stored field that supplies a projected field or TimeField. It reports false if
// the field is not stored and reads as a constant default.
func (seg *Segment) storedField(field int) (int, bool) {
	if seg.m == nil || field == TimeField {
		return field, true
	}
	source := seg.m.Source(field).Field
	return source, source >= 0
}

// ProjectedBounds is like Bounds, but takes a field of the schema m.To. m.From must equal the file's schema.
func (f *File) ProjectedBounds(m *schema.Mapping, field int) (lo, hi int64, ok bool) {
	if m == nil || field == TimeField {
		return f.Bounds(field)
	}
	source := m.Source(field)
	if source.Field < 0 {
		return source.Default, source.Default, true
	}
	lo, hi, ok = f.Bounds(source.Field)
	from, to := f.s.Field(source.Field).Kind, m.To().Field(field).Kind
	if !ok || !to.Fits(lo, from) || !to.Fits(hi, from) {
		return 0, 0, false
	}
	return lo, hi, true
}

// projectedValues implements Values for a segment that is projected to another schema version.
func (seg Segment) projectedValues(field int) (Values, error) {
	kind := kindOf(seg.m.To(), field)
	source, stored := seg.storedField(field)
	if !stored {
		v := Values{kind: kind, n: seg.n, lease: seg.lease, converted: true, constant: seg.m.Source(field).Default}
		return v, seg.lease.Err()
	}
	v, err := seg.Stored().Values(source)
	if err == nil && field != TimeField && seg.m.Source(field).Narrows {
		err = seg.checkFits(field, &v)
	}
	if err != nil {
		return Values{kind: kind}, err
	}
	v.source, v.kind, v.converted = v.kind, kind, v.kind != kind
	return v, nil
}

// checkFits returns schema.ErrChanged for the first stored value that does not fit the field.
func (seg Segment) checkFits(field int, stored *Values) error {
	if seg.v != nil {
		if _, _, ok := seg.v.f.ProjectedBounds(seg.m, field); ok {
			return nil
		}
	}
	kind := seg.m.To().Field(field).Kind
	return disk.Guard(func() error {
		for i := range stored.n {
			if v := stored.At(i); !kind.Fits(v, stored.kind) {
				return seg.m.Check(field, v, seg.SeqAt(i))
			}
		}
		return nil
	})
}

// projectedRows converts all records of a projected segment and appends them to dst.
func (seg Segment) projectedRows(dst []byte) ([]byte, error) {
	if seg.v == nil {
		width := seg.s.Width()
		return seg.m.Append(dst, seg.rows[seg.lo*width:][:seg.n*width])
	}
	if seg.n == 1 {
		var record [schema.RecordMax]byte
		stored := seg.Stored()
		one, err := stored.copyTo(record[:0])
		if err != nil {
			return dst, err
		}
		return seg.m.Append(dst, one)
	}
	to := seg.m.To()
	var usual [1 + schema.MaxFields]Values // avoids an allocation, unless ID fields need more columns
	columns := slices.Grow(usual[:0], 1+to.NumFields())[:1+to.NumFields()]
	for c := range columns {
		var err error
		if columns[c], err = seg.projectedValues(c - 1); err != nil {
			return dst, err
		}
	}
	size := seg.n * to.Width()
	out := slices.Grow(dst, size)[:len(dst)+size]
	rows := aligned(out[len(dst):])
	err := disk.Guard(func() error { interleave(rows, to, seg.first, seg.lo, columns); return nil })
	if err != nil {
		return dst, in(seg.v.f.path, seg.v.f.h.First, seg.v.f.h.End(), err)
	}
	if !isAligned(out[len(dst):]) {
		copy(out[len(dst):], rows)
	}
	return out, nil
}

// interleave assembles rows of the schema s from their columns (ts, then the fields), and writes the rows to out. The
// argument first is the first row's sequence number, and lo is that row's index in its file.
func interleave(out []byte, s *schema.Schema, first uint64, lo int, columns []Values) {
	var scratch [packed.Block]uint64
	buffer := unsafe.Slice((*byte)(unsafe.Pointer(&scratch)), len(scratch)*8)
	width, count := s.Width(), columns[0].n
	blocks := slices.ContainsFunc(columns, func(v Values) bool { return v.packed != nil })
	for at, n := 0, 0; at < count; at += n {
		n = min(blockRows, count-at)
		if blocks {
			n = min(packed.Block-(lo+at)%packed.Block, count-at) // stop at the block's end, to unpack it only once
		}
		rows := out[at*width:][:n*width]
		if s.Padded() {
			clear(rows)
		}
		number(rows, width, n, first+uint64(at))
		for c := range columns {
			size := columns[c].kind.Size()
			values, direct := columns[c].Slice()
			if direct {
				values = values[at*size:]
			} else {
				values = buffer[:n*size]
				columns[c].Copy(values, at)
			}
			push(rows[recordOffset(s, c):], values, width, n, size)
		}
	}
}
