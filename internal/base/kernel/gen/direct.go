package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// The offsets of Prices.
const (
	offLow   = 0
	offHigh  = 8
	offOpen  = 16
	offClose = 24
)

// directStep is the number of records in a turn: the prices of a cache line.
const directStep = 16

// direct adds records to the cells of their keys, each with one load, one addition and
// one store, and for candles to their prices.
func direct(candles bool, width int) {
	name, args := "addCells", fmt.Sprintf("cells *uint64, keys *uint16, p, q *int%d, n int", 8*width)
	if candles {
		name, args = "addCandles", "prices, "+args
	}
	if width == 8 {
		name += "64"
	}
	TEXT(name+"AVX2", NOSPLIT, "func("+args+")")
	Pragma("noescape")
	Doc(fmt.Sprintf("%sAVX2 adds n records to the cells of their keys; n is a multiple of %d.",
		name, directStep))
	k := &kernel{n: Load(Param("n"), GP64()).(reg.GPVirtual), i: GP64()}
	cells, keys, p, q := pointer("cells"), pointer("keys"), pointer("p"), pointer("q")
	var prices reg.GPVirtual
	if candles {
		prices = pointer("prices")
	}
	XORQ(k.i, k.i)
	one := constant("one_record", dwords(0, 0, 0, 0, 1, 0, 0, 0))
	var wider []func()
	Label("loop")
	CMPQ(k.i, k.n)
	JGE(LabelRef("done"))
	PREFETCHT0(k.at(keys, 2, ahead))
	for line := 0; line < directStep*width; line += 64 {
		PREFETCHT0(k.at(p, width, ahead+line))
		PREFETCHT0(k.at(q, width, ahead+line))
	}
	for g := 0; g < directStep; g += 4 {
		x, y, xy := YMM(), YMM(), YMM()
		if width == 4 {
			VPMOVSXDQ(k.at(p, 4, 4*g), x)
			VPMOVSXDQ(k.at(q, 4, 4*g), y)
			VPMULDQ(x, y, xy)
		} else {
			VMOVDQU(k.at(p, 8, 8*g), x)
			VMOVDQU(k.at(q, 8, 8*g), y)
			multiply64(x, y, xy)
		}
		for r, add := range additions(y, xy, one) {
			c := GP64()
			MOVWQZX(k.at(keys, 2, 2*(g+r)), c)
			SHLQ(U8(5), c) // Prices have 32 bytes, a Pair has twice that
			if candles {
				at := func(off int) Mem { return Mem{Base: prices, Index: c, Scale: 1, Disp: off} }
				wider = append(wider, price(at, k.at(p, width, width*(g+r)), g+r))
			}
			cell := Mem{Base: cells, Index: c, Scale: 2, Disp: r % 2 * 32}
			VPADDQ(cell, add, add)
			VMOVDQU(add, cell)
		}
	}
	ADDQ(U8(directStep), k.i)
	JMP(LabelRef("loop"))
	Label("done")
	VZEROUPPER()
	RET()
	for _, f := range wider {
		f()
	}
}

// multiply64 sets xy to the low 64 bits of each product.
func multiply64(x, y, xy reg.VecVirtual) {
	a, b := YMM(), YMM()
	VPSRLQ(U8(32), x, a)
	VPSRLQ(U8(32), y, b)
	VPMULUDQ(y, a, a)
	VPMULUDQ(x, b, b)
	VPADDQ(a, b, a)
	VPSLLQ(U8(32), a, a)
	VPMULUDQ(x, y, xy)
	VPADDQ(a, xy, xy)
}

// additions returns what each of four records adds to its cell: (a[i], b[i], 1, 0).
func additions(a, b, one reg.VecVirtual) (out [4]reg.VecVirtual) {
	even, odd := YMM(), YMM()
	VPUNPCKLQDQ(b, a, even)
	VPUNPCKHQDQ(b, a, odd)
	for i, v := range []reg.VecVirtual{even, odd} {
		out[i], out[i+2] = YMM(), YMM()
		VPBLENDD(U8(0xf0), one, v, out[i])
		VPERM2I128(U8(0x31), one, v, out[i+2]) // the upper halves of both
	}
	return out
}

// price takes the price of record r into those of its key. The function that it returns adds
// what is done with the few prices that are outside of those before.
func price(at func(off int) Mem, p Mem, r int) func() {
	outside, inside := fmt.Sprintf("outside%d", r), fmt.Sprintf("inside%d", r)
	x := GP64()
	if p.Scale == 4 {
		MOVLQSX(p, x)
	} else {
		MOVQ(p, x)
	}
	CMPQ(x, at(offLow))
	JLT(LabelRef(outside))
	CMPQ(x, at(offHigh))
	JGT(LabelRef(outside))
	Label(inside)
	MOVQ(x, at(offClose))
	return func() {
		known, low, high := fmt.Sprintf("known%d", r), GP64(), GP64()
		Label(outside)
		MOVQ(at(offLow), low)
		MOVQ(at(offHigh), high)
		CMPQ(low, high)
		JLE(LabelRef(known))
		MOVQ(x, at(offOpen))
		Label(known)
		CMPQ(x, low)
		CMOVQLT(x, low)
		MOVQ(low, at(offLow))
		CMPQ(x, high)
		CMOVQGT(x, high)
		MOVQ(high, at(offHigh))
		JMP(LabelRef(inside))
	}
}
