package records

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"

	"example.com/ledger/segment"
)

// rawSource reads records as they are in memory, one after another.
type rawSource struct {
	r     *bufio.Reader
	width int // bytes
	n     int // records read
}

func (s *rawSource) Line() int   { return s.n }
func (s *rawSource) Ready() bool { return s.r.Buffered() >= s.width }

func (s *rawSource) Next(rec []byte) error {
	if s.n == 0 {
		if err := errors.Join(s.segment(), s.other()); err != nil {
			return err
		}
	}
	n, err := io.ReadFull(s.r, rec)
	switch err {
	case nil:
		s.n++
	case io.ErrUnexpectedEOF:
		return &LineError{"record", s.n + 1, fmt.Errorf("%d bytes are left, a record has %d", n, s.width)}
	}
	return err
}

// other refuses files of other formats, by their first eight bytes: where a record has its number these
// are numbers that no stream comes to.
func (s *rawSource) other() error {
	head, _ := s.r.Peek(8)
	what := ""
	switch {
	case len(head) < 8:
		return nil
	case string(head[:4]) == "PAR1" && string(head[4:]) != "\x00\x00\x00\x00":
		what = "a Parquet file"
	case string(head) == "ARROW1\x00\x00":
		what = "an Arrow file"
	case !slices.ContainsFunc(head, func(c byte) bool {
		return c >= 0x7f || c < ' ' && c != '\r' && c != '\n' && c != '\t'
	}):
		what = "text"
	default:
		return nil
	}
	return &LineError{"record", 1, fmt.Errorf("this is %s, not record bytes", what)}
}

// segment refuses a segment's file, which has records but isn't only records.
func (s *rawSource) segment() error {
	// The first four bytes come with any record: nothing is waited for.
	if mark, _ := s.r.Peek(4); string(mark) != "OXLS" {
		return nil
	}
	head, _ := s.r.Peek(segment.HeaderSize)
	if _, err := segment.DecodeHeader(head); err != nil {
		return nil
	}
	return &LineError{"record", 1,
		errors.New("this is a segment's file, not record bytes: export or dump its stream")}
}
