package query

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"example.com/ledger/stream"
)

// savedMarks are the marks of a prefix of each snapshot. A change to their encoding needs a new memo.RulesVersion.
type savedMarks struct {
	prefixes  []markedPrefix
	state     [sha256.Size]byte // a hash of markSearch.state
	words     []uint32          // of markSearch.words, ascending
	marks     []mark            // by place
	isCrowded bool              // the search finds too many records for marks to save time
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

func (m *savedMarks) isOfSameRecords(other *savedMarks) bool {
	return slices.EqualFunc(m.prefixes, other.prefixes, func(a, b markedPrefix) bool { return a.markedEnds == b.markedEnds })
}

// forgetDropped removes the marks of the records that one snapshot no longer stores. It returns the records that must
// be searched again: the substitutes, and those whose marks name a dropped record.
func (m *savedMarks) forgetDropped(snapshot int, now markedPrefix) set {
	gone := now.hidden
	isGone := func(at recordPlace) bool { return at.stream == snapshot && gone.has(uint64(at.seq)) }
	var orphans []recordPlace
	m.marks = slices.DeleteFunc(m.marks, func(x mark) bool {
		if x.kind == markBust && x.at.stream == snapshot && isGone(x.other) {
			orphans = append(orphans, recordPlace{0, x.at.seq})
		}
		return isGone(x.at)
	})
	return gone.or(picksOf(1, orphans)[0])
}

// encode writes the prefixes, the words, the state, a byte that is 1 if the search is crowded, and then the marks as
// varints.
func (m *savedMarks) encode() []byte {
	var b []byte
	for _, p := range m.prefixes {
		b = p.append(b)
	}
	b = append(appendList(b, m.words), m.state[:]...)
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
	d := &decoder{rest: b}
	for i := range m.prefixes {
		m.prefixes[i].decode(d)
	}
	m.words = decodeList[uint32](d)
	d.value(&m.state)
	if d.value(&m.isCrowded); d.hasFailed {
		return nil
	}
	b = d.rest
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

// appendList appends the length and the elements of a list, whose type has a fixed size.
func appendList[T any](b []byte, list []T) []byte {
	b, _ = binary.Append(binary.LittleEndian.AppendUint32(b, uint32(len(list))), binary.LittleEndian, list)
	return b
}

// A decoder reads values of fixed sizes.
type decoder struct {
	rest      []byte
	hasFailed bool
}

func (d *decoder) value(into any) {
	size, err := binary.Decode(d.rest, binary.LittleEndian, into)
	d.rest, d.hasFailed = d.rest[size:], d.hasFailed || err != nil
}

// decodeList reads the result of appendList.
func decodeList[T any](d *decoder) []T {
	var count uint32
	d.value(&count)
	if d.hasFailed = d.hasFailed || uint64(count)*uint64(binary.Size(new(T))) > uint64(len(d.rest)); d.hasFailed {
		return nil
	}
	list := make([]T, count)
	d.value(list)
	return list
}
