package wirecall

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"

	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A Kind is the type of an item. Clients skip kinds that they do not know.
type Kind byte

// The kinds of items. Never renumber one.
const (
	KindValue    Kind = 1  // the operation's result
	KindFailure  Kind = 2  // a Failure that ends the operation
	KindStep     Kind = 3  // one step of a scan
	KindProblem  Kind = 4  // a Problem
	KindColumns  Kind = 5  // []report.Column
	KindRow      Kind = 6  // one row of a query
	KindEvent    Kind = 7  // report.Event
	KindProgress Kind = 8  // [done, total]
	KindSessions Kind = 9  // the sessions of the cursor in the steps that follow
	KindArrow    Kind = 10 // an Arrow IPC stream with the records before the next step or problem
)

const (
	itemHeader = 5  // kind and length
	spanBytes  = 40 // ID, lineage, next and end
	// withHorizons, in a step's number of spans, means that each span is followed by its horizon.
	withHorizons = 1 << 31
	// itemMax bounds what a client buffers for one item.
	itemMax = 1 << 30
)

var le = binary.LittleEndian

// An Item is one element of a response.
type Item struct {
	Kind Kind
	Data []byte
}

// A Problem is an error after which a scan continues.
type Problem struct {
	Failure Failure      `json:"failure"`
	Cursor  store.Cursor `json:"cursor"`
}

func begin(b []byte, kind Kind) []byte { return append(b, byte(kind), 0, 0, 0, 0) }

// finish sets the length of the item that starts at the given offset.
func finish(b []byte, start int) []byte {
	le.PutUint32(b[start+1:], uint32(len(b)-start-itemHeader))
	return b
}

func (i Item) malformed() error {
	return fmt.Errorf("%w: malformed item of kind %d", wire.ErrProtocol, i.Kind)
}

// Cut returns the first item of b and its encoded size, which is 0 if the item is incomplete.
func Cut(b []byte) (item Item, size int, err error) {
	if len(b) < itemHeader {
		return item, 0, nil
	}
	n := le.Uint32(b[1:])
	if n > itemMax {
		return item, 0, fmt.Errorf("%w: a result of %d bytes exceeds the limit of %d", wire.ErrProtocol, n, itemMax)
	}
	if size = itemHeader + int(n); size > len(b) {
		return item, 0, nil
	}
	return Item{Kind(b[0]), b[itemHeader:size:size]}, size, nil
}

// AppendJSON appends an item of any kind except KindStep, KindRow, KindSessions and KindArrow.
func AppendJSON(b []byte, kind Kind, value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return b, err
	}
	return finish(append(begin(b, kind), text...), len(b)), nil
}

// JSON decodes what AppendJSON wrote.
func (i Item) JSON(value any) error {
	if err := json.Unmarshal(i.Data, value); err != nil {
		return fmt.Errorf("%w: %w", i.malformed(), err)
	}
	return nil
}

// BeginArrow appends the header of an item of KindArrow. Append its content, and then call EndArrow.
func BeginArrow(b []byte) []byte { return begin(b, KindArrow) }

// EndArrow completes the item that BeginArrow has started at the given offset.
func EndArrow(b []byte, start int) []byte { return finish(b, start) }

// AppendRow appends a row of a query.
func AppendRow(b []byte, row *report.Row) []byte {
	out := begin(b, KindRow)
	for i := range row.Len() {
		out = append(binary.AppendUvarint(out, uint64(len(row.Cell(i)))), row.Cell(i)...)
	}
	return finish(out, len(b))
}

// Row decodes a row that must have the given number of columns.
func (i Item) Row(row *report.Row, columns int) error {
	row.Reset()
	for b := i.Data; len(b) > 0; row.End() {
		size, n := binary.Uvarint(b)
		if n <= 0 || size > uint64(len(b)-n) {
			return i.malformed()
		}
		row.Buf, b = append(row.Buf, b[n:][:size]...), b[n:][size:]
	}
	if columns == 0 || row.Len() != columns {
		return i.malformed()
	}
	return nil
}

