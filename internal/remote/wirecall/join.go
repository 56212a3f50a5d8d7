package wirecall

import "bytes"

// joinBytes bounds the records of a joined step.
const joinBytes = 1 << 20

// stepParts are the bytes of a step.
type stepParts struct {
	spans                 uint32 // with withHorizons
	cursor, indexes, rows []byte
}

func (s stepParts) spanSize() int {
	if s.spans&withHorizons != 0 {
		return spanBytes + 8
	}
	return spanBytes
}

// cutStep is Cut for a step. The size is 0 if b begins with anything else.
func cutStep(b []byte) (s stepParts, size int) {
	item, size, _ := Cut(b)
	if item.Kind != KindStep || len(item.Data) < 8 {
		return s, 0
	}
	s.spans = le.Uint32(item.Data)
	indexesAt := 8 + uint64(s.spans&^withHorizons)*uint64(s.spanSize())
	rowsAt := indexesAt + 2*uint64(le.Uint32(item.Data[4:]))
	if rowsAt > uint64(len(item.Data)) {
		return s, 0
	}
	s.cursor, s.indexes, s.rows = item.Data[8:indexesAt], item.Data[indexesAt:rowsAt], item.Data[rowsAt:]
	return s, size
}

// continues reports whether two cursors differ only in their next and end.
func (s stepParts) continues(before stepParts) bool {
	const nextAt = 24
	if s.spans != before.spans {
		return false
	}
	for at := 0; at < len(s.cursor); at += s.spanSize() {
		a, b := s.cursor[at:][:s.spanSize()], before.cursor[at:][:s.spanSize()]
		if !bytes.Equal(a[:nextAt], b[:nextAt]) || !bytes.Equal(a[spanBytes:], b[spanBytes:]) {
			return false
		}
	}
	return true
}

// CutJoined is Cut, but a step with records also has those of the steps that directly follow it. A checkpoint after
// the last records remains.
func CutJoined(b []byte) (item Item, size int, err error) {
	last, size := cutStep(b)
	if len(last.rows) == 0 {
		return Cut(b)
	}
	indexes, rows, joined := last.indexes, last.rows, false
	for at := size; ; {
		next, n := cutStep(b[at:])
		if n == 0 || !next.continues(last) || len(rows)+len(next.rows) > joinBytes {
			break
		}
		if at += n; len(next.rows) == 0 {
			continue
		}
		if !joined {
			indexes, rows, joined = bytes.Clone(indexes), bytes.Clone(rows), true
		}
		indexes, rows = append(indexes, next.indexes...), append(rows, next.rows...)
		last, size = next, at
	}
	if !joined {
		return Cut(b)
	}
	counts := le.AppendUint32(le.AppendUint32(nil, last.spans), uint32(len(indexes)/2))
	return Item{KindStep, bytes.Join([][]byte{counts, last.cursor, indexes, rows}, nil)}, size, nil
}
