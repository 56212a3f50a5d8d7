package columnar

import (
	"errors"
	"io"
	"os"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/segment"
)

// A segmentSource reads a copy of a segment file.
type segmentSource struct {
	mem     *budget
	all     []columns.Column
	segment segment.Segment
	release func() error

	chosen  []int
	vectors []*Vector
	reader  columns.Reader
	ids     columns.IDs
	row     int
}

// OpenSegment reads a segment file that describes itself, as export writes it.
func OpenSegment(in io.Reader) (_ *Reader, err error) {
	f, err := descriptors.CreateTemp("", "ledger-import-*.seg")
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	_, err = io.Copy(f, in)
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	file, meta, err := segment.OpenSelf(f.Name())
	if err != nil {
		return nil, err
	}
	r := &Reader{Schema: meta.Schema.String()}
	s := &segmentSource{mem: &r.mem, release: func() error {
		file.Release()
		file.Evict()
		return os.Remove(f.Name())
	}}
	if s.all, err = columns.Choose(meta.Schema, nil); err != nil {
		return nil, err
	}
	if s.segment, err = file.Acquire(); err != nil {
		return nil, err
	}
	for _, from := range s.all {
		field := from.Field
		c := Column{Name: field.Name, Type: Int, Bits: 8 * field.Kind.Size(), Unsigned: !field.Kind.Signed()}
		if field.Kind.IsID() {
			c = Column{Name: field.Name, Type: String}
		} else if from.IsTime() {
			c.Type, c.PerSecond, c.Zoned = Timestamp, meta.Schema.Unit().PerSecond(), true
		} else if field.Scale > 0 {
			c.Type, c.Scale = Decimal, int(field.Scale)
		}
		r.Columns = append(r.Columns, c)
	}
	r.source = s
	return r, nil
}

func (s *segmentSource) choose(columns []int, into []*Vector) { s.chosen, s.vectors = columns, into }

func (s *segmentSource) next() (int, error) {
	n := min(BatchRows, s.segment.Len()-s.row)
	if n == 0 {
		return 0, io.EOF
	}
	s.reader.SelectRange(s.segment, s.row, s.row+n)
	s.row += n
	for i, v := range s.vectors {
		if err := s.read(v, s.all[s.chosen[i]], n); err != nil {
			return 0, err
		}
	}
	return n, nil
}

// read fills v with a column's values in the n selected records.
func (s *segmentSource) read(v *Vector, c columns.Column, n int) error {
	if err := v.resize(s.mem, c.Field.Kind.IsID(), n); err != nil {
		return err
	}
	if !c.Field.Kind.IsID() {
		return s.reader.Read(v.Ints, c.Number)
	}
	s.ids.Reset()
	if err := s.reader.ReadIDs(&s.ids, c); err != nil {
		return err
	}
	for row := range n {
		v.bytes[row] = string(s.ids.At(row))
	}
	return nil
}

func (s *segmentSource) close() error {
	release := s.release
	s.release = func() error { return nil }
	return release()
}
