package fix

import (
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Only a query can tell whether an order lacks fills: they may be stored under another day or OrderID, or come with a
// later import. So a record keeps its CumQty unless the fills at hand account for it.

// isUnproven reports whether an admitted record needs to keep its CumQty.
func (h *History) isUnproven(d *tradingDay, rec []byte, r *Report, order uint64) bool {
	switch {
	case !r.HasCumQty, r.CumQty <= 0, r.precedesEntry:
		return false
	case r.Kind == shapes.Reject, r.Kind == shapes.Pending: // often a placeholder
		return false
	case r.Multileg, r.Flags&fixrecord.Capture != 0: // other units, or no order's total
		return false
	}
	filled, known := h.ownFills(d, order)
	isProven := known && r.CumQty <= filled
	return !isProven && isEmpty(h.ref.Bytes(rec))
}

// KeepCumQty changes a record as History.Admit has done if it has set Report.Unproven.
func (l *Layout) KeepCumQty(rec []byte, r *Report) {
	text := fixrecord.Unproven + schema.TrimZeros(schema.FormatDecimal(r.CumQty, l.qty.Scale))
	if l.ref.Kind != schema.UUID && len(text) <= l.ref.Kind.Size() {
		copy(l.ref.Bytes(rec), text)
	}
}
