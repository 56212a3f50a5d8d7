package query

import (
	"cmp"
	"context"
	"math"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel/prefetch"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// Most journals have each trade once. These searches prove that for less than the search for pairs would cost.

// idsRise reports whether the numbers of each symbol's trades only rise, as in most journals of one party. That takes a
// tenth of the time of run.
func (s *pairSearch) idsRise(ctx context.Context) (bool, error) {
	trade, symbol := s.q.role(roles.Trade), s.q.role(roles.Symbol)
	if trade.Kind.IsID() || symbol.Kind.IsID() {
		return false, nil
	}
	var last []uint64 // by symbol
	for rows, err := range s.q.storedRows(ctx, trade.Name, cmp.Or(symbol.Name, trade.Name)) {
		if err != nil {
			return false, err
		}
		symbols := rows.keyWords(1)
		if symbol.Name == "" {
			symbols = make([]uint64, rows.n)
		}
		for i, id := range rows.keyWords(0) {
			at := symbols[i]
			if at > math.MaxUint16 {
				return false, nil
			}
			if at >= uint64(len(last)) {
				last = append(last, make([]uint64, int(at)+1-len(last))...)
			}
			if id <= last[at] {
				return false, nil
			}
			last[at] = id
		}
	}
	return true, nil
}

// lacksPairs reports whether no purchase has the hash of a sale, as in one party's journal with IDs of any form. That
// takes a fraction of the time and the memory of run, to which any failure is left.
func (s *pairSearch) lacksPairs(ctx context.Context, mem *Budget) bool {
	trades := 0
	err := s.q.eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
		trades += rows.n
		return nil
	})
	if err != nil || trades > math.MaxInt32/2 {
		return false
	}
	seen, err := budget.MakeDense[uint32](mem, 2*trades)
	if err != nil {
		return false
	}
	defer budget.Free(mem, seen)
	fields := slices.Clone(s.fields)
	leaveUnread(fields, slices.Concat([]int{1}, s.account, s.order)...)
	var scratch []uint64
	for rows, err := range s.q.storedRows(ctx, fields...) {
		if err != nil || rows.n > trades {
			return false
		}
		trades -= rows.n
		hashes := sized(&scratch, rows.n)
		clear(hashes)
		for _, place := range s.key {
			mixColumn(hashes, rows.vals[place])
		}
		if sideMarks(seen).addFindsPair(hashes, s.sidesOf(rows)) {
			return false
		}
	}
	return true
}

// sideMarks is a hash table that never grows, and so needs only four bytes for a trade: 30 bits of its hash that do not
// choose the slot, and below them a bit for each side. An empty slot is 0.
type sideMarks []uint32

// addFindsPair adds some records, and reports whether one may have met its other side. The table must not become full.
func (m sideMarks) addFindsPair(hashes []uint64, sides []int64) bool {
	const bothSides, ahead = 1<<shapes.Buy | 1<<shapes.Sell, 16
	home := func(hash uint64) int { return int(hash >> 32 * uint64(len(m)) >> 32) }
	for i, hash := range hashes {
		if i+ahead < len(hashes) {
			prefetch.Line(uintptr(unsafe.Pointer(&m[home(hashes[i+ahead])])))
		}
		if uint64(sides[i]) > uint64(shapes.Sell) {
			continue
		}
		at, mark := home(hash), uint32(hash)&^bothSides
		for m[at] != 0 && m[at]&^bothSides != mark {
			at++
			if at == len(m) {
				at = 0
			}
		}
		m[at] |= mark | 1<<uint64(sides[i])
		if m[at]&bothSides == bothSides {
			return true
		}
	}
	return false
}
