package kernel

import (
	"math"
	"math/bits"
)

// A Cell holds the sums of the records of one key. The assembly knows its layout.
type Cell struct {
	Q  int64  // the sum of quantities
	Lo uint64 // of the sum of prices times quantities
	N  int64  // records
	Hi uint64 // of the same sum, where it has 128 bits; else unused
}

// A Pair is the cells of one key. Records take turns, so that a frequent key's addition
// needn't wait for the one before it. The assembly knows its layout.
type Pair [2]Cell

// Sum returns the sums of both cells, where those of products have 64 bits.
func (p *Pair) Sum() Cell {
	a, b := &p[0], &p[1]
	lo := a.Lo + b.Lo
	return Cell{Q: a.Q + b.Q, Lo: lo, N: a.N + b.N, Hi: uint64(int64(lo) >> 63)}
}

// Prices are those of the records of one key. The assembly knows their layout.
type Prices struct {
	Low   int64
	High  int64
	Open  int64
	Close int64
}

// NoPrices is what Prices have to be before the first record.
var NoPrices = Prices{Low: math.MaxInt64, High: math.MinInt64}

// TableSize is the number of keys of a table.
const TableSize = 1 << 16

// AddCells adds records to the cells of their keys. Sums of products wrap: the
// caller must know that they fit int64.
func AddCells[T int32 | int64](cells *[TableSize]Pair, keys []uint16, p, q []T) {
	p, q = p[:len(keys)], q[:len(keys)]
	n := addCellsFast(cells, keys, p, q)
	keys, p, q = keys[n:], p[n:], q[n:]
	p, q = p[:len(keys)], q[:len(keys)]
	for i, k := range keys {
		c := &cells[k][i%2]
		y := int64(q[i])
		c.N++
		c.Q += y
		c.Lo += uint64(int64(p[i]) * y)
	}
}

// AddCandles is AddCells, and adds the records, in order, to the prices of their keys.
func AddCandles[T int32 | int64](prices *[TableSize]Prices, cells *[TableSize]Pair, keys []uint16, p, q []T) {
	p, q = p[:len(keys)], q[:len(keys)]
	n := addCandlesFast(prices, cells, keys, p, q)
	keys, p, q = keys[n:], p[n:], q[n:]
	p, q = p[:len(keys)], q[:len(keys)]
	for i, k := range keys {
		c := &cells[k][i%2]
		x, y := int64(p[i]), int64(q[i])
		prices[k].add(x)
		c.N++
		c.Q += y
		c.Lo += uint64(x * y)
	}
}

func (p *Prices) add(x int64) {
	if x < p.Low || x > p.High { // few are, after the first ones
		if p.Low > p.High {
			p.Open = x
		}
		p.Low, p.High = min(p.Low, x), max(p.High, x)
	}
	p.Close = x
}

// AddCells128 is AddCells with sums of products of 128 bits, all in the first cell.
func AddCells128(cells *[TableSize]Pair, keys []uint16, p, q []int64) {
	p, q = p[:len(keys)], q[:len(keys)]
	for i, k := range keys {
		cells[k][0].addWide(p[i], q[i])
	}
}

// AddCandles128 is AddCandles with sums of products of 128 bits, all in the first cell.
func AddCandles128(prices *[TableSize]Prices, cells *[TableSize]Pair, keys []uint16, p, q []int64) {
	p, q = p[:len(keys)], q[:len(keys)]
	for i, k := range keys {
		prices[k].add(p[i])
		cells[k][0].addWide(p[i], q[i])
	}
}

func (c *Cell) addWide(x, y int64) {
	hi, lo := MulSigned(uint64(x), uint64(y))
	var carry uint64
	c.Lo, carry = bits.Add64(c.Lo, lo, 0)
	c.Hi, _ = bits.Add64(c.Hi, hi, carry)
	c.N++
	c.Q += y
}

// MulSigned returns the 128 bits of the product of two signed numbers.
func MulSigned(x, y uint64) (hi, lo uint64) {
	hi, lo = bits.Mul64(x, y)
	hi -= uint64(int64(x)>>63)&y + uint64(int64(y)>>63)&x
	return hi, lo
}
