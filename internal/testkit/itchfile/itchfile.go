// Package itchfile writes Nasdaq TotalView-ITCH 5.0 for tests and benchmarks: single messages, and random days
// together with the books and volumes that they must give.
package itchfile

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
)

// Message returns a message with its length before it. The fields follow the header in their own sizes: a string
// is its bytes, and the others are byte, uint32 or uint64.
func Message(kind byte, locate uint16, ns uint64, fields ...any) []byte {
	be := binary.BigEndian
	m := be.AppendUint16(append(make([]byte, 2, 64), kind), locate)
	m = be.AppendUint64(m, ns) // with a tracking number of 0
	for _, field := range fields {
		switch v := field.(type) {
		case string:
			m = append(m, v...)
		case byte:
			m = append(m, v)
		case uint32:
			m = be.AppendUint32(m, v)
		case uint64:
			m = be.AppendUint64(m, v)
		default:
			panic("itchfile: a field of an unknown type")
		}
	}
	be.PutUint16(m, uint16(len(m)-2))
	return m
}

// Symbol returns the symbol that a Day gives to a locate code, which begins at 1.
func Symbol(locate uint16) string { return fmt.Sprint("S", locate) }

// An Order is an open order.
type Order struct {
	ID            uint64
	Locate        uint16
	Side          byte // B or S
	Price, Shares uint32
}

// A Day describes a random file. Write sets Open and Volume.
type Day struct {
	Seed         uint64
	Messages     int // between those that start and end the day
	Stocks       int
	OpenMax      int
	ZeroPrefixes bool

	Open   []Order           // at the end
	Volume map[uint16]uint64 // by locate code: the printed shares that were not broken

	rng    *rand.Rand
	out    []byte
	padded []string // symbols by locate code
	ns, id uint64   // the last time, and the last order or match number
	trades []trade  // some that may be broken
}

type trade struct {
	locate        uint16
	match, shares uint64
}

// Write writes the file.
func (d *Day) Write(w io.Writer) error {
	d.rng, d.ns, d.Volume = rand.New(rand.NewPCG(d.Seed, 0)), 4*3600e9, map[uint16]uint64{}
	d.padded = make([]string, d.Stocks+1)
	d.put('S', 0, "O")
	for i := range d.Stocks {
		locate := uint16(i + 1)
		d.padded[locate] = fmt.Sprintf("%-8s", Symbol(locate))
		d.put('R', locate, d.padded[locate], "QN", uint32(100), "NCZ PN 1N", uint32(0), "N")
	}
	for range d.Messages {
		d.step()
		if len(d.out) >= 1<<20 {
			if _, err := w.Write(d.out); err != nil {
				return err
			}
			d.out = d.out[:0]
		}
	}
	d.put('S', 0, "C")
	_, err := w.Write(d.out)
	return err
}

func (d *Day) put(kind byte, locate uint16, fields ...any) {
	d.ns += d.rng.Uint64N(3) * d.rng.Uint64N(500_000)
	m := Message(kind, locate, d.ns, fields...)
	if d.ZeroPrefixes {
		clear(m[:2])
	}
	d.out = append(d.out, m...)
}

func (d *Day) step() {
	d.id++
	o := Order{d.id, uint16(1 + d.rng.IntN(d.Stocks)), "BS"[d.rng.IntN(2)],
		100_000 + 100*d.rng.Uint32N(50), 1 + d.rng.Uint32N(500)}
	symbol := d.padded[o.Locate]
	switch n := d.rng.IntN(100); {
	case n < 2:
		d.put('P', o.Locate, uint64(0), "B", o.Shares, symbol, o.Price, d.print(o.Locate, o.Shares))
	case n < 3:
		d.put('Q', o.Locate, uint64(o.Shares), symbol, o.Price, d.print(o.Locate, o.Shares), "O")
	case n < 4:
		d.put('Q', o.Locate, uint64(0), symbol, uint32(0), d.id, "C")
	case n < 5 && len(d.trades) > 0:
		t := take(&d.trades, d.rng.IntN(len(d.trades)))
		d.Volume[t.locate] -= t.shares
		d.put('B', t.locate, t.match)
	case n < 6:
		d.put('Y', o.Locate, symbol, "0")
	case n >= 55 && len(d.Open) > 0 || len(d.Open) >= d.OpenMax:
		d.change(o)
	case n < 9:
		d.put('F', o.Locate, o.ID, o.Side, o.Shares, symbol, o.Price, "NSDQ")
		d.Open = append(d.Open, o)
	default:
		d.put('A', o.Locate, o.ID, o.Side, o.Shares, symbol, o.Price)
		d.Open = append(d.Open, o)
	}
}

// change writes a message about an open order. fresh has random values.
func (d *Day) change(fresh Order) {
	o := take(&d.Open, d.rng.IntN(len(d.Open)))
	shares := min(fresh.Shares, o.Shares)
	o.Shares -= shares
	switch n := d.rng.IntN(100); {
	case n < 8:
		d.put('E', o.Locate, o.ID, shares, d.print(o.Locate, shares))
	case n < 10:
		d.put('C', o.Locate, o.ID, shares, d.print(o.Locate, shares), "Y", fresh.Price)
	case n < 12:
		d.put('C', o.Locate, o.ID, shares, d.id, "N", fresh.Price)
	case n < 16:
		d.put('X', o.Locate, o.ID, shares)
	case n < 32:
		d.put('U', o.Locate, o.ID, fresh.ID, fresh.Shares, fresh.Price)
		o.ID, o.Shares, o.Price = fresh.ID, fresh.Shares, fresh.Price
	default:
		d.put('D', o.Locate, o.ID)
		o.Shares = 0
	}
	if o.Shares > 0 {
		d.Open = append(d.Open, o)
	}
}

// print counts a trade, and returns its match number.
func (d *Day) print(locate uint16, shares uint32) uint64 {
	d.Volume[locate] += uint64(shares)
	if len(d.trades) < 100 {
		d.trades = append(d.trades, trade{locate, d.id, uint64(shares)})
	}
	return d.id
}

// take removes an element from a list whose order does not matter.
func take[T any](list *[]T, i int) T {
	v, last := (*list)[i], len(*list)-1
	(*list)[i] = (*list)[last]
	*list = (*list)[:last]
	return v
}
