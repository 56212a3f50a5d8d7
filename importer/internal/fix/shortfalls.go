package fix

import (
	"bytes"
	"fmt"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
)

// A report that is left out as a repeat may have been a fill of its own. The sign of that is an order whose fills never
// reach the report's CumQty. An order can last for several days, so its fills of earlier days count too.

const (
	// lookupsMax bounds the orders of a day whose earlier fills are read. They are enough to show a sender's habit.
	lookupsMax = 1024
	// orderDays is how long before a report its order may have had fills.
	orderDays = 366
)

// ownFills returns the quantity of an order's records on a day, with those that this History has admitted on earlier
// days. Unlike History.filled, it believes nothing. After an amendment, the quantity is not known.
func (h *History) ownFills(d *tradingDay, order uint64) (filled int64, known bool) {
	if stored := d.stored.Find(order); stored != nil {
		if stored.amended {
			return 0, false
		}
		filled = stored.filled
	}
	total := h.orders.totals.Find(order)
	if total == nil || total.day > d.day || (total.day < d.day && total.closed) {
		return filled, true
	}
	return filled + total.admitted, !total.amended
}

// earlierFills returns the quantity that the stream has of a record's order on earlier days, or -1 if it is not known.
func (h *History) earlierFills(d *tradingDay, rec []byte, order uint64) int64 {
	if stored := d.stored.Find(order); (stored != nil && stored.entered) || !h.hasOrderID(rec) {
		return 0
	}
	filled, known := d.earlier[order]
	if known {
		return filled
	}
	if len(d.earlier) == lookupsMax {
		return -1
	}
	filter := fmt.Sprintf("%s == %q && %s < %d", h.order.Name, idOf(&h.order, rec), h.day.Name, d.day)
	for old, err := range h.stream.Since(d.day.Add(-orderDays), filter) {
		if err != nil { // the doubt stays
			break
		}
		same := func(f *schema.Member) bool { return bytes.Equal(f.Bytes(old), f.Bytes(rec)) }
		isNamesake := same(&h.exec) && !same(&h.client) // the IDs have begun again
		if isNamesake || !same(&h.session) || !same(&h.sym) || !same(&h.side) {
			continue
		}
		if h.isAmendment(old) {
			filled = -1
			break
		}
		if h.addsToOrder(old) {
			filled += h.get(old, &h.qty)
		}
	}
	d.earlier[order] = filled
	return filled
}

// suspect keeps what an order lacks of the CumQty of a report that may have been taken for another fill.
func (h *History) suspect(d *tradingDay, rec []byte, r *Report, order uint64) {
	isComparable := r.HasCumQty && !r.Multileg && r.Flags&fixrecord.Capture == 0 && !r.habits.sharesIDs
	filled, known := h.ownFills(d, order)
	if !isComparable || !known || r.CumQty <= filled {
		return
	}
	if earlier := h.earlierFills(d, rec, order); earlier >= 0 && r.CumQty > filled+earlier {
		d.suspects[order] = max(d.suspects[order], r.CumQty-filled-earlier)
	}
}

// relieve counts an admitted record against what its order lacks.
func (h *History) relieve(d *tradingDay, rec []byte, order uint64) {
	lacking, isSuspect := d.suspects[order]
	if !isSuspect || !h.addsToOrder(rec) {
		return
	}
	d.suspects[order] = lacking - h.get(rec, &h.qty)
	if d.suspects[order] <= 0 {
		delete(d.suspects, order)
	}
}

func (h *History) shortNotes() []string {
	count := h.short
	for _, d := range h.days {
		count += len(d.suspects)
	}
	if count == 0 {
		return nil
	}
	return []string{fmt.Sprintf("orders that lack fills of their CumQty, which may have been taken for repeats: %d; %s",
		count, sharedIDsRemedy)}
}
