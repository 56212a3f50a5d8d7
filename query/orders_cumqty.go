package query

import (
	"encoding/binary"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
)

// This file compares an order's fills with the CumQty that a FIX import has kept in the field ref.

// cumQty returns the CumQty in a row, or 0.
func (s *orderSource) cumQty(rows *Rows, i int) int64 {
	if s.ref.words == 0 || rows.vals[s.ref.at][i] == 0 {
		return 0
	}
	var ref [idSizeMax]byte
	for w := range s.ref.words {
		binary.LittleEndian.PutUint64(ref[wordSize*w:], uint64(rows.vals[s.ref.at+w][i]))
	}
	kept := fixrecord.KeptCumQty(ref[:])
	if len(kept) == 0 {
		return 0
	}
	qty, err := schema.ParseDecimal(string(kept), schema.I64, s.run.qtyScale)
	if err != nil { // an ID that only begins like one
		return 0
	}
	return qty
}

// An amendedFill has the quantity that a fill was reported with, and its amendments.
type amendedFill struct {
	qty int64
	net *netFill
}

// lossFrom returns what the amendments from a time on take from a fill. One at that very time may have come before or
// after a report, so it is not allowed to suggest a missing fill.
func (f amendedFill) lossFrom(ts int64) int64 {
	most := int64(0)
	for net := f.net; net != nil; net = net.before {
		if net.ts <= ts {
			most = max(most, net.qty)
		}
		if net.ts < ts {
			return most - f.net.qty
		}
	}
	return max(most, f.qty) - f.net.qty
}

// takeCumQty keeps the latest CumQty. Of reports whose order is unclear, the one with the most counts as the latest.
func (s *rareOrderState) takeCumQty(e *orderEvent) {
	isLater := e.ts > s.cumQtyAt && e.flags&(fixrecord.Late|fixrecord.Rebuilt) == 0
	if isLater || e.cumQty > s.cumQty {
		s.cumQty, s.cumQtyAt = e.cumQty, e.ts
	}
}

// addUnstoredFills raises the filled quantity to the sender's. Later fills count towards that CumQty, because they
// would have kept their own if the gap had remained.
func (s *orderState) addUnstoredFills() {
	if s.more == nil || s.more.cumQty == 0 || s.notes&(noteNoStart|noteLegs|noteUnclear) != 0 {
		return
	}
	stated, unamended := s.more.cumQty, s.filled
	for _, fill := range s.more.amended {
		stated -= fill.lossFrom(s.more.cumQtyAt)
		unamended += fill.qty - fill.net.qty
	}
	switch {
	case stated <= s.filled:
	case s.more.cumQty == unamended: // a sender may leave busts in its CumQty, so this proves no gap
		s.notes |= noteUnamended
	default:
		s.filled = stated
		s.notes |= noteUnstored
	}
}