// Sessions has stream.Position.Session for each span of a scan's cursor. It seldom changes, and released clients
// cannot skip a new field of a step, so it travels in an item of its own.
type Sessions []uint64

// Append appends an item to b if the cursor has other sessions than the last item.
func (s *Sessions) Append(b []byte, cursor store.Cursor) []byte {
	changed := false
	for i, span := range cursor {
		if i == len(*s) {
			*s = append(*s, 0)
		}
		changed = changed || (*s)[i] != span.Next.Session
		(*s)[i] = span.Next.Session
	}
	if !changed {
		return b
	}
	out := begin(b, KindSessions)
	for _, session := range *s {
		out = le.AppendUint64(out, session)
	}
	return finish(out, len(b))
}

// Sessions decodes what Sessions.Append wrote.
func (i Item) Sessions() (s Sessions, err error) {
	if len(i.Data)%8 != 0 {
		return nil, i.malformed()
	}
	for b := range slices.Chunk(i.Data, 8) {
		s = append(s, le.Uint64(b))
	}
	return s, nil
}

// Set puts the sessions into the cursor of a step. Spans beyond the list have none.
func (s Sessions) Set(cursor store.Cursor) {
	for i := range cursor {
		cursor[i].Next.Session = 0
		if i < len(s) {
			cursor[i].Next.Session = s[i]
		}
	}
}

// AppendStep appends a step of a scan. If the records cannot be read, b is unchanged.
func AppendStep(b []byte, r store.Records) ([]byte, error) {
	spans := uint32(len(r.Cursor))
	if slices.ContainsFunc(r.Cursor, func(s store.Span) bool { return s.Horizon != 0 }) {
		spans |= withHorizons
	}
	out := le.AppendUint32(le.AppendUint32(begin(b, KindStep), spans), uint32(len(r.Partitions)))
	for _, span := range r.Cursor {
		out = le.AppendUint64(append(out, span.Next.Stream[:]...), span.Next.Lineage)
		out = le.AppendUint64(le.AppendUint64(out, uint64(span.Next.Seq)), uint64(span.End))
		if spans&withHorizons != 0 {
			out = le.AppendUint64(out, uint64(span.Horizon))
		}
	}
	for _, index := range r.Partitions {
		out = le.AppendUint16(out, uint16(index))
	}
	out, err := r.AppendRows(out)
	if err != nil {
		return b, err
	}
	return finish(out, len(b)), nil
}

// Step decodes a step of a scan. The records point into the item.
func (i Item) Step(s *schema.Schema) (r store.Records, err error) {
	if len(i.Data) < 8 {
		return r, i.malformed()
	}
	spans, indexes, b := uint64(le.Uint32(i.Data)), uint64(le.Uint32(i.Data[4:])), i.Data[8:]
	size := uint64(spanBytes)
	if spans&withHorizons != 0 {
		spans, size = spans&^withHorizons, spanBytes+8
	}
	if spans == 0 || spans*size+indexes*2 > uint64(len(b)) {
		return r, i.malformed()
	}
	cursor := make(store.Cursor, spans)
	for k := range cursor {
		next := stream.Position{Stream: [16]byte(b), Lineage: le.Uint64(b[16:]), Seq: stream.Seq(le.Uint64(b[24:]))}
		if cursor[k] = (store.Span{Next: next, End: stream.Seq(le.Uint64(b[32:]))}); size > spanBytes {
			cursor[k].Horizon = stream.Seq(le.Uint64(b[spanBytes:]))
		}
		b = b[size:]
	}
	var partitions []int
	for range indexes {
		if uint64(le.Uint16(b)) >= spans {
			return r, i.malformed()
		}
		partitions, b = append(partitions, int(le.Uint16(b))), b[2:]
	}
	if len(b)%s.Width() != 0 || (indexes > 0 || spans > 1) && len(partitions) != len(b)/s.Width() {
		return r, i.malformed()
	}
	if len(b) > 0 {
		r = store.FromRows(s, b, partitions)
	}
	r.Cursor = cursor
	return r, nil
}
