package fix

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

const amendmentFlags = shapes.FlagBust | shapes.FlagCorrect

// formFlags say in which form a fill was reported.
const formFlags = fixrecord.Capture | fixrecord.OwnID | fixrecord.Status | fixrecord.Stopped

// A hasher reduces records to what a History keeps of them.
//
// An execution is identified by its session, its trading day and its ExecID. Senders also share an ExecID between the
// sides of a cross and between legs, or restart their numbers within what looks like one day. So the OrderID, the side
// and a leg's symbol are part of the identity too, and it errs towards keeping a fill. The ClOrdID is not, because a
// resend may have that of a later replacement. Fills can still share an identity: see repeats.go.
type hasher struct {
	*Layout
	seed maphash.Seed
	key  []byte // scratch
}

// The hashes of one record.
type hashes struct {
	order    uint64 // of the session and the OrderID
	orderID  uint64 // 0 for a placeholder
	exec     uint64 // of the ExecID's text
	lot      uint64 // of the symbol, side, price and quantity
	identity uint64 // of the order, and of what identifies the execution within its order and day
	values   uint32 // of what a repetition must have too
}

func (h *hasher) hash(rec []byte) hashes {
	kind, flags := h.kindOf(rec), uint64(h.get(rec, &h.flags))
	if kind == shapes.Memo && flags&shapes.FlagReplay != 0 { // a copy keeps the identity of its report
		kind = shapes.Execute
	}
	return h.hashAs(rec, kind, flags)
}

// hashAs returns the hashes that a record would have with that kind and those flags.
func (h *hasher) hashAs(rec []byte, kind shapes.Kind, flags uint64) hashes {
	le := binary.LittleEndian
	orderID := maphash.Bytes(h.seed, h.order.Bytes(rec))
	order := orderID + uint64(h.get(rec, &h.session))*spread
	if !h.hasOrderID(rec) {
		orderID = 0
	}

	sym, side := uint64(h.get(rec, &h.sym)), uint64(h.get(rec, &h.side))
	key := le.AppendUint64(h.key[:0], uint64(h.get(rec, &h.px)))
	key = le.AppendUint64(key, uint64(h.get(rec, &h.qty)))
	key = le.AppendUint64(key, sym)
	key = le.AppendUint64(key, side)
	lot := maphash.Bytes(h.seed, key)
	values := lot
	isCapturedFill := flags&(fixrecord.Capture|amendmentFlags) == fixrecord.Capture
	// Each request for a captured trade may give it another report ID.
	ref := h.ref.Bytes(rec)
	if !isCapturedFill && !isEmpty(ref) && !bytes.HasPrefix(ref, []byte(fixrecord.Unproven)) {
		values ^= maphash.Bytes(h.seed, ref)
	}

	key = le.AppendUint64(key[:0], flags&(amendmentFlags|fixrecord.Capture)<<8|uint64(kind))
	key = le.AppendUint64(key, order)
	key = le.AppendUint64(key, side)
	exec := maphash.Bytes(h.seed, idOf(&h.exec, rec))
	key = le.AppendUint64(key, exec)
	replacesCaptured := flags&fixrecord.Capture != 0 && flags&shapes.FlagCorrect != 0
	switch {
	case kind == shapes.Memo && flags&fixrecord.Status != 0: // each state of an order is a record of its own
		key = le.AppendUint64(key, flags)
		key = le.AppendUint64(key, uint64(schema.Time(rec)))
		kept := fixrecord.KeptTotals(ref, h.qty.Scale) // without the expiry, which release 9 did not keep
		key = le.AppendUint64(key, uint64(kept.CumQty))
		key = le.AppendUint64(key, uint64(kept.Leaves))
	case kind != shapes.Execute: // order events often have the ExecID 0, and nothing is counted twice if one repeats
		key = le.AppendUint64(key, values)
	case replacesCaptured && bytes.Equal(h.exec.Bytes(rec), h.ref.Bytes(rec)):
		// All replacements of this trade have its ID.
		key = le.AppendUint64(key, values)
		key = le.AppendUint64(key, uint64(schema.Time(rec)))
	case flags&(shapes.FlagImplied|fixrecord.OwnID) != 0: // a TradeID may count for each instrument
		key = le.AppendUint64(key, sym)
	}
	if kind != shapes.Execute || orderID == 0 {
		key = append(key, h.client.Bytes(rec)...)
	}
	h.key = key
	return hashes{order, orderID, exec, lot, maphash.Bytes(h.seed, key), uint32(values)}
}

// spread is an odd factor that scatters small numbers over a hash.
const spread = 0x9e3779b97f4a7c15

// hasOrderID reports whether a record's OrderID is more than a placeholder.
func (h *hasher) hasOrderID(rec []byte) bool {
	id := h.order.Bytes(rec)
	return !isEmpty(id) && !bytes.HasPrefix(id, []byte("NONE\x00")) && !bytes.HasPrefix(id, []byte("0\x00"))
}
