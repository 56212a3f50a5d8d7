package fix

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// A fee counts once, even if only a repeat of its fill states it.

// feesOf returns a hash of those fees of a record that count, or 0 if it has none.
func (l *Layout) feesOf(rec []byte) uint32 {
	if l.kindOf(rec) == shapes.Memo && l.get(rec, &l.flags)&(shapes.FlagReplay|fixrecord.Charged) == 0 {
		return 0
	}
	var hash uint64
	for i := range l.feeFields {
		hash = (hash ^ hash>>29 ^ uint64(l.get(rec, &l.feeFields[i]))) * spread
	}
	return uint32(hash>>32 | min(hash, 1))
}

// keepsFee reports whether a repeat is stored as a memo, because it has the fee that its execution has lacked.
func (h *History) keepsFee(d *tradingDay, rec []byte, r *Report, hashed *hashes, known *execution) bool {
	fees := h.feesOf(rec)
	if !r.charged || fees == known.fees || r.Status {
		return false
	}
	if known.fees != 0 || !r.sharesID || !h.holdsCopies() {
		h.leaveOutFee(rec, r, "repeats with another fee than their stored report")
		return false
	}
	if h.isFill(rec) {
		t := h.tradeOf(rec, hashed, known)
		fill := h.find(d, byExec, t, 0, t.sharesChannel)
		if fill == nil {
			return false
		}
		h.change(rec, r, Change{isCopy: true, original: string(d.trades.id(fill)),
			set: shapes.FlagReplay | fixrecord.Confirms | fixrecord.Charged})
	} else if r.Flags&fixrecord.Charged == 0 {
		if r.Flags&shapes.FlagCorrect != 0 {
			h.leaveOutFee(rec, r, "corrections whose fee is not stored")
		}
		return false
	}
	known.fees, d.changed = fees, true
	h.failure = errors.Join(h.failure, r.memory.settle(fixrecord.CauseUnmapped, h.dayText(rec)))
	return true
}

func (h *History) leaveOutFee(rec []byte, r *Report, subject string) {
	h.notes.add(subject, fmt.Sprintf("that of %q is left out; %s", idOf(&h.exec, rec),
		settling(fixrecord.CauseFees, "", "")))
	symbol := h.stream.Symbol(uint32(h.get(rec, &h.sym)))
	h.failure = errors.Join(h.failure, r.memory.doubtFees(symbol, h.dayText(rec)))
}

// addStoredFee is addStored for a memo of keepsFee, which is no execution of its own. It reports whether rec is one.
func (h *History) addStoredFee(d *tradingDay, rec []byte, e *execution) bool {
	if h.get(rec, &h.flags)&fixrecord.Charged == 0 || h.kindOf(rec) != shapes.Memo {
		return false
	}
	var best *execution
	for _, i := range d.executions.candidates(e) {
		known := d.executions.at(i)
		isBetter := best == nil || (known.ts == e.ts && best.ts != e.ts)
		if known.values == e.values && known.fees == 0 && isBetter {
			best = known
		}
	}
	if best != nil {
		best.fees = e.fees
	}
	return best != nil || h.isCopy(rec)
}
