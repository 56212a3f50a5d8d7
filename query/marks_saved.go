package query

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/klauspost/crc32"

	"example.com/ledger/stream"
)

// savedMarks are the marks of a prefix of each snapshot. Only the build that has encoded them reads them, so their
// encoding is no format.
type savedMarks struct {
	prefixes  []markedPrefix
	state     [sha256.Size]byte // a hash of markSearch.state
	marks     []mark            // by place
	isCrowded bool              // the search finds too many records for marks to save time
}

// A markedPrefix names the records before End by their content.
type markedPrefix struct {
	Sealed, End stream.Seq
	Segments    [sha256.Size]byte // a hash of the gaps and the segments before Sealed, whose headers have checksums
	Rows        uint32            // the checksum of the records from there on
}

func (m *savedMarks) ends() (ends []stream.Seq) {
	for _, p := range m.prefixes {
		ends = append(ends, p.End)
	}
	return ends
}

// isStillCrowded is true until the streams have about twice or half as many records. m may be nil.
func (m *savedMarks) isStillCrowded(snapshots []*stream.Snapshot) bool {
	if m == nil || !m.isCrowded {
		return false
	}
	for i, v := range snapshots {
		end := m.prefixes[i].End
		if v.End() < end || v.End()-end > end-min(end, v.Oldest()) {
			return false
		}
	}
	return true
}

// describePrefixes describes all records of some snapshots, and reports whether those begin with the prefixes of old,
// which may be nil.
func describePrefixes(snapshots []*stream.Snapshot, old *savedMarks) (now *savedMarks, isOldValid bool, _ error) {
	now, isOldValid = &savedMarks{}, old != nil && !old.isCrowded
	for i, v := range snapshots {
		p, err := describeSegments(v, v.End())
		if err != nil {
			return nil, false, err
		}
		if isOldValid {
			had := old.prefixes[i]
			isOldValid = had.beginsIn(v)
			if isOldValid && had.Sealed == p.Sealed {
				p = had // so only the newer rows are read
			}
		}
		if err := p.addRows(v, v.End()); err != nil {
			return nil, false, err
		}
		now.prefixes = append(now.prefixes, p)
	}
	return now, isOldValid, nil
}

func (p markedPrefix) beginsIn(v *stream.Snapshot) bool {
	if p.End > v.End() {
		return false
	}
	now, err := describeSegments(v, p.Sealed)
	return err == nil && now.addRows(v, p.End) == nil && now == p
}

// describeSegments returns the longest prefix of sealed segments that ends at or before a record.
func describeSegments(v *stream.Snapshot, end stream.Seq) (markedPrefix, error) {
	p := markedPrefix{Sealed: v.Oldest()}
	text := fmt.Appendln(nil, v.Oldest(), v.Dropped())
	for part, err := range v.Outline(v.Oldest(), end) {
		if gap, isGap := errors.AsType[*stream.DroppedError](err); isGap {
			p.Sealed = min(gap.To, end)
			continue
		}
		if err != nil {
			return p, err
		}
		h, isSealed := part.Header()
		if streamAPI.Snapshots().IsSubstitute(part) {
			saved := markedPrefix{End: part.First}
			if err := saved.addRows(v, part.End); err != nil {
				return p, err
			}
			h.CRC = saved.Rows
		} else if !isSealed {
			break
		}
		p.Sealed = part.End
		for _, word := range [...]uint64{uint64(part.First), uint64(part.End), h.Count, uint64(h.Tag), uint64(h.CRC)} {
			text = binary.LittleEndian.AppendUint64(text, word)
		}
	}
	p.Segments, p.End = sha256.Sum256(text), p.Sealed
	return p, nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// addRows extends the prefix by the records up to end.
func (p *markedPrefix) addRows(v *stream.Snapshot, end stream.Seq) error {
	const rowsAtOnce = 128 // so many stay in the processor's cache
	var rows []byte
	for b, err := range v.Range(p.End, end) {
		for from := 0; err == nil && from < b.Len(); from += rowsAtOnce {
			rows, err = b.Segment().Rows(rows[:0], from, min(from+rowsAtOnce, b.Len()))
			p.Rows = crc32.Update(p.Rows, castagnoli, rows)
		}
		if err != nil {
			return err
		}
	}
	p.End = end
	return nil
}

// encode writes the prefixes, the state, a byte that is 1 if the search is crowded, and then the marks as varints.
func (m *savedMarks) encode() []byte {
	b, _ := binary.Append(nil, binary.LittleEndian, m.prefixes) // the type has a fixed size
	b = append(b, m.state[:]...)
	if m.isCrowded {
		return append(b, 1)
	}
	b = append(b, 0)
	var last stream.Seq
	for _, x := range m.marks {
		b = binary.AppendVarint(append(b, byte(x.kind)), int64(x.at.stream))
		b, last = binary.AppendVarint(b, int64(x.at.seq-last)), x.at.seq
		if x.kind == markBust {
			b = binary.AppendVarint(binary.AppendVarint(b, int64(x.other.stream)), int64(x.other.seq))
			b = binary.AppendVarint(b, x.amount)
		}
	}
	return slices.Clip(b)
}

// decodeMarks returns nil unless b has the marks of n snapshots.
func decodeMarks(b []byte, n int) *savedMarks {
	m := &savedMarks{prefixes: make([]markedPrefix, n)}
	size, err := binary.Decode(b, binary.LittleEndian, m.prefixes)
	size += copy(m.state[:], b[size:])
	if err != nil || size == len(b) {
		return nil
	}
	m.isCrowded, b = b[size] == 1, b[size+1:]
	isValid := true
	next := func() int64 {
		value, size := binary.Varint(b)
		isValid = isValid && size > 0
		b = b[max(size, 0):]
		return value
	}
	var last stream.Seq
	for len(b) > 0 && isValid {
		x := mark{kind: markKind(b[0])}
		b = b[1:]
		x.at.stream = int(next())
		last += stream.Seq(next())
		x.at.seq = last
		if x.kind == markBust {
			x.other.stream, x.other.seq, x.amount = int(next()), stream.Seq(next()), next()
		}
		isValid = isValid && uint(x.at.stream) < uint(n) && uint(x.other.stream) < uint(n)
		m.marks = append(m.marks, x)
	}
	if !isValid {
		return nil
	}
	return m
}
