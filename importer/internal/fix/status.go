package fix

import "example.com/ledger/shapes"

// Most senders repeat an order's last fill in a status report, but some report their fills in no other way.

// filled returns the quantity of an order's known fills.
func (h *History) filled(d *tradingDay, order uint64) int64 {
	if total := h.orders.totals.Find(order); total != nil && total.day == d.day {
		return total.filled
	}
	if stored := d.stored.Find(order); stored != nil {
		return stored.filled
	}
	return 0
}

// hasRoom reports whether a report's CumQty covers its own fill beside the known ones.
func (h *History) hasRoom(d *tradingDay, rec []byte, r *Report, order uint64) bool {
	if total := h.orders.totals.Find(order); total != nil && total.day == d.day && total.cumQty == r.CumQty {
		return false
	}
	return r.HasCumQty && h.filled(d, order)+h.get(rec, &h.qty) <= r.CumQty
}

// judgeStatus decides about a status report of an unknown execution.
func (h *History) judgeStatus(d *tradingDay, rec []byte, r *Report, hashed *hashes, e *execution) Verdict {
	if r.Counts && r.Kind == shapes.Execute {
		if r.OwnID || h.hasRoom(d, rec, r, hashed.order) || !h.repeatsFill(d, h.tradeOf(rec, hashed, e)) {
			if !r.habits.reads["status"] {
				h.notes.add("fills that only a status report shows",
					"they count, because their sender has sent no others; if that is right, "+
						advice(r.habits.sender, "read status"))
			}
			return First
		}
	}
	if !r.ShowsFill && r.CumQty == 0 {
		return Skipped
	}
	shown := max(r.CumQty, 1)
	if h.filled(d, hashed.order) >= shown || d.spilled.Find(hashed.orderID) != nil || !r.ShowsFill && d.hasOlder {
		return Skipped
	}
	return Uncounted
}

// repeatsFill reports whether the order of t has a fill with its values.
func (h *History) repeatsFill(d *tradingDay, t trade) bool {
	for _, t.form = range []form{plainForm, statusForm} {
		if h.find(d, byOrder, t, routedForm, func(o *trade) bool { return o.session == t.session }) != nil {
			return true
		}
	}
	return false
}
