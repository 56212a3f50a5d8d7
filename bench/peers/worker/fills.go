package main

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/bits"
	"time"
	"unsafe"
)

// A row is a fill as it is stored, in 64 bytes. Fills.java generates the same bytes for the peers.
type row struct {
	Seq     uint64
	TS      int64
	OrderID [24]byte `ledger:"order_id,char24"`
	Px      int64    `ledger:"px,scale=2"`
	Qty     int64
	Account uint32
	Sym     uint16
	Side    uint8
	Flags   uint8
}

// A fill is the same as a program would declare it.
type fill struct {
	Seq     uint64
	TS      time.Time
	OrderID string `ledger:"order_id,char24"`
	Px      int64  `ledger:"px,scale=2"`
	Qty     int64
	Account string `ledger:"account,dict=u32"`
	Sym     string `ledger:"sym,dict=u16"`
	Side    uint8
	Flags   uint8
}

const (
	batchMax = 256
	idLength = len("GATEWAY-AAAAAAAB-NEW")
)

var (
	le       = binary.LittleEndian
	accounts = names("ACC%04d", 1024)
	symbols  = names("SYM%03d", 256)
)

func names(format string, n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf(format, i)
	}
	return all
}

func timeOf(seq uint64) int64 { return 1_790_000_000_000_000_000 + int64(seq)*250 }

func randomOf(seq uint64) uint64 { return seq * 0x9e3779b97f4a7c15 }

// serialOf returns the middle of an order's ID: the eight hexadecimal digits of seq, as the letters A to P.
func serialOf(seq uint64) uint64 {
	digits := seq & 0xffffffff
	digits = (digits | digits<<16) & 0x0000ffff0000ffff
	digits = (digits | digits<<8) & 0x00ff00ff00ff00ff
	digits = (digits | digits<<4) & 0x0f0f0f0f0f0f0f0f
	return bits.ReverseBytes64(digits) + 0x4141414141414141
}

func pxOf(random uint64) int64       { return 6_400_000 + int64(random>>50) }
func qtyOf(random uint64) int64      { return 1 + int64(random>>40&1023) }
func accountOf(random uint64) uint32 { return uint32(random >> 30 & 1023) }
func symOf(random uint64) uint16     { return uint16(random >> 22 & 255) }
func sideOf(random uint64) uint8     { return uint8(random >> 21 & 1) }

func (r *row) generate(seq uint64, ts int64) {
	random := randomOf(seq)
	r.Seq, r.TS = seq, ts
	copy(r.OrderID[:], "GATEWAY-")
	le.PutUint64(r.OrderID[8:], serialOf(seq))
	copy(r.OrderID[16:], "-NEW")
	r.Px, r.Qty = pxOf(random), qtyOf(random)
	r.Account, r.Sym, r.Side = accountOf(random), symOf(random), sideOf(random)
}

// A generator makes fills without allocating.
type generator struct {
	rows  [batchMax]row // hold the IDs
	fills [batchMax]fill
}

func (g *generator) generate(first uint64, n int, ts int64) []fill {
	for i := range n {
		seq, r, f := first+uint64(i), &g.rows[i], &g.fills[i]
		r.generate(seq, cmp.Or(ts, timeOf(seq)))
		f.TS = time.Unix(0, r.TS)
		f.OrderID = unsafe.String(&r.OrderID[0], idLength)
		f.Px, f.Qty, f.Side = r.Px, r.Qty, r.Side
		f.Account, f.Sym = accounts[r.Account], symbols[r.Sym]
	}
	return g.fills[:n]
}

// is reports whether the row has the generated values, whatever its time.
func (r *row) is(seq uint64) bool {
	random := randomOf(seq)
	return r.Seq == seq && le.Uint64(r.OrderID[8:]) == serialOf(seq) && r.Px == pxOf(random) &&
		r.Qty == qtyOf(random) && r.Account == accountOf(random) && r.Sym == symOf(random) && r.Side == sideOf(random)
}

// is does the same for a fill.
func (f *fill) is(seq uint64) bool {
	random := randomOf(seq)
	return f.Seq == seq && len(f.OrderID) == idLength && le.Uint64([]byte(f.OrderID[8:16])) == serialOf(seq) &&
		f.Px == pxOf(random) && f.Qty == qtyOf(random) && f.Account == accounts[accountOf(random)] &&
		f.Sym == symbols[symOf(random)] && f.Side == sideOf(random)
}

func errWrong(seq uint64) error { return fmt.Errorf("record %d is not the one that was written", seq) }
