package store

import (
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Records is the batch of records that one iteration of a scan yields. Only Cursor stays valid after that iteration.
type Records struct {
	// Segment holds the matching records, and possibly others. For a plain stream in this process it is the mmapped
	// file itself, so a column is read, and its checksum verified, only when it is used.
	Segment segment.Segment
	// At lists the positions in Segment that match, in the order of the scan.
	At []uint32
	// Partitions has the partition of each element of At. It is nil unless a set is scanned.
	Partitions []int
	// Cursor is the ScanRequest.Resume that continues after these records. It is nil with an error that ends the scan.
	Cursor Cursor
}

// Len returns the number of matching records.
func (r Records) Len() int { return len(r.At) }

// AppendRows appends the matching records to dst in row format. With an error, dst is unchanged.
func (r Records) AppendRows(dst []byte) ([]byte, error) { return r.appendRowsAt(dst, r.At) }

// appendRowsAt is like AppendRows, but appends only the records at the given positions.
func (r *Records) appendRowsAt(dst []byte, at []uint32) ([]byte, error) {
	rows := dst
	for i, end := 0, 0; i < len(at); i = end {
		end = i + consecutive(at[i:])
		var err error
		if rows, err = r.Segment.Rows(rows, int(at[i]), int(at[end-1])+1); err != nil {
			return dst, err
		}
	}
	return rows, nil
}

// consecutive returns how many leading elements of the slice count up by one, such as 3 for [4 5 6 9].
func consecutive(at []uint32) int {
	for i, position := range at {
		if position != at[0]+uint32(i) {
			return i
		}
	}
	return len(at)
}

// FromRows returns a Records that selects all the given records, which are in row format.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func FromRows(s *schema.Schema, rows []byte, partitions []int) Records {
	r := Records{Segment: segment.FromRecords(s, rows), Partitions: partitions}
	r.At = make([]uint32, r.Segment.Len())
	for i := range r.At {
		r.At[i] = uint32(i)
	}
	return r
}

// A Cursor holds the remaining range of a scan in each partition. The caller may keep it, or store it as JSON.
type Cursor []Span

// A Span is the range [Next.Seq, End) that a scan has yet to read in one partition. A reverse scan lowers End.
type Span struct {
	Next stream.Position `json:"next"`
	End  stream.Seq      `json:"end"`
	// Horizon lets a scan of a compacted stream resume. It is the end of the compacted range in which the scan began,
	// or 0. For a reverse scan of such a stream, or one with To, it is math.MaxUint64. Callers keep it unchanged.
	Horizon stream.Seq `json:"horizon,omitzero"`
}

// Remaining returns how many sequence numbers the scan has yet to read. With Follow, 0 means that it has caught up.
func (c Cursor) Remaining() (n uint64) {
	for _, s := range c {
		n += uint64(s.End - min(s.End, s.Next.Seq))
	}
	return n
}
