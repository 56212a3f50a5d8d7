package segment

import (
	"example.com/ledger/internal/disk"
	"example.com/ledger/schema"
)

// HasColumns reports whether the records are in a file that stores them by column.
func (internalAPI) HasColumns(seg *Segment) bool { return seg.v != nil && seg.v.geo.Layout != Rows }

// CopyFields is Rows for a segment that HasColumns, but keeps each field's values together. Of n records, the values
// of the field at an offset in the record begin at n times that offset. dst is aligned, and has room for the records
// and one more word for each.
func (internalAPI) CopyFields(seg Segment, dst []byte) error {
	if err := seg.lease.Err(); err != nil {
		return err
	}
	f := seg.v.f
	if seg.m == nil { // with one request if the file is in a bucket; another version may not need all columns
		if err := f.checkAll(seg.context(), seg.v); err != nil {
			return err
		}
	}
	if err := disk.Guard(func() error { return seg.copyFields(dst) }); err != nil {
		return in(f.path, f.h.First, f.h.End(), err)
	}
	return nil
}

func (seg *Segment) copyFields(dst []byte) error {
	s, n := seg.Schema(), seg.n
	seqs, first := valuesIn[uint64](dst, n), seg.first
	for i := range seqs {
		seqs[i] = first + uint64(i)
	}
	for field := TimeField; field < s.NumFields(); field++ {
		values, err := seg.Values(field)
		if err != nil {
			return err
		}
		m := schema.Member{Offset: 8}
		if field != TimeField {
			m = s.MemberOf(field)
		}
		to := dst[m.Offset*n:]
		if m.Words <= 1 {
			values.Copy(to[:n*values.kind.Size()], 0)
			continue
		}
		words, plain := values.Slice() // an ID has a column for each word
		if !plain {
			words = dst[s.Width()*n:][:8*n]
			values.Copy(words, 0)
		}
		push(to[8*(field-m.Index):], words, 8*m.Words, n, 8)
	}
	return nil
}
