package exporter

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// ErrSegment: these records can't be one raw segment.
var ErrSegment = errors.New("not one segment")

// A segmentSink writes one column file, which says itself what is in it. There each
// column's values stand together, and where the second column begins only the last record
// says: until then the values are in a file without a name, block by block.
type segmentSink struct {
	w      io.Writer
	dir    string
	m      segment.Meta
	h      segment.Header
	last   int64 // the time of the record before, if there is one
	spool  *os.File
	size   int64 // of the spool
	blocks []block
	infos  []segment.ColumnInfo // of ts and the fields
	values []byte               // scratch
	err    error
}

// A block is where the spool has the columns of a run of records, one after another.
type block struct {
	at      int64
	records int
}

// NewSegment returns a Sink of a raw segment of the stream that m tells of, sealed at that
// time (Unix milliseconds). Its records' numbers must have no gaps, there must be at least
// one and at most stream.CapacityMax, or the error is ErrSegment. Their values are in a
// temporary file in dir until Close ("" is the system's place for them), which needs as
// much room as the segment.
func NewSegment(w io.Writer, dir string, m segment.Meta, sealedAt int64) Sink {
	s := &segmentSink{w: w, dir: dir, m: m, infos: make([]segment.ColumnInfo, 1+m.Schema.NumFields())}
	s.h = segment.Header{Version: 2, Width: uint16(m.Schema.Width()), SealedAt: sealedAt,
		Tag: m.Schema.Tag(m.ID), Flags: segment.FlagSorted}
	return s
}

func (s *segmentSink) Write(g segment.Segment, at []uint32) error {
	if s.err == nil {
		s.err = disk.Guard(func() error { return s.write(g, at) })
	}
	return s.err
}

func (s *segmentSink) write(g segment.Segment, at []uint32) error {
	if err := s.follows(g, at); err != nil {
		return err
	}
	if s.spool == nil {
		f, err := os.CreateTemp(s.dir, ".ledger-export-*.tmp")
		if err != nil {
			return err
		}
		_ = os.Remove(f.Name()) // where the system lets go of the name only at the end, Close does it
		s.spool = f
	}
	n := g.Len()
	if at != nil {
		n = len(at)
	}
	if n == 0 {
		return nil
	}
	s.blocks = append(s.blocks, block{s.size, n})
	for c := range s.infos {
		if err := s.column(c, g, at, n); err != nil {
			return err
		}
		written, err := s.spool.Write(s.values)
		s.size += int64(written)
		if err != nil {
			return err
		}
	}
	return nil
}

// column puts the values of column c into s.values, and what they say into its info.
func (s *segmentSink) column(c int, g segment.Segment, at []uint32, n int) error {
	from, err := g.Values(c - 1) // ts is segment.TimeField, −1
	if err != nil {
		return err
	}
	info, size := &s.infos[c], from.Kind().Size()
	if s.values = s.values[:0]; len(s.blocks) == 1 { // the first block: nothing was seen yet
		first := 0
		if at != nil {
			first = int(at[0])
		}
		info.Min = from.At(first)
		if info.Max = info.Min; c == 0 {
			s.last = info.Min
		}
	}
	for i := range n {
		if at != nil {
			i = int(at[i])
		}
		v := from.At(i)
		s.values = binary.LittleEndian.AppendUint64(s.values, uint64(v))[:len(s.values)+size]
		if from.Kind() == schema.U64 {
			info.Min = int64(min(uint64(info.Min), uint64(v)))
			info.Max = int64(max(uint64(info.Max), uint64(v)))
		} else {
			info.Min, info.Max = min(info.Min, v), max(info.Max, v)
		}
		if c == 0 {
			if v < s.last {
				s.h.Flags &^= segment.FlagSorted
			}
			s.last = v
		}
	}
	info.CRC = crc32.Update(info.CRC, crc32.IEEETable, s.values)
	return nil
}

// follows takes notice of the records' numbers.
func (s *segmentSink) follows(g segment.Segment, at []uint32) error {
	follow := func(first uint64, n int) error {
		if s.h.Count == 0 {
			s.h.First = first
		}
		if first != s.h.End() {
			return fmt.Errorf("%w: record %d follows %d", ErrSegment, first, s.h.End()-1)
		}
		if s.h.Count += uint64(n); s.h.Count > stream.CapacityMax {
			return fmt.Errorf("%w: more than %d records", ErrSegment, stream.CapacityMax)
		}
		return nil
	}
	if at == nil {
		return follow(g.First(), g.Len())
	}
	for _, i := range at {
		if err := follow(g.SeqAt(int(i)), 1); err != nil {
			return err
		}
	}
	return nil
}

// Close writes the file.
func (s *segmentSink) Close() error {
	if s.spool != nil {
		defer func() {
			_ = s.spool.Close()
			_ = os.Remove(s.spool.Name())
		}()
	}
	if s.err == nil && s.h.Count == 0 {
		s.err = fmt.Errorf("%w: no records", ErrSegment)
	}
	if s.err != nil {
		return s.err
	}
	footer := (&segment.Footer{Meta: s.m, Columns: s.infos}).Append(nil)
	s.h.MinTime, s.h.MaxTime = s.infos[0].Min, s.infos[0].Max
	s.h.CRC = crc32.ChecksumIEEE(footer)
	place, ok := segment.Locate(s.m.Schema, segment.Columns, s.h.Count)
	if !ok {
		return fmt.Errorf("%w: too large for a file", ErrSegment)
	}
	if _, err := s.w.Write(s.h.Append(nil)); err != nil {
		return err
	}
	end := int64(segment.HeaderSize)
	for c := range s.infos {
		if err := s.pad(place.Offset(c) - end); err != nil {
			return err
		}
		n, err := s.join(c)
		if err != nil {
			return err
		}
		end = place.Offset(c) + n
	}
	if err := s.pad(place.Footer - end); err != nil {
		return err
	}
	_, err := s.w.Write(footer)
	return err
}

// join copies the parts of column c from the spool, and returns their size.
func (s *segmentSink) join(c int) (size int64, err error) {
	before, width := 0, 8 // bytes a record of the columns before it, and of its own; ts has 8
	for i := range c {
		before += width
		width = s.m.Schema.Field(i).Kind.Size()
	}
	for _, b := range s.blocks {
		part := io.NewSectionReader(s.spool, b.at+int64(before)*int64(b.records), int64(width)*int64(b.records))
		n, err := io.Copy(s.w, part)
		size += n
		if err != nil {
			return size, err
		}
	}
	return size, nil
}

// pad writes the zeros before a column.
func (s *segmentSink) pad(n int64) error {
	_, err := s.w.Write(make([]byte, n))
	return err
}
