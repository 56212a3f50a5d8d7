package book

import (
	"bytes"
	"encoding/gob"
	"slices"

	"example.com/ledger/shapes"
)

// saved is an Engine in a form that gob can encode.
type saved struct {
	RisingIDs bool
	Fills     int
	Resting   []Resting
	Used      map[uint16][]uint32 // by symbol: the ids that no longer rest, or with RisingIDs the highest id
}

// MarshalBinary returns the engine's state.
func (e *Engine) MarshalBinary() ([]byte, error) {
	s := saved{e.RisingIDs, e.fills, slices.Collect(e.All()), make(map[uint16][]uint32)}
	for sym, b := range e.books {
		if b != nil {
			s.Used[uint16(sym)] = b.used()
		}
	}
	var buf bytes.Buffer
	err := gob.NewEncoder(&buf).Encode(s)
	return buf.Bytes(), err
}

func (b *Book) used() (ids []uint32) {
	if b.rising && b.idEnd > 0 {
		return []uint32{uint32(b.idEnd - 1)}
	}
	for id, r := range b.orders {
		if r == gone {
			ids = append(ids, id)
		}
	}
	return ids
}

// UnmarshalBinary replaces the engine's state with a result of MarshalBinary.
func (e *Engine) UnmarshalBinary(data []byte) error {
	var s saved
	if err := gob.NewDecoder(bytes.NewReader(data)).Decode(&s); err != nil {
		return err
	}
	*e = Engine{RisingIDs: s.RisingIDs, fills: s.Fills}
	for sym, ids := range s.Used {
		for _, id := range ids {
			e.Book(sym).rest(&shapes.Order{Order: id}, 0)
		}
	}
	for _, r := range s.Resting {
		e.Book(r.Sym).rest(&shapes.Order{Seq: uint64(r.Seq), Order: r.ID, Side: r.Side, Px: r.Px,
			Account: r.Account}, r.Qty)
	}
	return nil
}
