package query

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"iter"

	"example.com/ledger/internal/format/table"
	"example.com/ledger/stream"
)

// A savedHead has all positions of a prefix of each snapshot. A change to its encoding needs a new memo.RulesVersion.
type savedHead struct {
	headFacts
	prefixes     []markedPrefix
	edits        []headEdit
	totals, lots []byte // see PackPositions
}

type headFacts struct {
	Rules  [sha256.Size]byte // a hash of those that the key lacks
	Latest int64             // FillOrder.Latest
	Newest int64             // the greatest time of any record
}

func (s *savedHead) ends() (ends []stream.Seq) {
	for _, p := range s.prefixes {
		ends = append(ends, p.End)
	}
	return ends
}

func (s *savedHead) progress() (records uint64) {
	for _, end := range s.ends() {
		records += uint64(end)
	}
	return records
}

// describe sets the name under which the head is saved, and describes the present rules and segments in h.now.
func (h *headRun) describe() (err error) {
	options := fmt.Sprintln("head", h.fields, h.o.Fee, h.o.Method, h.o.Unpriced, h.amendmentMode(), h.q.nulls)
	if h.name, err = (markSearch{streams: []linkedStream{{q: h.q}}, rules: options}).name(); err != nil {
		return err
	}
	h.name.IsPrivate = true
	a := &h.empty
	h.now.Rules = sha256.Sum256(fmt.Appendln(nil, h.Rules, a.side.Values, a.bySign, a.isFeed, a.takerMask))
	for _, v := range h.q.snapshots() {
		p, err := sealedPrefix(v, markedBase{})
		if err != nil {
			return err
		}
		h.now.prefixes = append(h.now.prefixes, p)
	}
	return nil
}

// accept decodes a saved head into h.old. It reports false if the head has other rules or other records.
func (h *headRun) accept(saved []byte) bool {
	old := decodeHead(saved, len(h.q.snapshots()))
	if old == nil || old.Rules != h.now.Rules {
		return false
	}
	for i, v := range h.q.snapshots() {
		if !old.prefixes[i].beginsIn(v, h.now.prefixes[i]) {
			return false
		}
	}
	h.old = old
	return true
}

// save completes a head that has the sealed prefixes of h.now, and leaves it for later queries.
func (h *headRun) save(head savedHead) error {
	for i, v := range h.q.snapshots() {
		if err := head.prefixes[i].complete(v, markedPrefix{}); err != nil {
			return err
		}
	}
	h.use.Save(h.name, head.progress(), head.encode())
	return nil
}

// headPositions are those of a head that a query selects.
type headPositions struct {
	*packedPositions
	lots *table.Table
	mem  *Budget
}

// open reads the totals of the positions for which isSelected holds.
func (s *savedHead) open(mem *Budget, isSelected func(holdingKey) bool) (headPositions, error) {
	reader := func(table []byte) *io.SectionReader {
		return io.NewSectionReader(bytes.NewReader(table), 0, int64(len(table)))
	}
	t, err := openPositionTables(reader(s.totals), reader(s.lots))
	if err != nil {
		return headPositions{}, err
	}
	all, err := t.choose(mem, func(account, instrument *uint64) bool {
		return isSelected(holdingKey{*account, *instrument})
	})
	return headPositions{all, t.lots, mem}, err
}

// list returns the positions for which isWanted holds.
func (h headPositions) list(withLots bool, isWanted func(holdingKey) bool) (iter.Seq[Position], error) {
	some := h.only(isWanted)
	if !withLots {
		return some.each, nil
	}
	return some.each, some.readLots(h.lots, h.mem)
}

// encode writes the facts, the prefixes, the edits, the length of the first table, and both tables.
func (s *savedHead) encode() []byte {
	b, _ := binary.Append(nil, binary.LittleEndian, s.headFacts) // the type has a fixed size
	for _, p := range s.prefixes {
		b = p.append(b)
	}
	b = binary.LittleEndian.AppendUint64(appendList(b, s.edits), uint64(len(s.totals)))
	return append(append(b, s.totals...), s.lots...)
}

// decodeHead returns nil unless b has the head of n snapshots.
func decodeHead(b []byte, n int) *savedHead {
	s, d := &savedHead{prefixes: make([]markedPrefix, n)}, &decoder{rest: b}
	d.value(&s.headFacts)
	for i := range s.prefixes {
		s.prefixes[i].decode(d)
	}
	s.edits = decodeList[headEdit](d)
	var length uint64
	if d.value(&length); d.hasFailed || length > uint64(len(d.rest)) {
		return nil
	}
	s.totals, s.lots = d.rest[:length], d.rest[length:]
	return s
}
