package fix

import (
	"errors"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// ErrOtherMultileg means that a multileg fill would count twice, as its legs and as its summary.
var ErrOtherMultileg = errors.New("the stream counts multileg fills in the other way: " +
	"use the same --multileg as before")

// A multilegPart stands for the fills of an order, or for its amendments. Either its legs or its summaries count.
type multilegPart struct {
	order       uint64
	isAmendment bool
}

// doubtMultileg marks the memo of a leg or a summary whose order has no such trade that counts. That trade usually
// follows, and a second reading of the file then leaves the mark out.
func (h *History) doubtMultileg(d *tradingDay, rec []byte, r *Report, order uint64) {
	part := multilegPart{order, r.TradeFlags&amendmentFlags != 0}
	isAnswered := d.multileg[part]
	if isAnswered == nil {
		stored := d.stored.Find(order)
		isAnswered = new(stored != nil && stored.has(part))
		d.multileg[part] = isAnswered
	}
	if r.Kind == shapes.Execute {
		*isAnswered = true
	}
	if *isAnswered || !h.holdsDoubts() {
		return
	}
	mark := int64(fixrecord.OfOrder)
	if part.isAmendment {
		mark |= fixrecord.OfAmendment
	}
	h.mark(rec, r, mark)
	r.Change.isAnswered = isAnswered
}

func (s *storedOrder) has(part multilegPart) bool {
	if part.isAmendment {
		return s.amended
	}
	return s.filled > 0
}
