package fix

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"

	"example.com/ledger/shapes"
)

const amendmentFlags = shapes.FlagBust | shapes.FlagCorrect

// A hasher reduces records to what a History keeps of them.
//
// An execution is identified by its session, its trading day and its ExecID. Senders also share an ExecID between the
// sides of a cross and between legs, or restart their numbers within what looks like one day. So the OrderID, the side
// and a leg's symbol are part of the identity too, and it errs towards keeping a fill. The ClOrdID is not, because a
// resend may have that of a later replacement.
type hasher struct {
	*Layout
	seed maphash.Seed
	key  []byte // scratch
}

// The hashes of one record.
type hashes struct {
	order    uint64 // of the session and the OrderID
	event    uint64 // of what identifies the execution within its order and day
	identity uint64 // of those two
	values   uint32 // of what a repetition must have too
}

func (h *hasher) hash(rec []byte) hashes {
	return h.hashAs(rec, h.kindOf(rec), uint64(h.get(rec, &h.flags)))
}

// hashAs returns the hashes that a record would have with that kind and those flags.
func (h *hasher) hashAs(rec []byte, kind shapes.Kind, flags uint64) hashes {
	le := binary.LittleEndian
	key := le.AppendUint64(h.key[:0], uint64(h.get(rec, &h.session)))
	key = append(key, h.order.Bytes(rec)...)
	order := maphash.Bytes(h.seed, key)

	sym := uint64(h.get(rec, &h.sym))
	key = le.AppendUint64(key[:0], uint64(h.get(rec, &h.px)))
	key = le.AppendUint64(key, uint64(h.get(rec, &h.qty)))
	key = le.AppendUint64(key, sym)
	key = append(key, h.ref.Bytes(rec)...)
	values := maphash.Bytes(h.seed, key)

	key = le.AppendUint64(key[:0], flags&amendmentFlags<<8|uint64(kind))
	key = le.AppendUint64(key, uint64(h.get(rec, &h.side)))
	key = append(key, h.exec.Bytes(rec)...)
	if kind != shapes.Execute { // order events often have the ExecID 0, and nothing is counted twice if one repeats
		key = le.AppendUint64(key, values)
	} else if flags&shapes.FlagImplied != 0 {
		key = le.AppendUint64(key, sym)
	}
	if kind != shapes.Execute || !h.hasOrderID(rec) {
		key = append(key, h.client.Bytes(rec)...)
	}
	event := maphash.Bytes(h.seed, key)
	h.key = key
	return hashes{order, event, maphash.Comparable(h.seed, [2]uint64{order, event}), uint32(values)}
}

// hasOrderID reports whether a record's OrderID is more than a placeholder.
func (h *hasher) hasOrderID(rec []byte) bool {
	id := h.order.Bytes(rec)
	return !isEmpty(id) && !bytes.HasPrefix(id, []byte("NONE\x00")) && !bytes.HasPrefix(id, []byte("0\x00"))
}
