package flow

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"math/rand/v2"

	"example.com/ledger/examples/exchange/book"
	"example.com/ledger/shapes"
)

// saved is what changes in a Generator, in a form that gob can encode.
type saved struct {
	Random  *rand.PCG
	Market  *book.Engine
	Now     int64
	ID      uint32
	Seq     uint64
	Symbols []savedSymbol
}

type savedSymbol struct {
	Fair  int32
	IDs   []uint32
	Sides []shapes.Side
}

// MarshalBinary returns the generator's position.
func (g *Generator) MarshalBinary() ([]byte, error) {
	s := saved{g.pcg, &g.market, g.now, g.id, g.seq, make([]savedSymbol, len(g.symbols))}
	for i, from := range g.symbols {
		to := &s.Symbols[i]
		to.Fair = from.fair
		for _, order := range from.sent {
			to.IDs, to.Sides = append(to.IDs, order.id), append(to.Sides, order.side)
		}
	}
	var buf bytes.Buffer
	err := gob.NewEncoder(&buf).Encode(s)
	return buf.Bytes(), err
}

// UnmarshalBinary moves a new generator to the position of one with as many symbols. The records before that
// position count toward its limit.
func (g *Generator) UnmarshalBinary(data []byte) error {
	s := saved{Random: g.pcg, Market: &g.market}
	if err := gob.NewDecoder(bytes.NewReader(data)).Decode(&s); err != nil {
		return err
	}
	if len(s.Symbols) != len(g.symbols) {
		return fmt.Errorf("generator: the position is for %d symbols, not %d", len(s.Symbols), len(g.symbols))
	}
	g.now, g.id, g.seq = s.Now, s.ID, s.Seq
	if g.left > 0 {
		g.left -= int(min(uint64(g.left), s.Seq))
	}
	for i, from := range s.Symbols {
		to := &g.symbols[i]
		to.fair = from.Fair
		for j := range min(len(from.IDs), len(from.Sides)) {
			to.sent = append(to.sent, sent{from.IDs[j], from.Sides[j]})
		}
	}
	return nil
}
