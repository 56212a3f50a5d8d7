package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
)

// An expiry ends a long position as well as a short one, and many statements write both in the same way. This file
// finds the side of each row that --change gives the direction close, from what its account holds at that time.

// A place is a position at one time.
type place struct {
	position string // the bytes of the account and the symbol
	ts       int64
}

// A move is what one record does to a position.
type move struct {
	place
	qty, px int64
	side    shapes.Side
	closes  bool // the side is not known yet
}

// closings has the side of each closing row that its position decides.
type closings struct {
	schema *schema.Schema
	roles  roles.Resolver
	codes  roles.Codes
	sides  map[place]shapes.Side
}

func (c *closings) moveOf(rec []byte) move {
	m := move{ts: schema.Time(rec), side: shapes.Side(c.codes.In(rec))}
	for _, role := range []string{roles.Account, roles.Symbol} {
		if field, ok := c.schema.Member(c.roles.Field(role)); ok {
			m.position += string(rec[field.Offset:][:field.Kind.Size()])
		}
	}
	qty, _ := c.schema.Index(c.roles.Field(roles.Quantity)) // the reader has required both fields
	px, _ := c.schema.Index(c.roles.Field(roles.Price))
	m.qty, m.px = c.schema.Int(rec, qty), c.schema.Int(rec, px)
	return m
}

// findClosings sets im.closings, if the options need them.
func (im *importer) findClosings(ctx context.Context, inputs []input) error {
	if !im.o.Preset.Closes() {
		return nil
	}
	if im.report.Once {
		return errors.New("--change with close reads the input twice: save it as a file")
	}
	resolver := roles.Resolve(im.versions.History, im.schema, nil, nil)
	c := &closings{schema: im.schema, roles: resolver, codes: resolver.Codes(roles.Side), sides: map[place]shapes.Side{}}
	var moves []move
	for i := range inputs {
		more, err := c.read(ctx, inputs[i].File, im.reading())
		if err != nil {
			return err
		}
		moves = append(moves, more...)
	}
	moves, err := c.withStored(ctx, im, moves)
	if err != nil {
		return fmt.Errorf("--change with close reads the stream: %w", err)
	}
	c.decide(moves)
	im.closings = c
	return nil
}

func (c *closings) read(ctx context.Context, file *source.File, config source.Config) (moves []move, _ error) {
	closes := false
	config.Expect = nil
	config.Close = func([]byte) error {
		closes = true
		return nil
	}
	if config.Rejects != nil { // the import itself writes them
		config.Rejects = io.Discard
	}
	r, err := source.Open(file, config)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	for rec := make([]byte, c.schema.Width()); ctx.Err() == nil; {
		closes = false
		err := r.Next(rec)
		if errors.Is(err, io.EOF) {
			return moves, nil
		}
		if err != nil {
			return nil, err
		}
		m := c.moveOf(rec)
		m.closes = closes
		moves = append(moves, m)
	}
	return nil, ctx.Err()
}

// withStored adds the stream's records of the positions that are closed. A record that the files have too counts once.
func (c *closings) withStored(ctx context.Context, im *importer, moves []move) ([]move, error) {
	withoutSide := func(m move) move { return move{place: m.place, qty: m.qty, px: m.px} }
	isClosed, inFiles := map[string]bool{}, map[move]int{}
	for _, m := range moves {
		inFiles[withoutSide(m)]++
		if m.closes {
			isClosed[m.position] = true
		}
	}
	if len(isClosed) == 0 {
		return nil, nil
	}
	for rec, err := range im.scanStored(ctx, store.ScanRequest{}) {
		if err != nil {
			return nil, err
		}
		m := c.moveOf(rec)
		if inFiles[withoutSide(m)] > 0 {
			inFiles[withoutSide(m)]--
		} else if isClosed[m.position] {
			moves = append(moves, m)
		}
	}
	return moves, nil
}

// decide takes the trades of one time before its closings, because a statement may have only dates.
func (c *closings) decide(moves []move) {
	rank := map[bool]int{true: 1}
	slices.SortStableFunc(moves, func(a, b move) int {
		return cmp.Or(cmp.Compare(a.ts, b.ts), rank[a.closes]-rank[b.closes])
	})
	held := map[string]int64{}
	for _, m := range moves {
		if m.closes {
			switch {
			case held[m.position] >= m.qty:
				m.side = shapes.Sell
			case -held[m.position] >= m.qty:
				m.side = shapes.Buy
			default:
				delete(c.sides, m.place)
				continue
			}
			c.sides[m.place] = m.side
		}
		switch m.side {
		case shapes.Buy:
			held[m.position] += m.qty
		case shapes.Sell:
			held[m.position] -= m.qty
		}
	}
}

// setSide is source.Config.Close.
func (c *closings) setSide(rec []byte) error {
	side, isDecided := c.sides[c.moveOf(rec).place]
	if !isDecided {
		return errors.New("the row closes more than its account holds: import the earlier statements first, or give " +
			"--change the direction in or out")
	}
	stored, err := c.codes.Integer(int64(side))
	if err != nil {
		return err
	}
	return c.schema.PutBits(rec, c.codes.Field.Index, stored)
}
